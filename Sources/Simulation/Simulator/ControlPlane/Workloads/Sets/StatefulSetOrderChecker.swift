import Base
import Objects
import ReconcilerKit

/// Checks that the pods of a StatefulSet are created and deleted in order, and that a pod is
/// removed only after its node has reported its termination. `PodNameUniquenessChecker` checks on
/// the nodes that no ordinal runs twice.
struct StatefulSetOrderChecker: HistoryChecker {
  static let name = "ordinal"

  let isOrdered: Bool
  let maxUnavailable: Int
  /// The ordinals whose pod an update deleted and that have not been ready since.
  var unavailableOrdinals: Set<Int64> = []

  mutating func findViolation(_ moment: ObservedRevision) -> String? {
    guard let set = moment.view[StatefulSetScenario.key] else { return nil }
    let spec = AppsV1.StatefulSet(set).spec
    let start = spec.ordinals?.start ?? 0
    let desired = start..<start + (spec.replicas ?? 0)
    for change in moment.changes where change.kind == .persistentVolumeClaim && change.isDeletion {
      guard let claim = change.old, desired.contains(Self.ordinal(of: claim)) else { continue }
      return "the claim \(claim.meta.name) is deleted although its ordinal is wanted"
    }
    guard let change = moment.changes.first(where: { $0.kind == .pod }),
      let pod = change.new ?? change.old
    else { return nil }
    let (name, ordinal) = (pod.meta.name, Self.ordinal(of: pod))
    let pods = moment.view.objects(.pod)
    if change.new?.isServing == true { unavailableOrdinals.remove(ordinal) }
    if change.created != nil {
      guard desired.contains(ordinal) else { return "\(name) is made, but \(desired) are wanted" }
      let isInOrder =
        ordinal == start || pods.contains { Self.ordinal(of: $0) == ordinal - 1 && $0.isServing }
      return isOrdered && !isInOrder ? "\(name) is made while its predecessor is not ready" : nil
    }
    if change.new == nil, let info = pod.pod, !info.node.isEmpty, !info.isTerminal,
      moment.view[.actualPod(node: info.node, uid: pod.meta.uid)]?.pod?.isTerminal != true
    {
      return "\(name) is removed before \(info.node) has reported its end"
    }
    guard let deleted = moment.deletedPod(withEvent: "SuccessfulDelete") else { return nil }
    guard desired.contains(ordinal) else {
      let isInOrder = !pods.contains { Self.ordinal(of: $0) > ordinal }
      return isOrdered && !isInOrder ? "\(name) is deleted before its successor is gone" : nil
    }
    guard deleted.isServing else { return nil }
    let partition = spec.updateStrategy.rollingUpdate?.partition ?? 0
    guard ordinal >= start + partition else { return "\(name) is updated below the partition" }
    unavailableOrdinals = unavailableOrdinals.filter(desired.contains).union([ordinal])
    return unavailableOrdinals.count > maxUnavailable
      ? "the update has taken \(unavailableOrdinals.sorted()) down at once" : nil
  }

  private static func ordinal(of object: StoredObject) -> Int64 {
    object.meta.name.split(byte: "-").last.flatMap { Int64($0) } ?? -1
  }
}
