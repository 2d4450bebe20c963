import IP
import JSON
import NetworkRecords
import Objects
import Planning

extension NodeUpkeep {
  /// Returns the spec of a Node whose agent has sent this report.
  static func spec(reportedBy report: StoredObject) -> JSONObject {
    guard let range = NodeRecord(report.json).podRanges.first else { return JSONObject() }
    var spec = JSONObject()
    spec["podCIDR"] = .string(range.description)
    spec["podCIDRs"] = [.string(range.description)]
    return spec
  }

  /// Makes the Node name the range of pods that its agent reports; nil where it does.
  var podRangeStep: Step? {
    guard let report, let range = NodeRecord(report.json).podRanges.first,
      range != NodeRecord(node.json).podRanges.first
    else { return nil }
    var changed = node.json
    if node.json["spec"]?["podCIDRs"]?.array?.first == nil {
      changed.edit("spec") { spec in
        for field in Self.spec(reportedBy: report).members { spec[field.name] = field.value }
      }
    } else {
      changed.edit("metadata") { meta in
        meta.edit("annotations") { $0[NodeRecord.podRangeAnnotation] = .string(range.description) }
      }
    }
    return Step([.update(from: node, to: changed)], guards: [.unchanged(report)])
  }
}
