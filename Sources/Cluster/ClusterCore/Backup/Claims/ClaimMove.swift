import Base
import JSON
import Objects
import ReconcilerKit

/// One claim of a `ClaimTransfer`, and the nodes between which it moves. They can be the same.
struct ClaimMove: Sendable {
  let claim: ClaimName
  /// All claims that use the volume, including `claim`.
  let users: [ClaimName]
  let volume: ProvisionedVolume
  let source: String
  let target: String

  var changesNode: Bool { source != target }

  /// If `node` is nil, each claim stays on its node.
  static func plan(_ claims: [ClaimName], to node: String?, in objects: ClusterView) throws
    -> [ClaimMove]
  {
    try claims.reduce(into: []) { moves, claim in
      guard let volume = objects.volume(of: claim) else {
        throw CommandError(
          "the PVC \(claim) does not exist, or has no volume",
          advice: "create the PVC and start a pod that uses it, then run the command again")
      }
      guard let source = volume.node else {
        throw CommandError(
          "Keelson did not provision the volume \(volume.name) of the PVC \(claim)")
      }
      if isEphemeral(claim, in: objects) {
        throw CommandError("the PVC \(claim) is an ephemeral volume, which is deleted with its pod")
      }
      if let other = moves.first(where: { $0.volume.name == volume.name }) {
        throw CommandError(
          "the PVCs \(other.claim) and \(claim) share one volume", advice: "name only one of them")
      }
      let users = objects.claims(using: volume)
      moves.append(
        Self(claim: claim, users: users, volume: volume, source: source, target: node ?? source))
    }
  }

  func currentVolume(in objects: ClusterView) throws -> ProvisionedVolume {
    guard let current = objects.volume(of: claim), current.name == volume.name,
      [source, target].contains(current.node)
    else { throw CommandError("the PVC \(claim) was deleted or moved by another command") }
    return current
  }

  func updateVolume(_ change: @escaping @Sendable (inout ProvisionedVolume) -> Void) -> HostStep {
    HostStep.readVolumes().transaction { host in
      var current = try currentVolume(in: host.store.objects)
      change(&current)
      return current.save(in: host.store.objects)
    }
  }

  /// Throws if a pod that uses one of the claims could not start again after the moves.
  static func requireRestartable(
    _ pod: StoredObject, after moves: [ClaimMove], in objects: ClusterView
  ) throws {
    let (title, claims) = (pod.namespacedName, pod.claimNames)
    guard let controller = pod.meta.controller else {
      throw CommandError(
        "the pod \(title) uses the volume, and has no controller that would replace it",
        advice: "delete the pod first")
    }
    guard controller.kind != "Job" else {
      throw CommandError(
        "the pod \(title) uses the volume, and its deletion could fail the Job \(controller.name)",
        advice: "wait for the Job, or suspend it")
    }
    guard let move = moves.first(where: { $0.users.contains(where: claims.contains) }) else {
      return
    }
    if move.changesNode, let node = objects[ObjectKey(.node, name: move.target)],
      let reason = schedulingConflict(of: pod, on: node)
    {
      throw CommandError(
        "the pod \(title) could not start on \(move.target): \(reason)",
        advice: "fix that, choose another node, or scale the workload to 0 first")
    }
    for claim in claims where !moves.flatMap(\.users).contains(claim) {
      guard let node = objects.volume(of: claim)?.node, node != move.target,
        !isEphemeral(claim, in: objects)
      else { continue }
      throw CommandError(
        "the pod \(title) also uses the PVC \(claim), which would stay on \(node)",
        advice: "name that PVC too")
    }
  }

  /// Returns why the scheduler would never choose the node. Free resources can still change.
  private static func schedulingConflict(of pod: StoredObject, on node: StoredObject) -> String? {
    guard let requirements = pod.pod?.requirements else { return nil }
    if node.json["spec"]?["unschedulable"] == true { return "the node is cordoned" }
    if !requirements.selects(node.meta) {
      return "its node selector or node affinity excludes the node"
    }
    return requirements.firstUntoleratedTaint(node.node?.taints ?? []) { $0 != .preferNoSchedule }
      .map { "it does not tolerate the taint \($0.key)" }
  }

  private static func isEphemeral(_ claim: ClaimName, in objects: ClusterView) -> Bool {
    objects[claim.key]?.meta.controller?.kind == "Pod"
  }
}
