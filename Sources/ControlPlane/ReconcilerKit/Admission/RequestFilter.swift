import JSON
public import Objects

/// Selects the requests that a webhook, policy or binding applies to, by resource rules and by the
/// labels of the object and its namespace.
public struct RequestFilter: Sendable {
  private let rules: [Rule]
  private let exclusions: [Rule]
  /// True for a binding without rules: only the rules of its policy apply.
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
      operations = json.stringArray("operations")
      groups = json.stringArray("apiGroups")
      versions = json.stringArray("apiVersions")
      resources = json.stringArray("resources").map { text in
        let plural = text.prefix { $0 != "/" }
        return (plural, text[plural.endIndex...].dropFirst())
      }
      names = json.stringArray("resourceNames")
      scope = json["scope"]?.string ?? "*"
    }

    func matches(_ request: AdmissionRequest, as version: Kind) -> Bool {
      resources.contains {
        ($0.plural == "*" || $0.plural == version.plural)
          && ($0.subresource == "*" || $0.subresource == request.subresource)
      } && Self.isListed(request.operation.rawValue, operations)
        && Self.isListed(version.group, groups) && Self.isListed(version.version, versions)
        && (scope == "*" || scope == (version.isNamespaced ? "Namespaced" : "Cluster"))
        && (names.isEmpty || names.contains(request.name))
    }

    private static func isListed(_ text: String, _ list: [String]) -> Bool {
      list.contains { $0 == "*" || $0 == text }
    }
  }

  /// Parses a webhook, a policy's `matchConstraints` or a binding's `matchResources`.
  init(_ json: JSONValue?, rulesField: String, needsRules: Bool = true) {
    rules = (json?[rulesField]?.array ?? []).map(Rule.init)
    exclusions = (json?["excludeResourceRules"]?.array ?? []).map(Rule.init)
    matchesAnyResource = rules.isEmpty && !needsRules
    matchesEquivalents = json?["matchPolicy"] != "Exact"
    objectSelector = LabelSelector(admissionSelector: json?["objectSelector"])
    namespaceSelector = LabelSelector(admissionSelector: json?["namespaceSelector"])
  }

  /// Returns the version of the resource for which the rules match the request, or nil if they do
  /// not match. `equivalents` are all served versions of the resource.
  public func matchingVersion(for request: AdmissionRequest, among equivalents: [Kind]) -> Kind? {
    guard matchingVersion(by: exclusions, request, equivalents) == nil else { return nil }
    return matchesAnyResource ? request.resource : matchingVersion(by: rules, request, equivalents)
  }

  private func matchingVersion(by rules: [Rule], _ request: AdmissionRequest, _ others: [Kind])
    -> Kind?
  {
    if rules.contains(where: { $0.matches(request, as: request.resource) }) {
      return request.resource
    }
    guard matchesEquivalents else { return nil }
    return rules.lazy.compactMap { rule in others.first { rule.matches(request, as: $0) } }.first
  }

  /// Returns whether the object selector matches the new or the old object.
  public func selectsObject(of request: AdmissionRequest) -> Bool {
    guard !objectSelector.isEverything else { return true }
    guard request.operation != .connect else { return false }
    return [request.object, request.oldObject].contains { object in
      object.map { objectSelector.matches(ObjectMeta(of: $0).labels) } ?? false
    }
  }

  /// Returns whether a rule lists the kind's main resource without a wildcard.
  func matchesExplicitly(_ kind: Kind) -> Bool {
    rules.contains { rule in
      rule.groups.contains(kind.group) && rule.versions.contains(kind.version)
        && rule.resources.contains { $0.plural == kind.plural && $0.subresource.isEmpty }
    }
  }
}

extension LabelSelector {
  /// A missing selector matches everything. So does an invalid one, which a stored object may have:
  /// an admission check must not be skipped because its selector is broken.
  init(admissionSelector json: JSONValue?) {
    self = json?.object == nil ? .everything : (try? LabelSelector(json: json)) ?? .everything
  }
}

extension JSONValue {
  func stringArray(_ field: String) -> [String] { (self[field]?.array ?? []).compactMap(\.string) }
}
