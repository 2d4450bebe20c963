import ClusterCore
import CommandKit
import EtcdAPI
import EventLoop
import JSON
import Objects
import ReconcilerKit
import Registry
import StoreClient

/// The label `node-role.kubernetes.io/control-plane`, which a node is not allowed to set on itself.
struct ControlPlaneLabel {
  let loop: EventLoop

  private static let key = "node-role.kubernetes.io/control-plane"

  /// Waits for the Node, and adds the label if it is missing.
  func add(toNode name: String, _ access: DirectObjectClient) async throws {
    let key = ObjectKey(.node, name: name)
    try await loop.pollUntil(within: .seconds(20)) {
      CommandError(
        "timed out waiting for the Node \(name) to be registered",
        advice: "run 'keelson up' on this host to finish the setup")
    } _: { () -> Bool? in
      let view = try await access.readView(of: [key])
      // Wait for the Node's first status update, because an earlier write would conflict with it.
      guard let node = view[key], node.json["status"]?["addresses"] != nil else { return nil }
      guard node.meta.labels[Self.key] == nil else { return true }
      var labeled = node.json
      labeled.editMember("metadata") { $0.editMember("labels") { $0[Self.key] = "" } }
      return try await access.commit(WriteStep([.update(from: node, to: labeled)]), in: view)
        ? true : nil
    }
  }

  /// Adds the label whenever this host's Node is registered again. Returns the delay before the
  /// next call: nil if the Node needs no label, or zero once the store's members have changed.
  func ensureLabel(in directory: ClusterDirectory) async throws -> Duration? {
    let plan = try ClusterPlan.readExisting(in: directory)
    guard plan.roles.isSuperset(of: [.controlPlane, .node]), let name = plan.nodes.first else {
      return nil
    }
    try await StoreClientFactory(plan: plan, directory: directory, loop: loop).withStore { store in
      let key = StoreKey.object(ObjectKey(.node, name: name)).bytes
      let found = try await store.client.range(RangeRequest(key: key))
      var request = WatchCreateRequest(key: key, startRevision: (found.header?.revision ?? 0) + 1)
      request.progressNotify = true
      var batches = store.client.watch(request).makeAsyncIterator()
      var isNew = !found.kvs.isEmpty
      repeat {
        if isNew { try await add(toNode: name, store.objects) }
        guard let batch = try await batches.next(isolation: #isolation) else { return }
        isNew = batch.events.contains { $0.kv?.version == 1 }
      } while try ClusterPlan.readExisting(in: directory).endpoints == plan.endpoints
    }
    return .zero
  }

  func remove(fromNode name: String, _ access: DirectObjectClient) async throws {
    let key = ObjectKey(.node, name: name)
    while true {
      let view = try await access.readView(of: [key])
      guard let node = view[key], node.meta.labels[Self.key] != nil else { return }
      var unlabeled = node.json
      unlabeled.editMember("metadata") { $0.editMember("labels") { $0[Self.key] = nil } }
      if try await access.commit(WriteStep([.update(from: node, to: unlabeled)]), in: view) {
        return
      }
    }
  }

  /// Labels the first node of a single-host cluster. A failure is only a warning, because a cluster
  /// whose store is full must still start.
  func addToFirstNode(of plan: ClusterPlan, in directory: ClusterDirectory) async throws {
    guard plan.membership == nil, let name = plan.nodes.first else { return }
    let client = try StoreClientFactory(plan: plan, directory: directory, loop: loop).client()
    do { try await add(toNode: name, DirectObjectClient(client: client)) } catch {
      let reason = error.messageWithoutAdvice
      printError("Warning: cannot add the label \(Self.key) to the Node \(name): \(reason)")
    }
    await client.close()
  }
}
