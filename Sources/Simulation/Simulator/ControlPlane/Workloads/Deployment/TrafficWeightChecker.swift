import NetworkModel
import Objects
import ReconcilerKit

/// Checks that no version gets traffic unintentionally: the Service has weights before a second
/// version gets its first pod, and a version has weight 0 when it loses its last pod.
struct TrafficWeightChecker: HistoryChecker {
  static let name = "weights"
  let service: ObjectKey

  func findViolation(_ moment: ObservedRevision) -> String? {
    let annotation = moment.view[service]?.meta.annotations[TrafficWeights.annotation]
    let weights = annotation.flatMap(TrafficWeights.init)
    for change in moment.changes where change.kind == .replicaSet {
      guard let set = change.new, Self.hasPods(set) != change.old.map(Self.hasPods) ?? false else {
        continue
      }
      let share = weights?.byGroup[set.meta.labels["pod-template-hash"] ?? ""] ?? 0
      if !Self.hasPods(set) {
        if share > 0 { return "\(set.meta.name) loses its last pod at the weight \(share)" }
      } else if weights == nil, moment.view.objects(.replicaSet).count(where: Self.hasPods) > 1 {
        return "\(set.meta.name) gets its first pod while the Service has no weights"
      }
    }
    return nil
  }

  private static func hasPods(_ set: StoredObject) -> Bool {
    AppsV1.ReplicaSet(set).spec.replicas ?? 0 > 0
  }
}
