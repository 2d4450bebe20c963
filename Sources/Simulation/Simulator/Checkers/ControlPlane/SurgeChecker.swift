import Objects
import ReconcilerKit

/// Checks that a Deployment's pods stay within replicas + maxSurge. Each ReplicaSet counts with its
/// desired replicas or its active pods, whichever is greater. Pods requested within the limit may
/// still be created after the user scales down, but the total must not grow.
struct SurgeChecker: HistoryChecker {
  static let name = "surge"
  private var bounds: [String: DeploymentBounds] = [:]
  /// The existing and requested pods of each Deployment after the previous revision.
  private var committedPods: [String: Int64] = [:]

  mutating func findViolation(_ moment: ObservedRevision) -> String? {
    var problem: String?
    for change in moment.changes where change.kind == .deployment {
      if let deployment = change.new {
        bounds[deployment.meta.uid, default: DeploymentBounds()].record(deployment)
      }
    }
    for deployment in moment.view.objects(.deployment) {
      guard let podsMax = bounds[deployment.meta.uid]?.podsMax else { continue }
      let now = Self.committedPodCount(by: deployment, in: moment.view)
      let before = committedPods.updateValue(now, forKey: deployment.meta.uid) ?? 0
      // Adopting orphaned objects is exempt, because it can legitimately exceed the limit.
      if now > podsMax, now > before, !moment.changes.contains(where: Self.isAdoption) {
        problem = "\(deployment.meta.name) has or awaits \(now) pods and may have \(podsMax)"
      }
    }
    return problem
  }

  private static func committedPodCount(by deployment: StoredObject, in view: ClusterView) -> Int64
  {
    view.objects(.replicaSet, controlledBy: deployment.meta.uid).reduce(0) { sum, set in
      sum + max(set.specReplicas ?? 0, Int64(view.activePods(ofSet: set.meta.uid).count))
    }
  }

  private static func isAdoption(_ change: ObservedRevision.Change) -> Bool {
    guard let old = change.old, let new = change.new, change.created == nil else { return false }
    return old.meta.controller?.uid != new.meta.controller?.uid
  }
}
