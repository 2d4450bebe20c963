import Base
public import JSON
public import Objects
import Registry

/// The roles and bindings that every cluster begins with, read from `bootstrapPolicyText`.
public struct BootstrapPolicy: Sendable {
  public let roles: [(key: ObjectKey, object: JSONObject)]
  public let bindings: [(key: ObjectKey, object: JSONObject)]
  /// Those that hold some of them.
  let namespaces: Set<String>

  public static let kubernetes = BootstrapPolicy()

  private static let group = "rbac.authorization.k8s.io"

  private init() {
    var roles: [(key: ObjectKey, object: JSONObject)] = []
    var bindings: [(key: ObjectKey, object: JSONObject)] = []
    for line in "\(bootstrapPolicyText)".split(byte: "\n") {
      let words = line.split(byte: " ").map(String.init)
      switch words[0] {
      case "role":
        let namespace = Self.option("in", of: words)
        roles.append((Self.key(.clusterRole, .role, words[1], namespace), Self.role(words)))
      case "bind":
        let namespace = Self.option("in", of: words)
        bindings.append(
          (
            Self.key(.clusterRoleBinding, .roleBinding, words[1], namespace), Self.binding(words)
          ))
      default:
        precondition(line.first == " ", "a rule is set off")
        let last = roles.count - 1
        var rules = roles[last].object["rules"]?.array ?? []
        rules.append(Self.rule(words).json)
        roles[last].object["rules"] = .array(rules)
      }
    }
    self.roles = roles
    self.bindings = bindings
    namespaces = Set((roles + bindings).map(\.key.namespace).filter { !$0.isEmpty })
  }

  /// The value behind `NAME=`; nil where there is none.
  private static func option(_ name: String, of words: [String]) -> String? {
    words.first { $0.hasPrefix(name + "=") }.map { String($0.dropFirst(name.count + 1)) }
  }

  private static func key(
    _ ofCluster: Kind, _ ofNamespace: Kind, _ name: String, _ namespace: String?
  ) -> ObjectKey {
    guard let namespace else { return ObjectKey(ofCluster, name: name) }
    return ObjectKey(ofNamespace, namespace: namespace, name: name)
  }

  private static func role(_ words: [String]) -> JSONObject {
    var labels: JSONObject = marks
    var object = JSONObject()
    for option in words.dropFirst(2) {
      let sides = option.split(byte: "=")
      precondition(sides.count == 2, "an option has a value")
      let label = "\(group)/aggregate-to-\(sides[1])"
      switch sides[0] {
      case "into": labels[label] = "true"
      case "gathers":
        let selector: JSONValue = .object(JSONObject([.init(name: label, value: "true")]))
        object["aggregationRule"] = ["clusterRoleSelectors": [["matchLabels": selector]]]
      case "in": break
      default: preconditionFailure("an unknown option: \(option)")
      }
    }
    object["metadata"] = metadata(words, labels)
    return object
  }

  private static func binding(_ words: [String]) -> JSONObject {
    guard let to = words.firstIndex(of: "to") else {
      preconditionFailure("a binding is to somebody")
    }
    let subjects = words[(to + 1)...].map(subject)
    let role = option("of", of: words) ?? words[1]
    let kind: Kind = option("in", of: words) == nil ? .clusterRole : .role
    var object = JSONObject([
      .init(name: "metadata", value: metadata(words, marks)),
      .init(
        name: "roleRef",
        value: ["apiGroup": .string(group), "kind": .string(kind.name), "name": .string(role)]),
    ])
    if !subjects.isEmpty { object["subjects"] = .array(subjects) }
    return object
  }

  private static func subject(_ text: String) -> JSONValue {
    let parts = text.split(byte: "/").map(String.init)
    guard parts.count == 3 else {
      return ["apiGroup": .string(group), "kind": .string(parts[0]), "name": .string(parts[1])]
    }
    return [
      "kind": .string(parts[0]), "namespace": .string(parts[1]), "name": .string(parts[2]),
    ]
  }

  private static func rule(_ words: [String]) -> PolicyRule {
    let verbs = list(words[0]).flatMap { verb in
      switch verb {
      case "read": ["get", "list", "watch"]
      case "write": ["create", "delete", "deletecollection", "patch", "update"]
      case "post": ["create", "patch", "update"]
      default: [verb]
      }
    }
    if words[1] == "at" { return PolicyRule(verbs: verbs.sorted(), paths: list(words[2])) }
    precondition(words.count == 3 || words.count == 5 && words[3] == "=", "an unreadable rule")
    return PolicyRule(
      verbs: verbs.sorted(), groups: list(words[1]).map { $0 == "core" ? "" : $0 },
      resources: list(words[2]), names: words.count == 5 ? list(words[4]) : [])
  }

  private static func list(_ text: String) -> [String] {
    text.split(byte: ",").map(String.init)
  }

  private static let marks = JSONObject([
    .init(name: "kubernetes.io/bootstrapping", value: "rbac-defaults")
  ])

  private static func metadata(_ words: [String], _ labels: JSONObject) -> JSONValue {
    var metadata = JSONObject()
    metadata["name"] = .string(words[1])
    metadata["namespace"] = option("in", of: words).map(JSONValue.string)
    metadata["labels"] = .object(labels)
    metadata["annotations"] = .object(
      JSONObject([.init(name: BootstrapPolicyReconciler.autoupdate, value: "true")]))
    return .object(metadata)
  }
}
