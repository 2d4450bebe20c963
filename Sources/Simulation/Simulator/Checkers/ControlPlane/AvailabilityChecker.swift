import JSON
import Objects
import ReconcilerKit

/// Whether our own deletions leave a Deployment at least replicas - maxUnavailable available pods.
/// What nodes, the user and evictions took away does not count against us until the Deployment has
/// all that it wants again.
struct AvailabilityChecker: HistoryChecker {
  static let name = "availability"

  private struct State {
    var bounds = DeploymentBounds()
    /// Available pods lost to others.
    var losses = 0
  }

  private var states: [String: State] = [:]
  /// By ReplicaSet: what had to be available when it was last scaled down.
  private var minWhenScaledDown: [String: Int64] = [:]
  /// By ReplicaSet: its pods that were not available then. One that became available before it was
  /// deleted was given up for what it was.
  private var expendablePods: [String: Set<String>] = [:]

  mutating func check(_ moment: ObservedRevision) -> String? {
    var problem: String?
    for change in moment.changes {
      switch change.kind {
      case .deployment: recordDeployment(change)
      case .replicaSet: recordReplicaSet(change, moment.view)
      case .pod: problem = problem ?? checkPod(change, moment)
      default: break
      }
    }
    return problem
  }

  private mutating func recordDeployment(_ change: ObservedRevision.Change) {
    guard let deployment = change.new else {
      if let old = change.old { states[old.meta.uid] = nil }
      return
    }
    states[deployment.meta.uid, default: State()].bounds.record(deployment)
  }

  private mutating func recordReplicaSet(_ change: ObservedRevision.Change, _ view: ClusterView) {
    guard let set = change.new, let owner = set.meta.controller, let state = states[owner.uid]
    else { return }
    let before = change.old?.json["spec"]?["replicas"]?.int64 ?? 0
    let after = set.json["spec"]?["replicas"]?.int64 ?? 0
    if after > before { expendablePods[set.meta.uid] = nil }
    guard after < before else { return }
    minWhenScaledDown[set.meta.uid] = state.bounds.availableMin
    let unavailable = view.activePods(ofSet: set.meta.uid).filter { !$0.isAvailable }
    // Where some are kept, the newly available must be among them.
    expendablePods[set.meta.uid] = after == 0 ? Set(unavailable.map(\.meta.uid)) : []
  }

  private mutating func checkPod(
    _ change: ObservedRevision.Change, _ moment: ObservedRevision
  ) -> String? {
    let view = moment.view
    guard let pod = change.new ?? change.old, let deployment = view.deployment(ofPod: pod),
      !deployment.meta.isBeingDeleted
    else { return nil }
    let uid = deployment.meta.uid
    let available = view.activePods(ofDeployment: uid).filter(\.isAvailable).count
    let replicas = deployment.json["spec"]?["replicas"]?.int64 ?? 1
    if available >= replicas, !Self.isScalingDown(uid, view) { states[uid]?.losses = 0 }
    guard let old = change.old, old.isAvailable, change.new?.isAvailable != true else {
      return nil
    }
    let set = old.meta.controller?.uid ?? ""
    let isExpendable = expendablePods[set]?.contains(old.meta.uid) ?? false
    guard change.isDeletion, !moment.isWrittenByUser, !isExpendable, !Self.isLost(old, view) else {
      states[uid]?.losses += 1
      return nil
    }
    guard let state = states[uid] else { return nil }
    let requiredCount = min(state.bounds.availableMin, minWhenScaledDown[set] ?? .max)
    guard available + state.losses < requiredCount else { return nil }
    return "\(old.meta.name) is deleted: \(available) of \(deployment.meta.name) are left "
      + "available, \(requiredCount) must be"
  }

  /// A set has yet to delete pods, and may choose them before it has heard of a loss.
  private static func isScalingDown(_ deployment: String, _ view: ClusterView) -> Bool {
    view.dependents(of: deployment).contains { set in
      view.activePods(ofSet: set.meta.uid).count > set.json["spec"]?["replicas"]?.int64 ?? .max
    }
  }

  /// The pod's node is gone or was told to let its pods go, or its namespace goes.
  private static func isLost(_ pod: StoredObject, _ view: ClusterView) -> Bool {
    guard let node = pod.pod?.node,
      let object = view[ObjectKey(.node, name: node)],
      view[.heartbeat(node)] != nil,
      let namespace = view[ObjectKey(.namespace, name: pod.meta.namespace)]
    else { return true }
    let taints = object.json["spec"]?["taints"]?.array ?? []
    return namespace.meta.isBeingDeleted
      || taints.contains { $0["effect"]?.string == "NoExecute" }
  }
}
