import Base
import HTTP
import JSON
import Objects

/// Assigns requests to a priority level and divides them into flows
/// (flowcontrol.apiserver.k8s.io/v1 FlowSchema).
final class FlowSchema: Sendable {
  let name: String
  let level: String
  /// If several schemas match a request, the one with the lowest value applies.
  let precedence: Int64
  /// The headers that are added to the responses of matching requests.
  let fields: HeaderFields
  private let distinguisher: String
  private let rules: [Rule]
  private let seed: UInt64

  private struct Rule: Sendable {
    var users: [String] = []
    var groups: [String] = []
    /// Prefixes that each match all service accounts of one namespace.
    var userPrefixes: [String] = []
    var resources: [ResourceRule] = []
    var paths: [(verbs: [String], paths: [String])] = []
  }

  private struct ResourceRule: Sendable {
    let verbs: [String]
    let groups: [String]
    let plurals: [String]
    let namespaces: [String]
    let isClusterWide: Bool
  }

  /// The UIDs are empty for a fallback schema.
  init(name: String, spec: FlowcontrolV1.FlowSchemaSpec, uid: String = "", levelUID: String = "") {
    self.name = name
    level = spec.priorityLevelConfiguration.name
    precedence = spec.matchingPrecedence == 0 ? 1000 : spec.matchingPrecedence
    distinguisher = spec.distinguisherMethod?.type ?? ""
    rules = spec.rules.map(Self.parseRule)
    seed = UInt64(CRC32C.checksum(Bytes(name))) << 32
    fields =
      uid.isEmpty
      ? HeaderFields()
      : [
        "x-kubernetes-pf-flowschema-uid": Bytes(uid),
        "x-kubernetes-pf-prioritylevel-uid": Bytes(levelUID),
      ]
  }

  private static func parseRule(_ policy: FlowcontrolV1.PolicyRulesWithSubjects) -> Rule {
    var rule = Rule()
    for subject in policy.subjects {
      if let user = subject.user { rule.users.append(user.name) }
      if let group = subject.group { rule.groups.append(group.name) }
      guard let account = subject.serviceAccount else { continue }
      if account.name == "*" {
        rule.userPrefixes.append(UserInfo.serviceAccountName(account.namespace, ""))
      } else {
        rule.users.append(UserInfo.serviceAccountName(account.namespace, account.name))
      }
    }
    rule.resources = policy.resourceRules.map {
      ResourceRule(
        verbs: $0.verbs, groups: $0.apiGroups, plurals: $0.resources, namespaces: $0.namespaces,
        isClusterWide: $0.clusterScope)
    }
    rule.paths = policy.nonResourceRules.map { ($0.verbs, $0.nonResourceURLs) }
    return rule
  }

  // MARK: - Matching

  func matches(_ user: UserInfo, _ info: RequestInfo) -> Bool {
    rules.contains { Self.matchesSubject($0, user) && Self.ruleMatches($0, info) }
  }

  /// Returns a hash that identifies the request's flow. Collisions are rare.
  func flowHash(of user: UserInfo, _ info: RequestInfo) -> UInt64 {
    switch distinguisher {
    case "ByUser": seed | UInt64(CRC32C.checksum(Bytes(user.name)))
    case "ByNamespace": seed | UInt64(CRC32C.checksum(Bytes(info.resource?.namespace ?? "")))
    default: seed
    }
  }

  private static func matchesSubject(_ rule: Rule, _ user: UserInfo) -> Bool {
    rule.groups.contains { $0 == "*" || user.groups.contains(exactly: $0) }
      || containsOrWildcard(rule.users, user.name)
      || rule.userPrefixes.contains { user.name.hasPrefix(bytes: $0) }
  }

  private static func ruleMatches(_ rule: Rule, _ info: RequestInfo) -> Bool {
    let verb = info.verb.rawValue
    guard let requested = info.resource else {
      return rule.paths.contains { verbs, paths in
        containsOrWildcard(verbs, verb)
          && paths.contains { pathPatternMatches($0, info.target.path) }
      }
    }
    return rule.resources.contains {
      containsOrWildcard($0.verbs, verb) && containsOrWildcard($0.groups, requested.group)
        && containsOrWildcard($0.plurals, requested.qualifiedPlural)
        && (requested.namespace.isEmpty
          ? $0.isClusterWide : containsOrWildcard($0.namespaces, requested.namespace))
    }
  }

  /// A pattern covers its own path and all below it.
  private static func pathPatternMatches(_ pattern: String, _ path: String) -> Bool {
    if pattern == "*" || pattern == path { return true }
    let prefix = pattern.hasSuffix("*") ? String(pattern.dropLast()) : pattern
    return path.hasPrefix(prefix.hasSuffix(bytes: "/") ? prefix : prefix + "/")
  }

  private static func containsOrWildcard(_ list: [String], _ value: String) -> Bool {
    list.contains { $0 == "*" || $0.hasSameBytes(of: value) }
  }
}
