import Base
import ClusterCore
import CommandKit
import EtcdAPI
import EventLoop
import JSON
import Linux
import NodeAgentCore
import Objects
import StoreClient

/// This host's state as read from the store. All fields are empty if no member serves reads.
struct StoredHostState: Sendable {
  var records: ClusterRecords?
  var elections: LeaderElections?
  /// The status rows of leader election candidates. Nil unless only the store runs and responds.
  var sidecars: [[String]]?
  /// The keys below `/nodes/NAME/`, by node name.
  var nodes: [String: [KeyValue]] = [:]

  static func read(_ access: StoreClientFactory) async throws -> StoredHostState {
    guard let (client, records) = try await access.firstServingMember() else {
      return StoredHostState()
    }
    let plan = access.plan
    async let elections =
      plan.components.isEmpty ? nil : try? LeaderElections.read(client, on: plan.membership?.host)
    let nodes =
      try SidecarPlan(store: plan, directory: access.directory).readPlan()?.nodes ?? plan.nodes
    let entries = try await nodes.concurrentMap { node in
      try? await client.range(RangeRequest(prefix: NodeStoreKeys(node: node).prefix)).kvs
    }
    var state = StoredHostState(records: records, elections: await elections)
    for (node, entries) in zip(nodes, entries) { state.nodes[node] = entries }
    if plan.isStoreOnly { state.sidecars = try? await SidecarStatus.electionRows(client) }
    await client.close()
    return state
  }
}

extension StoreClientFactory {
  /// The delay before the other members are tried. The local member, if there is one, is tried
  /// first.
  private static let fallbackDelay = Duration.milliseconds(200)

  /// Reads `ClusterRecords` from the first member that responds, without waiting for a failed one
  /// to time out. Also returns a client for that member, which the caller must close.
  func firstServingMember() async throws -> (client: StoreClient, records: ClusterRecords)? {
    let urls = plan.roles.isServer ? plan.endpoints : plan.storeEndpointsForNodes(from: .loopback)
    // Unusable certificates are reported by the certificate check.
    let clients = urls.compactMap { try? client([$0], timeout: ClusterStatus.timeout) }
    let first = await withTaskGroup(of: (index: Int, records: ClusterRecords)?.self) { group in
      for (index, client) in clients.enumerated() {
        group.addTask {
          if index > 0, (try? await loop.sleep(for: Self.fallbackDelay)) == nil { return nil }
          return (try? await HostStore(client).records()).map { (index, $0) }
        }
      }
      for await case let result? in group {
        group.cancelAll()
        return Optional(result)
      }
      return nil
    }
    for (index, client) in clients.enumerated() where index != first?.index { await client.close() }
    return first.map { (clients[$0.index], $0.records) }
  }
}

extension NodeHealth {
  /// Reads the node's heartbeat and its agent's report from `entries`.
  init(_ name: String, entries: [KeyValue]) {
    let keys = NodeStoreKeys(node: name)
    self.init(name: name, hasHeartbeat: entries.contains { $0.key == keys.heartbeat })
    let report = entries.first { $0.key == keys.actualNode }.flatMap {
      try? JSONValue(parsing: $0.value)
    }
    for condition in report?["status"]?["conditions"]?.array ?? [] {
      let type = condition["type"]?.string ?? ""
      if type == "Ready", condition["status"] == "False" {
        notReady = condition["message"]?.string ?? "no reason given"
        isShuttingDown = notReady == NodeReport.shutdownMessage
      } else if type == NodeReport.containersUnavailableCondition, condition["status"] == "True",
        report?["isolation"]?["runtime"]?.string == RuntimeClass.containers.rawValue
      {
        // A cluster of another user than root is not expected to run containers.
        if Machine.userID == 0 { containerFailure = condition["message"]?.string }
      } else if hasHeartbeat, PressureCondition(rawValue: type) != nil,
        condition["status"] == "True"
      {
        pressures.append(type)
      }
    }
    let kubelet = report?["status"]?["nodeInfo"]?["kubeletVersion"]?.string ?? ""
    version = KubernetesVersion.productVersion(in: kubelet) ?? ""
  }
}

extension LeaderElections {
  static func read(_ client: StoreClient, on host: Host? = nil) async throws(StoreError)
    -> LeaderElections
  {
    LeaderElections(try await client.range(request).kvs, on: host)
  }
}
