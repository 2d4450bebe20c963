import Base
import JSON
import Objects
import Registry

/// Decodes the values under `/nodes/<node>/actual/`. Nodes write them directly to the store, so
/// they get the checks of an API request body here, before any reconciler sees them. The registry
/// then validates what reconcilers copy from them into API objects.
enum NodeReportDecoder {
  struct Failure: Error {
    let reason: String
  }

  private static let depthMax = 32
  private static let bytesMax = 1 << 20
  private static let keyBytesMax = 600
  private static let conditionsMax = 100
  private static let messageBytesMax = 2048
  private static let pathBytesMax = 4096

  /// Whether the key is short and printable ASCII, as every node name, uid and volume name is.
  static func isValid(key: Bytes) -> Bool {
    key.count <= keyBytesMax && key.array.allSatisfy { $0 > 0x20 && $0 < 0x7F }
  }

  static func decode(
    _ value: Bytes, at key: StoreKey, sharing subtrees: inout SubtreeInterner
  ) throws(Failure) -> JSONObject {
    if value.isEmpty { return JSONObject() }
    guard value.count <= bytesMax else { throw Failure(reason: "larger than \(bytesMax) bytes") }
    let parsed: JSONValue
    do throws(JSONError) {
      parsed = try JSONValue(parsing: value, sharing: &subtrees)
    } catch {
      throw Failure(reason: "\(error)")
    }
    guard var report = parsed.object else { throw Failure(reason: "not a JSON object") }
    guard !isDeeper(parsed, than: depthMax) else {
      throw Failure(reason: "nested deeper than \(depthMax) levels")
    }
    if case .actualPod = key {
      try decodeObjectFields(&report, as: .pod)
      // An invalid static pod manifest does not invalidate the report. It only prevents the
      // creation of the mirror pod, which checks the types.
      if let manifest = report["staticPod"]?.object, let type = Schema.kubernetes.type(of: .pod) {
        report["staticPod"] = .object(
          type.roundTripped(SchemaValidator.pruned(manifest, type: type)))
      }
    } else if case .actualNode = key {
      try decodeObjectFields(&report, as: .node)
      let labels = report["metadata"]?["labels"]?.object?.members ?? []
      if let label = labels.first(where: { NodeLabelRestrictions.isRestricted($0.name) }) {
        throw Failure(reason: "a node is not allowed to set the label \(label.name)")
      }
    } else {
      if let path = report["path"]?.string,
        !path.hasPrefix(bytes: "/") || path.utf8.count > pathBytesMax
      {
        throw Failure(reason: "path: must be absolute and at most \(pathBytesMax) bytes")
      }
      for name in ["mode", "failure", "problems", "reason"] {
        report[name] = report[name].map(truncatedMessage)
      }
    }
    return report
  }

  /// Checks the types of the members that have the form of an API object, and drops unknown fields
  /// and nulls from them.
  private static func decodeObjectFields(_ report: inout JSONObject, as kind: Kind) throws(Failure)
  {
    guard let type = Schema.kubernetes.type(of: kind) else { return }
    let names = ["metadata", "spec", "status"]
    var object = JSONObject()
    for name in names { object[name] = report[name] }
    if !SchemaValidator.problems(in: object, type: type, requiresFields: false, problemsMax: 1)
      .isEmpty
    {
      if let problem = SchemaValidator.firstDecodingProblem(in: object, type: type) {
        throw Failure(reason: "\(problem.path): expected \(problem.expected)")
      }
      object = SchemaValidator.pruned(object, type: type)
    }
    guard object["status"]?["conditions"]?.array?.count ?? 0 <= conditionsMax else {
      throw Failure(reason: "status.conditions: must have at most \(conditionsMax) items")
    }
    object = type.roundTripped(object)
    // Unchanged members keep the subtrees that they share with other reports.
    for name in names where report[name] != object[name] { report[name] = object[name] }
  }

  private static func isDeeper(_ value: JSONValue, than levels: Int) -> Bool {
    switch value {
    case .null, .bool, .number, .string: false
    case .array(let elements): levels == 0 || elements.contains { isDeeper($0, than: levels - 1) }
    case .object(let object):
      levels == 0 || object.members.contains { isDeeper($0.value, than: levels - 1) }
    }
  }

  private static func truncatedMessage(_ value: JSONValue) -> JSONValue {
    if let elements = value.array { return .array(elements.map(truncatedMessage)) }
    guard let text = value.string else { return value }
    return .string(String(decoding: text.utf8.prefix(messageBytesMax), as: UTF8.self))
  }
}

extension StoreKey {
  /// The node that writes this key, if it is a report.
  var reportingNode: String? {
    switch self {
    case .actualPod(let node, _), .actualVolume(let node, _), .actualNode(let node),
      .actualProxy(let node), .actualBalancer(let node), .actualIngress(let node):
      node
    case .object, .desiredPod, .grant, .desiredVolume, .heartbeat, .candidate, .allocation, .record,
      .drain, .policy, .balancer, .desiredIngress:
      nil
    }
  }
}
