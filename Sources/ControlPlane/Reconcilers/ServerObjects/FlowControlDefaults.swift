import Base
import JSON
import Objects

/// The priority levels and flow schemas that every cluster begins with, read from
/// `flowControlText`.
struct FlowControlDefaults: Sendable {
  /// Levels first: schemas name them.
  let objects: [(key: ObjectKey, object: JSONObject)]
  private let byKey: [ObjectKey: JSONObject]

  static let kubernetes = FlowControlDefaults()

  /// `false`: the object is left as somebody has made it.
  static let autoupdate = "apf.kubernetes.io/autoupdate-spec"

  subscript(key: ObjectKey) -> JSONObject? { byKey[key] }

  private init() {
    var objects: [(key: ObjectKey, object: JSONObject)] = []
    for line in "\(flowControlText)".split(byte: "\n") {
      let words = line.split(byte: " ").map(String.init)
      switch words[0] {
      case "level":
        objects.append((ObjectKey(.priorityLevel, name: words[1]), Self.level(words)))
      case "flow":
        objects.append((ObjectKey(.flowSchema, name: words[1]), Self.flow(words)))
      default:
        let last = objects.count - 1
        objects[last].object.edit("spec") { Self.add(words, to: &$0) }
      }
    }
    self.objects = objects
    byKey = Dictionary(uniqueKeysWithValues: objects.map { ($0.key, $0.object) })
  }

  private static func object(_ name: String, _ spec: JSONObject) -> JSONObject {
    let annotations = JSONObject([.init(name: autoupdate, value: "true")])
    return JSONObject([
      .init(
        name: "metadata", value: ["name": .string(name), "annotations": .object(annotations)]),
      .init(name: "spec", value: .object(spec)),
    ])
  }

  private static func number(_ text: String) -> JSONValue {
    guard let number = Int64(text) else { preconditionFailure("no number: \(text)") }
    return .number(number)
  }

  private static func level(_ words: [String]) -> JSONObject {
    var bounds = JSONObject()
    bounds["nominalConcurrencyShares"] = number(words[3])
    bounds["lendablePercent"] = number(words[4])
    guard words[2] == "Limited" else {
      return object(
        words[1],
        JSONObject([
          .init(name: "type", value: .string(words[2])),
          .init(name: "exempt", value: .object(bounds)),
        ]))
    }
    bounds["limitResponse"] = ["type": "Reject"]
    if words.count > 5 {
      bounds["limitResponse"] = [
        "type": "Queue",
        "queuing": [
          "queues": number(words[5]), "handSize": number(words[6]),
          "queueLengthLimit": number(words[7]),
        ],
      ]
    }
    return object(
      words[1],
      JSONObject([
        .init(name: "type", value: "Limited"), .init(name: "limited", value: .object(bounds)),
      ]))
  }

  private static func flow(_ words: [String]) -> JSONObject {
    var spec = JSONObject()
    spec["priorityLevelConfiguration"] = ["name": .string(words[2])]
    spec["matchingPrecedence"] = number(words[3])
    if words.count > 4 { spec["distinguisherMethod"] = ["type": .string(words[4])] }
    return object(words[1], spec)
  }

  /// One line of the schema's only rule.
  private static func add(_ words: [String], to spec: inout JSONObject) {
    var rule = spec["rules"]?[0]?.object ?? JSONObject()
    func texts(_ word: String) -> JSONValue {
      .strings(word.split(byte: ",").map { $0 == "core" ? "" : String($0) })
    }
    if words[0] == "from" {
      rule["subjects"] = .array(words.dropFirst().map(subject))
    } else if words[1] == "at" {
      rule["nonResourceRules"] = [["verbs": texts(words[0]), "nonResourceURLs": texts(words[2])]]
    } else {
      var resources = JSONObject()
      resources["verbs"] = texts(words[0])
      resources["apiGroups"] = texts(words[1])
      resources["resources"] = texts(words[2])
      if words.last == "everywhere" { resources["clusterScope"] = true }
      resources["namespaces"] = ["*"]
      let others = rule["resourceRules"]?.array ?? []
      rule["resourceRules"] = .array(others + [.object(resources)])
    }
    spec["rules"] = [.object(rule)]
  }

  private static func subject(_ text: String) -> JSONValue {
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
