import Base
import ClusterCore
import CommandKit
import Cryptography
import EventLoop
import JSON
import NodeAgent
import Objects
import ReconcilerKit
import StoreClient

/// An operation that replaces the data of some claims in a running cluster, on any node.
///
/// No pod uses a claim while its data is replaced, and the old data is kept. A claim that moves to
/// another node uses the old data until a single update of its PersistentVolume switches it to the
/// new data.
struct ClaimTransfer {
  /// One claim, and the nodes between which it moves.
  struct ClaimMove {
    let claim: ClaimName
    /// All claims that use the volume, including `claim`.
    let users: [ClaimName]
    let volume: ProvisionedVolume
    let source: String
    let target: String
  }

  let items: [ClaimMove]
  private let access: StoreClientFactory
  private let store: HostStore
  private let steps: StepPrinter
  private let id = Hex.encode(SecureRandom.bytes(8))

  private var objects: DirectObjectClient { DirectObjectClient(client: store.client) }
  private var pods: PodsUsingClaims {
    PodsUsingClaims(claims: items.flatMap(\.users), store: store)
  }

  /// If `node` is nil, each claim stays on its node.
  init(
    _ claims: [ClaimName], to node: String?, access: StoreClientFactory, store: HostStore,
    steps: StepPrinter
  )
    async throws
  {
    var items: [ClaimMove] = []
    for claim in claims {
      guard let volume = try await Self.volume(of: claim, in: store) else {
        throw CommandError(
          "the PVC \(claim) does not exist, or has no volume",
          advice: "create the PVC and start a pod that uses it, then run the command again")
      }
      guard let source = volume.node else {
        throw CommandError(
          "Keelson did not provision the volume \(volume.name) of the PVC \(claim)")
      }
      if try await Self.isEphemeral(claim, in: store) {
        throw CommandError("the PVC \(claim) is an ephemeral volume, which is deleted with its pod")
      }
      if let other = items.first(where: { $0.volume.name == volume.name }) {
        throw CommandError(
          "the PVCs \(other.claim) and \(claim) share one volume", advice: "name only one of them")
      }
      let users = try await volume.claims(DirectObjectClient(client: store.client))
      items.append(
        ClaimMove(
          claim: claim, users: users, volume: volume, source: source, target: node ?? source))
    }
    (self.items, self.access, self.store, self.steps) = (items, access, store, steps)
  }

  /// Returns the volume that has the claim's data, which is not a link.
  private static func volume(of claim: ClaimName, in store: HostStore) async throws
    -> ProvisionedVolume?
  {
    let bound = try await boundVolume(of: claim, in: store)
    guard let source = bound?.linkSource else { return bound }
    return try await store.objects.object(ObjectKey(.persistentVolume, name: source))
      .map(ProvisionedVolume.init)
  }

  static func boundVolume(of claim: ClaimName, in store: HostStore) async throws
    -> ProvisionedVolume?
  {
    guard let object = try await store.objects.object(claim.key), !object.meta.isBeingDeleted,
      let name = object.json["spec"]?["volumeName"]?.string,
      let volume = try await store.objects.object(ObjectKey(.persistentVolume, name: name)),
      volume.json["spec"]?["claimRef"]?["uid"]?.string == object.meta.uid
    else { return nil }
    var provisioned = ProvisionedVolume(volume)
    let request = object.json["spec"]?["resources"]?["requests"]?["storage"]
    provisioned.requestedBytes = Quantity(json: request)?.value ?? 0
    return provisioned
  }

  private static func isEphemeral(_ claim: ClaimName, in store: HostStore) async throws -> Bool {
    try await store.objects.object(claim.key)?.meta.controller?.kind == "Pod"
  }

  /// Returns a client for a node that is connected and responds.
  func agentClient(of node: String) async throws -> AgentVolumeClient {
    do {
      let object = try await objects.object(ObjectKey(.node, name: node))
      let agent = try AgentVolumeClient(object, plan: access.plan, directory: access.directory)
      // If this cluster was restored from a backup, a disconnected node may still belong to the
      // original cluster.
      guard try await store.hasHeartbeat(node) else { throw CommandError("it is not connected") }
      try agent.checkHealth()
      return agent
    } catch let error as CommandError {
      throw CommandError(
        "cannot use the node \(node): \(error.message)",
        advice: items.contains { $0.target == node }
          ? "start that node, or choose another one with --node"
          : "start that node; if it is lost, use 'keelson restore FILE --claim'")
    }
  }

