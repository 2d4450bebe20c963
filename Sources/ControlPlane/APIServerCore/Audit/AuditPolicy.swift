public import Base
import JSON
import Registry

/// An audit policy says how much of which requests is logged (audit.k8s.io/v1 Policy).
public struct AuditPolicy: Hashable, Sendable {
  private var rules: [Rule] = []

  /// Each level logs what the one before it does, and more.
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
    /// Policies may name this stage, which no request of ours reaches.
    case panic = "Panic"
  }

  /// The first rule that matches a request gives these terms for it.
  struct Terms: Hashable, Sendable {
    var level = Level.nothing
    var omittedStages: [Stage] = []
    var omitsManagedFields = false
  }

  /// The text says where the policy is wrong, and what is expected there.
  public struct Invalid: Error, Hashable, Sendable {
    public let text: String
  }

  /// An empty list matches everything.
  private struct Rule: Hashable, Sendable {
    let terms: Terms
    let users: [String]
    let groups: [String]
    let verbs: [String]
    let namespaces: [String]
    let paths: [String]
    let resources: [Resources]
  }

  private struct Resources: Hashable, Sendable {
    let group: String
    let plurals: [String]
    let names: [String]
  }

  // MARK: - Matching

  /// The user is the one who was authenticated, not the one whom that user impersonates.
  func terms(for user: UserInfo, _ attributes: AccessAttributes) -> Terms {
    rules.first { Self.matches($0, user, attributes) }?.terms ?? Terms()
  }

  private static func matches(_ rule: Rule, _ user: UserInfo, _ asked: AccessAttributes) -> Bool {
    guard rule.users.isEmpty || rule.users.contains(exactly: user.name),
      rule.groups.isEmpty || rule.groups.contains(where: user.groups.contains(exactly:)),
      rule.verbs.isEmpty || rule.verbs.contains(asked.verb)
    else { return false }
    switch asked.target {
    case .path(let path):
      guard rule.namespaces.isEmpty, rule.resources.isEmpty else { return false }
      return rule.paths.isEmpty
        || rule.paths.contains {
          $0.removingSuffix("*").map(path.hasPrefix(bytes:)) ?? path.hasBytes(of: $0)
        }
    case .resource(let resource):
      return rule.paths.isEmpty
        && (rule.namespaces.isEmpty || rule.namespaces.contains(resource.namespace))
        && (rule.resources.isEmpty || rule.resources.contains { matches($0, resource) })
    }
  }

  private static func matches(_ rule: Resources, _ asked: AccessAttributes.Resource) -> Bool {
    guard rule.group == "*" || rule.group == asked.group,
      rule.names.isEmpty || rule.names.contains(exactly: asked.name)
    else { return false }
    var spellings = ["*", asked.qualifiedPlural, "\(asked.plural)/*"]
    if !asked.subresource.isEmpty { spellings.append("*/\(asked.subresource)") }
    return rule.plurals.isEmpty || rule.plurals.contains(where: spellings.contains)
  }

  // MARK: - Reading

  /// Reads YAML or JSON. An unknown field is an error, since a misspelt one would widen its rule.
  public init(parsing text: Bytes) throws(Invalid) {
    let documents: [YAMLDocument]
    do throws(YAMLError) {
      documents = try YAMLDocument.documents(in: text)
    } catch {
      throw Invalid(text: "\(error)")
    }
    guard documents.count == 1, let value = documents.first?.value,
      value["apiVersion"] == "audit.k8s.io/v1", value["kind"] == "Policy"
    else { throw Invalid(text: "expected one object of audit.k8s.io/v1 with the kind Policy") }
    let policy = try Part(
      value, at: "",
      fields: ["apiVersion", "kind", "metadata", "rules", "omitStages", "omitManagedFields"])
    let shared = try policy.terms(.nothing, beside: Terms())
    for (index, value) in try policy.list("rules").enumerated() {
      rules.append(try Self.rule(value, at: "rules[\(index)].", shared))
    }
    guard !rules.isEmpty else { throw Invalid(text: "rules: expected at least one rule") }
  }

  private static func rule(
    _ value: JSONValue, at path: String, _ shared: Terms
  ) throws(Invalid) -> Rule {
    let part = try Part(
      value, at: path,
      fields: [
        "level", "users", "userGroups", "verbs", "resources", "namespaces", "nonResourceURLs",
        "omitStages", "omitManagedFields",
      ])
    let level: Level = try part.choice(value["level"]?.string ?? "", of: "level")
    var resources: [Resources] = []
    for (index, value) in try part.list("resources").enumerated() {
      let entry = try Part(
        value, at: "\(path)resources[\(index)].", fields: ["group", "resources", "resourceNames"])
      let (plurals, names) = (try entry.texts("resources"), try entry.texts("resourceNames"))
      guard names.isEmpty || !plurals.isEmpty else {
        throw entry.invalid("resourceNames", "expected resources beside them")
      }
      resources.append(
        Resources(group: value["group"]?.string ?? "", plurals: plurals, names: names))
    }
    let rule = Rule(
      terms: try part.terms(level, beside: shared), users: try part.texts("users"),
      groups: try part.texts("userGroups"), verbs: try part.texts("verbs"),
      namespaces: try part.texts("namespaces"), paths: try part.texts("nonResourceURLs"),
      resources: resources)
    guard rule.paths.isEmpty || (resources.isEmpty && rule.namespaces.isEmpty) else {
      throw part.invalid("nonResourceURLs", "a rule has these or resources, and not both")
    }
    guard
      rule.paths.allSatisfy({
        $0 == "*" || ($0.hasPrefix(bytes: "/") && !$0.dropLast().contains("*"))
      })
    else { throw part.invalid("nonResourceURLs", "expected paths that have * at their end only") }
    return rule
  }

  /// A part is one object of the policy's file, and knows where it stands.
  private struct Part {
    private let object: JSONObject
    private let path: String

    init(_ value: JSONValue, at path: String, fields: [String]) throws(Invalid) {
      guard let object = value.object else {
        throw Invalid(text: "\(path.dropLast()): expected an object")
      }
      (self.object, self.path) = (object, path)
      if let unknown = object.members.first(where: { !fields.contains($0.name) }) {
        throw invalid(unknown.name, "unknown field; there are \(fields.joined(separator: ", "))")
      }
    }

    func invalid(_ field: String, _ text: String) -> Invalid {
      Invalid(text: "\(path)\(field): \(text)")
    }

    func list(_ field: String) throws(Invalid) -> [JSONValue] {
      guard let value = object[field], !value.isNull else { return [] }
      guard let list = value.array else { throw invalid(field, "expected a list") }
      return list
    }

    func texts(_ field: String) throws(Invalid) -> [String] {
      let values = try list(field)
      let texts = values.compactMap(\.string)
      guard texts.count == values.count else { throw invalid(field, "expected a list of strings") }
      return texts
    }

    func choice<Choice: CaseIterable & RawRepresentable<String>>(
      _ text: String, of field: String
    ) throws(Invalid) -> Choice {
      if let choice = Choice(rawValue: text) { return choice }
      let names = Choice.allCases.map(\.rawValue).joined(separator: ", ")
      throw invalid(field, "\(GoText.quoted(text)) is none of \(names)")
    }

    func terms(_ level: Level, beside shared: Terms) throws(Invalid) -> Terms {
      var terms = shared
      terms.level = level
      for text in try texts("omitStages") {
        terms.omittedStages.append(try choice(text, of: "omitStages"))
      }
      if let given = object["omitManagedFields"], !given.isNull {
        guard let omits = given.bool else {
          throw invalid("omitManagedFields", "expected true or false")
        }
        terms.omitsManagedFields = omits
      }
      return terms
    }
  }
}
