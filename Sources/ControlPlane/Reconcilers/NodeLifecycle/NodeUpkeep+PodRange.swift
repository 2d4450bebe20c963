import Base
import JSON
import NetworkModel
import Objects
import ReconcilerKit

extension NodeUpkeep {
  /// Returns the spec of a Node whose agent has sent this report.
  static func spec(reportedBy report: StoredObject) -> JSONObject {
    let ranges = podRanges(of: report)
    guard let first = ranges.first else { return JSONObject() }
    var spec = JSONObject()
    spec["podCIDR"] = .string(first)
    spec["podCIDRs"] = .strings(ranges)
    return spec
  }

  private static func podRanges(of node: StoredObject) -> [String] {
    NodeRecord(node.json).podRanges.map(\.description)
  }

  /// Makes the Node name the ranges of pods that its agent reports; nil where it does. The API lets
  /// `podCIDRs` not even gain a family, so any later change goes into an annotation.
  var podRangeStep: Step? {
    guard let report else { return nil }
    let ranges = Self.podRanges(of: report)
    guard !ranges.isEmpty, ranges != Self.podRanges(of: node) else { return nil }
    var changed = node.json
    if node.json["spec"]?["podCIDRs"]?.array?.first == nil {
      changed.edit("spec") { spec in
        for field in Self.spec(reportedBy: report).members { spec[field.name] = field.value }
      }
    } else {
      changed.edit("metadata") { meta in
        meta.edit("annotations") {
          $0[NodeRecord.podRangeAnnotation] = .string(ranges.joined(separator: ","))
        }
      }
    }
    return Step([.update(from: node, to: changed)], guards: [.unchanged(report)])
  }
}
