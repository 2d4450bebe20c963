import JSON
public import Objects

/// Says which requests a webhook, a policy or a binding is for: by rules about resources, and by
/// the labels of the object and of its namespace.
public struct RequestFilter: Sendable {
  private let rules: [Rule]
  private let exclusions: [Rule]
  /// A binding without rules leaves the choice to its policy.
  private let matchesAnyResource: Bool
  private let matchesEquivalents: Bool
  private let objectSelector: LabelSelector
  public let namespaceSelector: LabelSelector

  private struct Rule {
    let operations: [String]
    let groups: [String]
    let versions: [String]
    let resources: [(plural: Substring, subresource: Substring)]
    let names: [String]
    let scope: String

    init(_ json: JSONValue) {
      operations = json.strings("operations")
      groups = json.strings("apiGroups")
      versions = json.strings("apiVersions")
      resources = json.strings("resources").map { text in
        let plural = text.prefix { $0 != "/" }
        return (plural, text[plural.endIndex...].dropFirst())
      }
      names = json.strings("resourceNames")
      scope = json["scope"]?.string ?? "*"
    }

    func matches(_ request: AdmissionRequest, as version: Kind) -> Bool {
      resources.contains {
        ($0.plural == "*" || $0.plural == version.plural)
          && ($0.subresource == "*" || $0.subresource == request.subresource)
      } && Self.isListed(request.operation.rawValue, operations)
        && Self.isListed(version.group, groups)
        && Self.isListed(version.version, versions)
        && (scope == "*" || scope == (version.isNamespaced ? "Namespaced" : "Cluster"))
        && (names.isEmpty || names.contains(request.name))
    }

    private static func isListed(_ text: String, _ list: [String]) -> Bool {
      list.contains { $0 == "*" || $0 == text }
    }
  }

  /// Reads a webhook, a policy's `matchConstraints` or a binding's `matchResources`.
  init(_ json: JSONValue?, rulesField: String, needsRules: Bool = true) {
    rules = (json?[rulesField]?.array ?? []).map(Rule.init)
    exclusions = (json?["excludeResourceRules"]?.array ?? []).map(Rule.init)
    matchesAnyResource = rules.isEmpty && !needsRules
    matchesEquivalents = json?["matchPolicy"] != "Exact"
    objectSelector = LabelSelector(admissionSelector: json?["objectSelector"])
    namespaceSelector = LabelSelector(admissionSelector: json?["namespaceSelector"])
  }

  /// Returns the version of the resource under which the rules take the request, or nil if they do
  /// not. `equivalents` are all versions in which the resource is served.
  public func version(for request: AdmissionRequest, among equivalents: [Kind]) -> Kind? {
    guard version(by: exclusions, request, equivalents) == nil else { return nil }
    return matchesAnyResource ? request.resource : version(by: rules, request, equivalents)
  }

  private func version(by rules: [Rule], _ request: AdmissionRequest, _ others: [Kind]) -> Kind? {
    if rules.contains(where: { $0.matches(request, as: request.resource) }) {
      return request.resource
    }
    guard matchesEquivalents else { return nil }
    return rules.lazy.compactMap { rule in others.first { rule.matches(request, as: $0) } }.first
  }

  /// Tells whether the new or the old object has the labels that are asked for.
  public func selectsObject(of request: AdmissionRequest) -> Bool {
    guard !objectSelector.isEverything else { return true }
    guard request.operation != .connect else { return false }
    return [request.object, request.oldObject].contains { object in
      object.map { objectSelector.matches(ObjectMeta(of: $0).labels) } ?? false
    }
  }

  /// Tells whether a rule names the kind's own resource without a wildcard.
  func matchesExplicitly(_ kind: Kind) -> Bool {
    rules.contains { rule in
      rule.groups.contains(kind.group) && rule.versions.contains(kind.version)
        && rule.resources.contains { $0.plural == kind.plural && $0.subresource.isEmpty }
    }
  }
}

extension LabelSelector {
  /// An absent selector takes everything. So does one that cannot be read, which only an older
  /// release can have stored: a guard must not be passed because it is damaged.
  init(admissionSelector json: JSONValue?) {
    self = json?.object == nil ? .everything : (try? LabelSelector(json: json)) ?? .everything
  }
}

extension JSONValue {
  func strings(_ field: String) -> [String] { (self[field]?.array ?? []).compactMap(\.string) }
}