  /// Throws if a pod could not start again afterward. Returns the names of the pods to restart.
  func requireRestartablePods() async throws -> [String] {
    let users = try await pods.list()
    for pod in users {
      let title = PodsUsingClaims.displayName(of: pod)
      guard pod.meta.controller != nil else {
        throw CommandError(
          "the pod \(title) uses the volume, and has no controller that would replace it",
          advice: "delete the pod first")
      }
      if let job = pod.meta.controller, job.kind == "Job" {
        throw CommandError(
          "the pod \(title) uses the volume, and its deletion could fail the Job \(job.name)",
          advice: "wait for the Job, or suspend it")
      }
      let claims = PodsUsingClaims.claims(of: pod)
      guard let item = items.first(where: { $0.users.contains(where: claims.contains) }) else {
        continue
      }
      if item.source != item.target,
        let reason = try await schedulingConflict(of: pod, on: item.target)
      {
        throw CommandError(
          "the pod \(title) could not start on \(item.target): \(reason)",
          advice: "fix that, choose another node, or scale the workload to 0 first")
      }
      for claim in claims where !items.contains(where: { $0.users.contains(claim) }) {
        guard let node = try await Self.volume(of: claim, in: store)?.node, node != item.target,
          try await !Self.isEphemeral(claim, in: store)
        else { continue }
        throw CommandError(
          "the pod \(title) also uses the PVC \(claim), which would stay on \(node)",
          advice: "name that PVC too")
      }
    }
    return users.map(PodsUsingClaims.displayName)
  }

  /// Returns why the scheduler would never choose the node. Free resources can still change.
  private func schedulingConflict(of pod: StoredObject, on name: String) async throws -> String? {
    guard let node = try await objects.object(ObjectKey(.node, name: name)),
      let requirements = pod.pod?.requirements
    else { return nil }
    if node.json["spec"]?["unschedulable"] == true { return "the node is cordoned" }
    if !requirements.selects(node.meta) {
      return "its node selector or node affinity excludes the node"
    }
    return requirements.firstUntoleratedTaint(node.node?.taints ?? []) { $0 != .preferNoSchedule }
      .map { "it does not tolerate the taint \($0.key)" }
  }

  func startUploads() async throws -> [ClaimName: VolumeUpload] {
    var uploads: [ClaimName: VolumeUpload] = [:]
    for item in items {
      let agent = try await agentClient(of: item.target)
      uploads[item.claim] = try VolumeUpload(of: item.volume, to: agent, steps: steps)
    }
    return uploads
  }

  /// Returns the claim's data on the target node if the source node has no data or was removed.
  /// This happens after restoring a backup that was taken before the claim was moved.
  func findDataOnlyOnTargetNode(of item: ClaimMove) async throws -> NodeDirectory.RestoredVolume? {
    func inspectVolume(on node: String) async throws -> NodeDirectory.RestoredVolume? {
      .init(try await agentClient(of: node).send("inspect", volume: item.volume.name, [:]))
    }
    guard let found = try await inspectVolume(on: item.target) else { return nil }
    guard try await store.hasNode(item.source) else { return found }
    return try await inspectVolume(on: item.source) == nil ? found : nil
  }

