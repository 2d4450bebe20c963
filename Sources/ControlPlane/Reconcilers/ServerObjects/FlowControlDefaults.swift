import Base
import JSON
import Objects

/// The default priority levels and flow schemas of every cluster, parsed from `flowControlText`.
struct FlowControlDefaults: Sendable {
  /// The priority levels come first, because flow schemas refer to them.
  let objects: [(key: ObjectKey, object: JSONObject)]
  private let byKey: [ObjectKey: JSONObject]

  static let kubernetes = FlowControlDefaults()

  /// If this annotation is `false`, the object is not reset to its default.
  static let autoupdateAnnotation = "apf.kubernetes.io/autoupdate-spec"

  subscript(key: ObjectKey) -> JSONObject? { byKey[key] }

  private init() {
    var objects: [(key: ObjectKey, object: JSONObject)] = []
    for line in "\(flowControlText)".split(byte: "\n") {
      let tokens = line.split(byte: " ").map(String.init)
      switch tokens[0] {
      case "level":
        objects.append(
          (ObjectKey(.priorityLevel, name: tokens[1]), Self.parsePriorityLevel(tokens)))
      case "flow":
        objects.append((ObjectKey(.flowSchema, name: tokens[1]), Self.parseFlowSchema(tokens)))
      default:
        let last = objects.count - 1
        objects[last].object.editMember("spec") { Self.addRuleLine(tokens, to: &$0) }
      }
    }
    self.objects = objects
    byKey = Dictionary(uniqueKeysWithValues: objects.map { ($0.key, $0.object) })
  }

  private static func makeObject(_ name: String, _ spec: JSONValue) -> JSONObject {
    var object = JSONObject()
    object["metadata"] = ["name": .string(name), "annotations": [autoupdateAnnotation: "true"]]
    object["spec"] = spec
    return object
  }

  private static func parseNumber(_ text: String) -> JSONValue {
    guard let number = Int64(text) else { preconditionFailure("no number: \(text)") }
    return .number(number)
  }

  private static func parsePriorityLevel(_ tokens: [String]) -> JSONObject {
    var bounds = JSONObject()
    bounds["nominalConcurrencyShares"] = parseNumber(tokens[3])
    bounds["lendablePercent"] = parseNumber(tokens[4])
    guard tokens[2] == "Limited" else {
      return makeObject(tokens[1], ["type": .string(tokens[2]), "exempt": .object(bounds)])
    }
    bounds["limitResponse"] = ["type": "Reject"]
    if tokens.count > 5 {
      bounds["limitResponse"] = [
        "type": "Queue",
        "queuing": [
          "queues": parseNumber(tokens[5]), "handSize": parseNumber(tokens[6]),
          "queueLengthLimit": parseNumber(tokens[7]),
        ],
      ]
    }
    return makeObject(tokens[1], ["type": "Limited", "limited": .object(bounds)])
  }

  private static func parseFlowSchema(_ tokens: [String]) -> JSONObject {
    var spec = JSONObject()
    spec["priorityLevelConfiguration"] = ["name": .string(tokens[2])]
    spec["matchingPrecedence"] = parseNumber(tokens[3])
    if tokens.count > 4 { spec["distinguisherMethod"] = ["type": .string(tokens[4])] }
    return makeObject(tokens[1], .object(spec))
  }

  /// Adds one line to the schema's only rule.
  private static func addRuleLine(_ tokens: [String], to spec: inout JSONObject) {
    var rule = spec["rules"]?[0]?.object ?? JSONObject()
    func parseStringList(_ token: String) -> JSONValue {
      .strings(token.split(byte: ",").map { $0 == "core" ? "" : String($0) })
    }
    if tokens[0] == "from" {
      rule["subjects"] = .array(tokens.dropFirst().map(parseSubject))
    } else if tokens[1] == "at" {
      rule["nonResourceRules"] = [
        ["verbs": parseStringList(tokens[0]), "nonResourceURLs": parseStringList(tokens[2])]
      ]
    } else {
      var resources = JSONObject()
      resources["verbs"] = parseStringList(tokens[0])
      resources["apiGroups"] = parseStringList(tokens[1])
      resources["resources"] = parseStringList(tokens[2])
      if tokens.last == "everywhere" { resources["clusterScope"] = true }
      resources["namespaces"] = ["*"]
      let others = rule["resourceRules"]?.array ?? []
      rule["resourceRules"] = .array(others + [.object(resources)])
    }
    spec["rules"] = [.object(rule)]
  }

  private static func parseSubject(_ text: String) -> JSONValue {
    let parts = text.split(byte: "/").map(String.init)
    switch parts[0] {
    case "User": return ["kind": "User", "user": ["name": .string(parts[1])]]
    case "Group": return ["kind": "Group", "group": ["name": .string(parts[1])]]
    case "ServiceAccount":
      let account: JSONValue = ["namespace": .string(parts[1]), "name": .string(parts[2])]
      return ["kind": "ServiceAccount", "serviceAccount": account]
    default: preconditionFailure("an unknown subject: \(text)")
    }
  }
}
