import Objects
import ReconcilerKit

/// Checks a PodDisruptionBudget that selects all pods: an eviction leaves enough healthy pods, and
/// the status never reports more healthy pods than have existed since the last eviction.
struct DisruptionChecker: HistoryChecker {
  static let name = "disruption"
  /// The minimum number of healthy pods, regardless of the budget's status.
  let healthyMin: Int64
  var maxHealthySinceEviction = 0

  static func isEviction(_ change: ObservedRevision.Change) -> Bool {
    guard change.kind == .pod, change.isDeletion, change.old?.isAvailable == true else {
      return false
    }
    let conditions = change.new.map(CoreV1.Pod.init)?.status.conditions ?? []
    return conditions.contains { $0.reason == "EvictionByEvictionAPI" }
  }

  mutating func findViolation(_ moment: ObservedRevision) -> String? {
    let healthy = moment.view.objects(.pod).count(where: \.isAvailable)
    let status = moment.view.objects(.podDisruptionBudget).first.map {
      PolicyV1.PodDisruptionBudget($0).status
    }
    if moment.changes.contains(where: Self.isEviction) {
      maxHealthySinceEviction = healthy
      let needed = max(healthyMin, status?.desiredHealthy ?? 0)
      return healthy < needed ? "an eviction leaves \(healthy) healthy pods of \(needed)" : nil
    }
    maxHealthySinceEviction = max(maxHealthySinceEviction, healthy)
    guard !moment.isWrittenByUser,
      moment.changes.contains(where: { $0.kind == .podDisruptionBudget }),
      let counted = status?.currentHealthy, counted > maxHealthySinceEviction
    else { return nil }
    return
      "\(counted) pods count as healthy; \(maxHealthySinceEviction) were since the last eviction"
  }
}
