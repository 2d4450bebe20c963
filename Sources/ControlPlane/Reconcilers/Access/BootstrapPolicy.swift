import Base
public import JSON
public import Objects
import Registry

/// The default RBAC roles and bindings of every cluster, parsed from `bootstrapPolicyText`.
public struct BootstrapPolicy: Sendable {
  public let roles: [(key: ObjectKey, object: JSONObject)]
  public let bindings: [(key: ObjectKey, object: JSONObject)]
  /// The namespaces that contain default roles or bindings.
  let namespaces: Set<String>

  public static let kubernetes = BootstrapPolicy()

  private static let group = "rbac.authorization.k8s.io"

  private init() {
    var roles: [(key: ObjectKey, object: JSONObject)] = []
    var bindings: [(key: ObjectKey, object: JSONObject)] = []
    for line in "\(bootstrapPolicyText)".split(byte: "\n") {
      let tokens = line.split(byte: " ").map(String.init)
      switch tokens[0] {
      case "role":
        roles.append((Self.objectKey(.clusterRole, .role, tokens), Self.parseRole(tokens)))
      case "bind":
        let key = Self.objectKey(.clusterRoleBinding, .roleBinding, tokens)
        bindings.append((key, Self.parseBinding(tokens)))
      default:
        precondition(line.first == " ", "a rule is set off")
        let last = roles.count - 1
        var role = RBACV1.ClusterRole(roles[last].object)
        role.rules.append(RBACV1.PolicyRule(value: Self.parseRule(tokens).json))
        roles[last].object = role.json
      }
    }
    self.roles = roles
    self.bindings = bindings
    namespaces = Set((roles + bindings).map(\.key.namespace).filter { !$0.isEmpty })
  }

  private static func optionValue(_ name: String, of tokens: [String]) -> String? {
    tokens.first { $0.hasPrefix(name + "=") }.map { String($0.dropFirst(name.count + 1)) }
  }

  private static func objectKey(_ clusterKind: Kind, _ namespacedKind: Kind, _ tokens: [String])
    -> ObjectKey
  {
    optionValue("in", of: tokens).map { ObjectKey(namespacedKind, namespace: $0, name: tokens[1]) }
      ?? ObjectKey(clusterKind, name: tokens[1])
  }

  private static func parseRole(_ tokens: [String]) -> JSONObject {
    var labels = defaultLabels
    var role = RBACV1.ClusterRole.empty
    for option in tokens.dropFirst(2) {
      let parts = option.split(byte: "=")
      precondition(parts.count == 2, "an option has a value")
      let label = "\(group)/aggregate-to-\(parts[1])"
      switch parts[0] {
      case "into": labels[label] = "true"
      case "gathers":
        let selector = MetaV1.LabelSelector { $0.matchLabels[label] = "true" }
        role.aggregationRule = .init { $0.clusterRoleSelectors = [selector] }
      case "in": break
      default: preconditionFailure("an unknown option: \(option)")
      }
    }
    role.metadata = makeMetadata(tokens, labels)
    return role.json
  }

  private static func parseBinding(_ tokens: [String]) -> JSONObject {
    guard let to = tokens.firstIndex(of: "to") else {
      preconditionFailure("a binding has a subject")
    }
    let role = optionValue("of", of: tokens) ?? tokens[1]
    let kind: Kind = optionValue("in", of: tokens) == nil ? .clusterRole : .role
    return RBACV1.ClusterRoleBinding {
      $0.metadata = makeMetadata(tokens, defaultLabels)
      $0.roleRef = .init { ($0.apiGroup, $0.kind, $0.name) = (group, kind.name, role) }
      $0.subjects = tokens[(to + 1)...].map(parseSubject)
    }.json
  }

  private static func parseSubject(_ text: String) -> RBACV1.Subject {
    let parts = text.split(byte: "/").map(String.init)
    guard parts.count == 3 else {
      return .init { ($0.apiGroup, $0.kind, $0.name) = (group, parts[0], parts[1]) }
    }
    return .init { ($0.kind, $0.namespace, $0.name) = (parts[0], parts[1], parts[2]) }
  }

  private static func parseRule(_ tokens: [String]) -> PolicyRule {
    let verbs = splitAtCommas(tokens[0]).flatMap { verb in
      switch verb {
      case "read": ["get", "list", "watch"]
      case "write": ["create", "delete", "deletecollection", "patch", "update"]
      case "post": ["create", "patch", "update"]
      default: [verb]
      }
    }
    if tokens[1] == "at" {
      return PolicyRule(verbs: verbs.sorted(), paths: splitAtCommas(tokens[2]))
    }
    precondition(tokens.count == 3 || tokens.count == 5 && tokens[3] == "=", "an unreadable rule")
    return PolicyRule(
      verbs: verbs.sorted(), groups: splitAtCommas(tokens[1]).map { $0 == "core" ? "" : $0 },
      resources: splitAtCommas(tokens[2]), names: tokens.count == 5 ? splitAtCommas(tokens[4]) : [])
  }

  private static func splitAtCommas(_ text: String) -> [String] {
    text.split(byte: ",").map(String.init)
  }

  private static let defaultLabels = StringMap(["kubernetes.io/bootstrapping": "rbac-defaults"])

  private static func makeMetadata(_ tokens: [String], _ labels: StringMap) -> MetaV1.ObjectMeta {
    MetaV1.ObjectMeta {
      ($0.name, $0.namespace, $0.labels) = (tokens[1], optionValue("in", of: tokens) ?? "", labels)
      $0.annotations[BootstrapPolicyReconciler.autoupdateAnnotation] = "true"
    }
  }
}
