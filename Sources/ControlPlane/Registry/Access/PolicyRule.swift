import Base
public import JSON
import Objects

/// One rule of a Role (rbac/v1 PolicyRule). Every non-empty list must match, and `*` matches
/// everything.
public struct PolicyRule: Hashable, Sendable {
  public var verbs: [String]
  public var groups: [String]
  /// Resources such as `pods`, `pods/log`, `*/scale` or `*`.
  public var resources: [String]
  /// The allowed resource names. Empty allows all.
  public var names: [String]
  /// Non-resource paths such as `/healthz` or `/apis/*`.
  public var paths: [String]

  public init(
    verbs: [String], groups: [String] = [], resources: [String] = [], names: [String] = [],
    paths: [String] = []
  ) {
    self.verbs = verbs
    self.groups = groups
    self.resources = resources
    self.names = names
    self.paths = paths
  }

  public static let everything = [
    PolicyRule(verbs: ["*"], groups: ["*"], resources: ["*"]),
    PolicyRule(verbs: ["*"], paths: ["*"]),
  ]

  public static func rules(of role: JSONObject) -> [PolicyRule] {
    RBACV1.ClusterRole(role).rules.map {
      PolicyRule(
        verbs: $0.verbs, groups: $0.apiGroups, resources: $0.resources, names: $0.resourceNames,
        paths: $0.nonResourceURLs)
    }
  }

  /// Empty lists are omitted, except for the verbs.
  public var json: JSONValue {
    var rule = RBACV1.PolicyRule.empty
    (rule.apiGroups, rule.resources, rule.resourceNames) = (groups, resources, names)
    (rule.nonResourceURLs, rule.verbs) = (paths, verbs)
    return rule.value
  }

  // MARK: - Matching

  public func allows(_ attributes: AccessAttributes) -> Bool {
    guard Self.isListedOrWildcard(attributes.verb, verbs) else { return false }
    switch attributes.target {
    case .path(let path): return paths.contains { Self.pathPattern($0, covers: path) }
    case .resource(let resource):
      return Self.isListedOrWildcard(resource.group, groups)
        && (names.isEmpty || names.contains(exactly: resource.name))
        && Self.isMatchedByList(resource.plural, resource.subresource, resources)
    }
  }

  private static func isListedOrWildcard(_ text: String, _ list: [String]) -> Bool {
    list.contains { $0.hasSameBytes(of: text) || $0 == "*" }
  }

  private static func isMatchedByList(_ plural: String, _ subresource: String, _ list: [String])
    -> Bool
  {
    if subresource.isEmpty { return isListedOrWildcard(plural, list) }
    let qualified = "\(plural)/\(subresource)"
    return isListedOrWildcard(qualified, list) || list.contains(exactly: "*/\(subresource)")
  }

  /// Matches a path against a pattern, in which a trailing `*` matches any suffix.
  static func pathPattern(_ pattern: String, covers path: String) -> Bool {
    if pattern == "*" || pattern.hasSameBytes(of: path) { return true }
    guard pattern.utf8.last == UInt8(ascii: "*") else { return false }
    return path.utf8.starts(with: pattern.utf8.dropLast())
  }
}
