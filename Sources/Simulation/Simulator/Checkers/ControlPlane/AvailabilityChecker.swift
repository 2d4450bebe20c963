import Objects
import ReconcilerKit

/// Checks that deletions by controllers leave a Deployment at least replicas - maxUnavailable
/// available pods. Pods lost to node failures, the user or evictions are excused until the
/// Deployment is fully available again.
struct AvailabilityChecker: HistoryChecker {
  static let name = "availability"

  private struct DeploymentState {
    var bounds = DeploymentBounds()
    /// The number of available pods lost to external causes.
    var losses = 0
  }

  private var states: [String: DeploymentState] = [:]
  /// For each ReplicaSet, the Deployment's required available pods at the set's last scale-down.
  private var minWhenScaledDown: [String: Int64] = [:]
  /// For each ReplicaSet, the pods that were unavailable when it was last scaled down. They may be
  /// deleted even if they have become available since.
  private var expendablePods: [String: Set<String>] = [:]

  mutating func findViolation(_ moment: ObservedRevision) -> String? {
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
    states[deployment.meta.uid, default: DeploymentState()].bounds.record(deployment)
  }

  private mutating func recordReplicaSet(_ change: ObservedRevision.Change, _ view: ClusterView) {
    guard let set = change.new, let owner = set.meta.controller, let state = states[owner.uid]
    else { return }
    let before = change.old?.specReplicas ?? 0
    let after = set.specReplicas ?? 0
    if after > before { expendablePods[set.meta.uid] = nil }
    guard after < before else { return }
    minWhenScaledDown[set.meta.uid] = state.bounds.availableMin
    let unavailable = view.activePods(ofSet: set.meta.uid).filter { !$0.isAvailable }
    // Exempt the unavailable pods only if the ReplicaSet is scaled to zero. Otherwise the
    // controller must prefer to keep those that become available later.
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
    let replicas = deployment.specReplicas ?? 1
    if available >= replicas, !Self.isScalingDown(uid, view) { states[uid]?.losses = 0 }
    guard let old = change.old, old.isAvailable, change.new?.isAvailable != true else { return nil }
    let set = old.meta.controller?.uid ?? ""
    let isExpendable = expendablePods[set]?.contains(old.meta.uid) ?? false
    guard change.isDeletion, !moment.isWrittenByUser, !isExpendable,
      !Self.isLostToExternalCause(old, view)
    else {
      states[uid]?.losses += 1
      return nil
    }
    guard let state = states[uid] else { return nil }
    let requiredCount = min(state.bounds.availableMin, minWhenScaledDown[set] ?? .max)
    guard available + state.losses < requiredCount else { return nil }
    return "\(old.meta.name) is deleted: \(available) of \(deployment.meta.name) are left "
      + "available, \(requiredCount) must be"
  }

  /// Returns whether a ReplicaSet of the Deployment still has pods to delete. The controller may
  /// select those pods before it observes that another pod was lost.
  private static func isScalingDown(_ deployment: String, _ view: ClusterView) -> Bool {
    view.dependents(of: deployment).contains { set in
      view.activePods(ofSet: set.meta.uid).count > set.specReplicas ?? .max
    }
  }

  /// Whether the pod's node is missing, has no heartbeat or has a NoExecute taint, or its namespace
  /// is being deleted.
  private static func isLostToExternalCause(_ pod: StoredObject, _ view: ClusterView) -> Bool {
    guard let node = pod.pod?.node, let object = view[ObjectKey(.node, name: node)],
      view[.heartbeat(node)] != nil,
      let namespace = view[ObjectKey(.namespace, name: pod.meta.namespace)]
    else { return true }
    let taints = CoreV1.Node(object).spec.taints
    return namespace.meta.isBeingDeleted || taints.contains { $0.effect == "NoExecute" }
  }
}
