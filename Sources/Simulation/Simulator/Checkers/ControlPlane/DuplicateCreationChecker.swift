import Objects
import ReconcilerKit

/// Checks that controllers create no duplicate objects. A pod is never created beyond the highest
/// replica count among the ReplicaSet generations that the controller may still act on, and no two
/// ReplicaSets have the same template.
struct DuplicateCreationChecker: HistoryChecker {
  static let name = "decision"
  /// For each ReplicaSet, `spec.replicas` of each generation from `status.observedGeneration` on.
  private var desiredReplicas: [String: [Int64: Int64]] = [:]

  mutating func findViolation(_ moment: ObservedRevision) -> String? {
    let problem = moment.changes.compactMap(\.created).compactMap {
      violation(with: $0, moment.view)
    }.first
    for change in moment.changes where change.kind == .replicaSet {
      guard let set = change.new else {
        if let old = change.old { desiredReplicas[old.meta.uid] = nil }
        continue
      }
      let observedGeneration = AppsV1.ReplicaSet(set).status.observedGeneration
      var generations = (desiredReplicas[set.meta.uid] ?? [:]).filter {
        $0.key >= observedGeneration
      }
      generations[set.meta.generation] = set.specReplicas ?? 1
      desiredReplicas[set.meta.uid] = generations
    }
    return problem
  }

  private func violation(with created: StoredObject, _ view: ClusterView) -> String? {
    if created.objectKey?.kind == .pod, created.isActive, let set = view.replicaSet(ofPod: created),
      let maxReplicas = desiredReplicas[set.meta.uid]?.values.max()
    {
      let count = view.activePods(ofSet: set.meta.uid).count
      if count > maxReplicas {
        return
          "\(created.meta.name) is pod \(count) of \(set.meta.name), which wants \(maxReplicas)"
      }
    }
    if created.objectKey?.kind == .replicaSet, let owner = created.meta.controller {
      let template = AppsV1.ReplicaSet(created).spec.template
      let duplicate = view.objects(.replicaSet, controlledBy: owner.uid).first {
        $0.meta.uid != created.meta.uid && AppsV1.ReplicaSet($0).spec.template == template
      }
      if let duplicate { return "\(created.meta.name) has the template of \(duplicate.meta.name)" }
    }
    return nil
  }
}
