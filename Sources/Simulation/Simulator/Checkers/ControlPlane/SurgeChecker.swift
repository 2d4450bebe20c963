import JSON
import Objects
import ReconcilerKit

/// Whether a Deployment's pods stay within replicas + maxSurge. A ReplicaSet counts with what it is
/// asked for or with its pods that are not on their way out, whichever is more: what was promised
/// within the bounds may still come after the user has asked for fewer, but nothing is added to it.
struct SurgeChecker: HistoryChecker {
  static let name = "surge"
  private var bounds: [String: DeploymentBounds] = [:]
  /// By Deployment, after the revision before.
  private var committedPods: [String: Int64] = [:]

  mutating func check(_ moment: ObservedRevision) -> String? {
    var problem: String?
    for change in moment.changes where change.kind == .deployment {
      if let deployment = change.new {
        bounds[deployment.meta.uid, default: DeploymentBounds()].record(deployment)
      }
    }
    for deployment in moment.view.objects(.deployment) {
      guard let podsMax = bounds[deployment.meta.uid]?.podsMax else { continue }
      let now = Self.committedPods(by: deployment, in: moment.view)
      let before = committedPods.updateValue(now, forKey: deployment.meta.uid) ?? 0
      // Orphans come back to a Deployment as many as they are.
      if now > podsMax, now > before, !moment.changes.contains(where: Self.isAdoption) {
        problem = "\(deployment.meta.name) has or awaits \(now) pods and may have \(podsMax)"
      }
    }
    return problem
  }

  private static func committedPods(by deployment: StoredObject, in view: ClusterView) -> Int64 {
    view.dependents(of: deployment.meta.uid).reduce(0) { sum, set in
      guard set.objectKey?.kind == .replicaSet,
        set.meta.controller?.uid == deployment.meta.uid
      else { return sum }
      let desired = set.json["spec"]?["replicas"]?.int64 ?? 0
      return sum + max(desired, Int64(view.activePods(ofSet: set.meta.uid).count))
    }
  }

  private static func isAdoption(_ change: ObservedRevision.Change) -> Bool {
    guard let old = change.old, let new = change.new, change.created == nil else { return false }
    return old.meta.controller?.uid != new.meta.controller?.uid
  }
}
