import Base
import JSON
import Objects
import ReconcilerKit

/// Checks that the pods of a StatefulSet come and go in their turn, and that an ordinal is free
/// only once its node has reported the pod's end. `IdentityChecker` sees to it, on the nodes
/// themselves, that no ordinal runs twice.
struct OrdinalChecker: HistoryChecker {
  static let name = "ordinal"

  let isOrdered: Bool
  let downMax: Int
  /// The ordinals that an update took down and that have not served since.
  var down: Set<Int64> = []

  mutating func check(_ moment: RevisionMoment) -> String? {
    guard let spec = moment.view[StatefulSetStory.key]?.json["spec"] else { return nil }
    let start = spec["ordinals"]?["start"]?.int64 ?? 0
    let wanted = start..<start + (spec["replicas"]?.int64 ?? 0)
    for change in moment.changes where change.kind == .persistentVolumeClaim && change.isDeletion {
      guard let claim = change.old, wanted.contains(Self.ordinal(of: claim)) else { continue }
      return "the claim \(claim.meta.name) is deleted although its ordinal is wanted"
    }
    guard let change = moment.changes.first(where: { $0.kind == .pod }),
      let pod = change.new ?? change.old
    else { return nil }
    let (name, ordinal) = (pod.meta.name, Self.ordinal(of: pod))
    let pods = moment.view.objects(.pod)
    if change.new?.isServing == true { down.remove(ordinal) }
    if change.created != nil {
      guard wanted.contains(ordinal) else { return "\(name) is made, but \(wanted) are wanted" }
      let isInTurn =
        ordinal == start || pods.contains { Self.ordinal(of: $0) == ordinal - 1 && $0.isServing }
      return isOrdered && !isInTurn ? "\(name) is made while its predecessor is not ready" : nil
    }
    if change.new == nil, let facts = pod.pod, !facts.node.isEmpty, !facts.hasEnded,
      moment.view[.actualPod(node: facts.node, uid: pod.meta.uid)]?.pod?.hasEnded != true
    {
      return "\(name) is removed before \(facts.node) has reported its end"
    }
    guard let retired = moment.retiredPod else { return nil }
    guard wanted.contains(ordinal) else {
      let isInTurn = !pods.contains { Self.ordinal(of: $0) > ordinal }
      return isOrdered && !isInTurn ? "\(name) is deleted before its successor is gone" : nil
    }
    guard retired.isServing else { return nil }
    let partition = spec["updateStrategy"]?["rollingUpdate"]?["partition"]?.int64 ?? 0
    guard ordinal >= start + partition else { return "\(name) is updated below the partition" }
    down = down.filter(wanted.contains).union([ordinal])
    return down.count > downMax ? "the update has taken \(down.sorted()) down at once" : nil
  }

  private static func ordinal(of object: StoredObject) -> Int64 {
    object.meta.name.split(byte: "-").last.flatMap { Int64($0) } ?? -1
  }
}
