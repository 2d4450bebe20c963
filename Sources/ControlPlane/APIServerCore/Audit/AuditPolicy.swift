public import Base
public import JSON
import Registry

/// Specifies which requests are logged, and in how much detail (audit.k8s.io/v1 Policy).
public struct AuditPolicy: Equatable, Sendable {
  private var rules: [Rule] = []

  /// Each level logs everything that the previous one does, and more.
  enum Level: String, CaseIterable, Sendable {
    case nothing = "None"
    case metadata = "Metadata"
    case request = "Request"
    case requestResponse = "RequestResponse"
  }

  enum Stage: String, CaseIterable, Sendable {
    case requestReceived = "RequestReceived"
    case responseStarted = "ResponseStarted"
    case responseComplete = "ResponseComplete"
    /// Policies may name this stage, but no request reaches it.
    case panic = "Panic"
  }

  /// The audit settings for a request, from the first rule that matches it.
  struct Settings: Equatable, Sendable {
    var level = Level.nothing
    var omittedStages: [Stage] = []
    var omitsManagedFields = false
  }

  /// An empty list in any of the rule's fields matches everything.
  private struct Rule: Equatable, Sendable {
    let settings: Settings
    let users: [String]
    let groups: [String]
    let verbs: [String]
    let namespaces: [String]
    let paths: [String]
    let resources: [GroupResources]
  }

  private struct GroupResources: Equatable, Sendable {
    let group: String
    let plurals: [String]
    let names: [String]
  }

  // MARK: - Matching

  /// `user` is the authenticated user, not the impersonated one.
  func settings(for user: UserInfo, _ attributes: AccessAttributes) -> Settings {
    rules.first { Self.matches($0, user, attributes) }?.settings ?? Settings()
  }

  private static func matches(_ rule: Rule, _ user: UserInfo, _ requested: AccessAttributes) -> Bool
  {
    guard rule.users.isEmpty || rule.users.contains(exactly: user.name),
      rule.groups.isEmpty || rule.groups.contains(where: user.groups.contains(exactly:)),
      rule.verbs.isEmpty || rule.verbs.contains(requested.verb)
    else { return false }
    switch requested.target {
    case .path(let path):
      guard rule.namespaces.isEmpty, rule.resources.isEmpty else { return false }
      return rule.paths.isEmpty
        || rule.paths.contains {
          $0.removingSuffix("*").map(path.hasPrefix(bytes:)) ?? path.hasSameBytes(of: $0)
        }
    case .resource(let resource):
      return rule.paths.isEmpty
        && (rule.namespaces.isEmpty || rule.namespaces.contains(resource.namespace))
        && (rule.resources.isEmpty || rule.resources.contains { matches($0, resource) })
    }
  }

  private static func matches(
    _ rule: GroupResources, _ requested: AccessAttributes.ResourceAttributes
  ) -> Bool {
    guard rule.group == "*" || rule.group == requested.group,
      rule.names.isEmpty || rule.names.contains(exactly: requested.name)
    else { return false }
    var spellings = ["*", requested.qualifiedPlural, "\(requested.plural)/*"]
    if !requested.subresource.isEmpty { spellings.append("*/\(requested.subresource)") }
    return rule.plurals.isEmpty || rule.plurals.contains(where: spellings.contains)
  }

  // MARK: - Reading

  /// Reads YAML or JSON. An unknown field is an error, since a misspelt one would widen its rule.
  public init(parsing text: Bytes) throws(JSONFieldError) {
    let documents: [YAMLDocument]
    do throws(YAMLError) {
      documents = try YAMLDocument.documents(in: text)
    } catch {
      throw JSONFieldError(reason: "\(error)")
    }
    guard documents.count == 1, let value = documents.first?.value,
      value["apiVersion"] == "audit.k8s.io/v1", value["kind"] == "Policy"
    else {
      throw JSONFieldError(reason: "expected exactly one audit.k8s.io/v1 Policy object")
    }
    let policy = JSONField(value)
    try policy.rejectUnknownMembers([
      "apiVersion", "kind", "metadata", "rules", "omitStages", "omitManagedFields",
    ])
    let shared = try policy.auditSettings(.nothing, inheriting: Settings())
    for field in try policy["rules"].list() { rules.append(try Self.parseRule(field, shared)) }
    guard !rules.isEmpty else { throw policy["rules"].expectationError("at least one rule") }
  }

  private static func parseRule(_ field: JSONField, _ shared: Settings) throws(JSONFieldError)
    -> Rule
  {
    try field.rejectUnknownMembers([
      "level", "users", "userGroups", "verbs", "resources", "namespaces", "nonResourceURLs",
      "omitStages", "omitManagedFields",
    ])
    let level: Level = try field["level"].enumCase(named: field["level"].value.string ?? "")
    let urls = field["nonResourceURLs"]
    let rule = try Rule(
      settings: field.auditSettings(level, inheriting: shared), users: field["users"].strings(),
      groups: field["userGroups"].strings(), verbs: field["verbs"].strings(),
      namespaces: field["namespaces"].strings(), paths: urls.strings(),
      resources: field["resources"].list().map(parseResources))
    guard rule.paths.isEmpty || (rule.resources.isEmpty && rule.namespaces.isEmpty) else {
      throw urls.error("cannot be combined with resources or namespaces in the same rule")
    }
    guard
      rule.paths.allSatisfy({
        $0 == "*" || ($0.hasPrefix(bytes: "/") && !$0.dropLast().contains("*"))
      })
    else { throw urls.expectationError("paths that start with / and contain * only at the end") }
    return rule
  }

  private static func parseResources(_ field: JSONField) throws(JSONFieldError) -> GroupResources {
    guard field.isPresent else { throw field.expectationError("a mapping") }
    try field.rejectUnknownMembers(["group", "resources", "resourceNames"])
    let (plurals, names) = try (field["resources"].strings(), field["resourceNames"].strings())
    guard names.isEmpty || !plurals.isEmpty else {
      throw field["resourceNames"].error("cannot be set unless the same entry also lists resources")
    }
    return GroupResources(group: field["group"].value.string ?? "", plurals: plurals, names: names)
  }
}

extension JSONField {
  fileprivate func enumCase<Choice: CaseIterable & RawRepresentable<String>>(
    named name: String
  ) throws(Failure) -> Choice {
    if let choice = Choice(rawValue: name) { return choice }
    let names = Choice.allCases.map(\.rawValue).joined(separator: ", ")
    throw error("\(GoStringFormatting.quoted(name)) is not one of \(names)")
  }

  fileprivate func auditSettings(
    _ level: AuditPolicy.Level, inheriting shared: AuditPolicy.Settings
  ) throws(Failure) -> AuditPolicy.Settings {
    var settings = shared
    settings.level = level
    for name in try self["omitStages"].strings() {
      settings.omittedStages.append(try self["omitStages"].enumCase(named: name))
    }
    if let omits = try self["omitManagedFields"].ifPresent?.bool() {
      settings.omitsManagedFields = omits
    }
    return settings
  }
}
