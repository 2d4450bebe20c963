import Base
import JSON
import NetworkModel
import Objects
import ReconcilerKit

extension NodeObjectUpdate {
  static func setPodRanges(of spec: inout CoreV1.NodeSpec, reportedBy report: StoredObject) {
    let ranges = podRanges(of: report)
    (spec.podCIDR, spec.podCIDRs) = (ranges.first ?? "", ranges)
  }

  private static func podRanges(of node: StoredObject) -> [String] {
    NodeRecord(node.json).podRanges.map(\.description)
  }

  /// The step that copies the agent's pod CIDRs to the Node, or nil if they match. `podCIDRs` is
  /// immutable once set, so later changes go into an annotation.
  var podRangeStep: WriteStep? {
    guard let report else { return nil }
    let ranges = Self.podRanges(of: report)
    guard !ranges.isEmpty, ranges != Self.podRanges(of: node) else { return nil }
    var changed = CoreV1.Node(node)
    if changed.spec.podCIDRs.isEmpty {
      Self.setPodRanges(of: &changed.spec, reportedBy: report)
    } else {
      changed.metadata.annotations[NodeRecord.podRangeAnnotation] = ranges.joined(separator: ",")
    }
    return WriteStep([.update(from: node, to: changed.json)], guards: [.unchanged(report)])
  }
}