  /// Stops the pods, and switches each claim to its `existing` data or to the uploaded data.
  /// `complete` sends the rest of the upload, and returns the volume's name in the archive.
  func switchClaimsToTargetNode(
    _ uploads: [ClaimName: VolumeUpload], existing: [ClaimName: NodeDirectory.RestoredVolume] = [:],
    complete: (ClaimMove) async throws -> String
  ) async throws {
    var installed: [(item: ClaimMove, data: NodeDirectory.RestoredVolume)] = []
    // Track whether only some claims have been replaced, because a database must not start with
    // data files and a write-ahead log from different points in time.
    let replacesSeveral = items.count > 1 && items.contains { $0.source == $0.target }
    var mayBeMixed = replacesSeveral && items.contains { $0.volume.transfer != nil }
    do {
      for item in items { try await updateVolume(item) { $0.blockScheduling(for: id) } }
      steps.printStep("volume", "new pods wait; after an interruption, run this command again")
      var lost: Set<String> = []
      for node in Set(items.filter { $0.source != $0.target }.map(\.source)) {
        if try await !store.hasHeartbeat(node) { lost.insert(node) }
      }
      try await pods.stopPods(lostNodes: lost, loop: access.loop, steps: steps)
      for item in items {
        if let data = existing[item.claim] { installed.append((item, data)) }
        guard existing[item.claim] == nil, let upload = uploads[item.claim] else { continue }
        let source = try await complete(item)
        try await requireExclusiveUse()
        mayBeMixed = replacesSeveral
        installed.append((item, try upload.installVolume(from: source)))
      }
      try await requireExclusiveUse()
      for (item, data) in installed { try await relocateVolume(item, to: data) }
    } catch {
      if !mayBeMixed, (try? await unblockVolumeScheduling(onlyOwn: true)) != nil { throw error }
      printError("Warning: pods that use these PVCs may stay Pending until this command succeeds")
      throw error
    }
    for item in items where item.source != item.target && existing[item.claim] == nil {
      await deleteSourceData(of: item)
    }
  }

  /// Lets pods use the volumes again on their current nodes.
  func unblockVolumeScheduling(onlyOwn: Bool) async throws {
    var failure: (any Error)?
    for item in items {
      do {
        try await updateVolume(item) { volume in
          if let node = volume.node, !onlyOwn || volume.transfer == id {
            volume.assignNode(to: node)
          }
        }
      } catch {
        failure = error
      }
    }
    if let failure { throw failure }
  }

  private func updateVolume(_ item: ClaimMove, _ change: (inout ProvisionedVolume) -> Void)
    async throws
  {
    while true {
      var volume = try await currentVolume(item)
      change(&volume)
      if try await volume.save(objects) { return }
    }
  }

  private func currentVolume(_ item: ClaimMove) async throws -> ProvisionedVolume {
    guard let volume = try await Self.volume(of: item.claim, in: store),
      volume.name == item.volume.name, [item.source, item.target].contains(volume.node)
    else { throw CommandError("the PVC \(item.claim) was deleted or moved by another command") }
    return volume
  }

  private func requireExclusiveUse() async throws {
    for item in items {
      let volume = try await currentVolume(item)
      try volume.requireSchedulingBlocked(by: id)
      guard volume.node == item.source else {
        throw CommandError("another command has moved the PVC \(item.claim)")
      }
    }
    guard let pod = try await pods.list().first else { return }
    throw CommandError(
      "the pod \(PodsUsingClaims.displayName(of: pod)) has started to use the volume",
      advice: "scale its workload to 0, then run the command again")
  }

  private func relocateVolume(_ item: ClaimMove, to data: NodeDirectory.RestoredVolume) async throws
  {
    try await VolumeRelocation(
      volume: item.volume.name, node: item.target, data: data, steps: steps, transfer: id
    ).run(objects)
    steps.printStep("volume", "\(item.claim) is ready on \(item.target)")
    if let reason = data.unlimitedReason, item.volume.unlimitedReason == nil {
      printError(
        "Warning: the size of the volume of \(item.claim) is no longer enforced: \(reason)")
    }
  }

  private func deleteSourceData(of item: ClaimMove) async {
    do {
      try await agentClient(of: item.source).send("discard", volume: item.volume.name, [:])
    } catch {
      printError(
        "Warning: the old data of \(item.claim) stays in volumes/\(item.volume.name) on "
          + "\(item.source): \(error.messageWithoutAdvice)")
    }
  }
}

extension ClaimName {
  fileprivate var key: ObjectKey { .init(.persistentVolumeClaim, namespace: namespace, name: name) }
}
