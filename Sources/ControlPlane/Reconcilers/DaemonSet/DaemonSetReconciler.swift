import Base
import Objects
import ReconcilerKit

/// Runs one pod of a DaemonSet on each node that matches its template.
///
/// Each pod is pinned to its node by affinity and bound by the scheduler. A pod that does not fit
/// stays pending and reports why, like any other.
struct DaemonSetReconciler: RevisionedSetController {
  let name = "daemonset"
  let kind = Kind.daemonSet
  let watches: [Kind] = [.event, .node]

  /// A node change only affects the sets for which the node's eligibility changes.
  func owners(
    watching old: StoredObject?, _ new: StoredObject?, in view: ClusterView
  ) -> [StoredObject] {
    guard (new ?? old)?.objectKey?.kind == .node else { return [] }
    guard let old, let new else { return Array(view.objects(kind)) }
    guard old.meta.labels != new.meta.labels || old.node?.taints != new.node?.taints else {
      return []
    }
    return view.objects(kind).filter { set in
      let template = DaemonPodTemplate(of: set)
      return template.eligibility(of: old) != template.eligibility(of: new)
    }
  }

  func canOwn(_ pod: StoredObject, to set: StoredObject) -> Bool { true }

  func planPodChanges(
    for set: WorkloadSetSnapshot, in view: ClusterView, context: inout PlanContext
  ) -> WorkloadSetPlan {
    var rollout = DaemonRollout(set, in: view, random: context.random.fork())
    if context.plantedBug.is(.daemonsReplacedAtOnce) {
      rollout.strategy = .replace(maxUnavailable: .max)
    }
    return rollout.planPodChanges()
  }

  func rejectionEvent(of rejection: WriteRejection, for set: StoredObject) -> PlannedEvent {
    PodControl(of: set).rejectionEvent(rejection)
  }
}
