import Base

/// A resource that the API serves, with its names. It is a class because every request carries one.
public final class Resource: Sendable {
  public let kind: Kind
  public let isStored: Bool
  public let singular: String
  /// The short names, such as `deploy`.
  public let shortNames: [String]
  /// The categories, such as `all`.
  public let categories: [String]
  public let verbs: [String]
  /// The hash that discovery reports. It is empty for a resource that is not stored.
  public let storageVersionHash: String
  public let subresources: [Subresource]

  public struct Subresource: Hashable, Sendable {
    /// The subresource name, such as `status`.
    public let name: String
    /// The kind, such as `autoscaling/v1/Scale`.
    public let kind: String
    public let verbs: [String]

    public init(name: String, kind: String, verbs: [String]) {
      self.name = name
      self.kind = kind
      self.verbs = verbs
    }
  }

  /// The names of a custom resource other than its plural.
  public struct Aliases: Equatable, Sendable {
    public var singular = ""
    public var shortNames: [String] = []
    public var categories: [String] = []

    public init() {}
  }

  /// Creates one version of a custom resource, which supports every verb.
  public init(
    custom kind: Kind, _ aliases: Aliases, storageVersionHash: String, subresources: [Subresource]
  ) {
    self.kind = kind
    isStored = true
    singular = aliases.singular
    shortNames = aliases.shortNames
    categories = aliases.categories
    verbs = ["delete", "deletecollection", "get", "list", "patch", "create", "update", "watch"]
    self.storageVersionHash = storageVersionHash
    self.subresources = subresources
  }

  fileprivate init(_ columns: [ArraySlice<UInt8>], _ subresources: [Subresource]) {
    var isStored = false
    var options: [String: String] = [:]
    for column in columns.dropFirst(4) {
      let (name, value) = SchemaReader.parseOption(column)
      if name == "kept" { isStored = true } else { options[name] = value }
    }
    let version = SchemaReader.string(columns[1]).split(byte: "/")
    kind = Kind(
      group: version.count == 2 ? String(version[0]) : "",
      version: String(version[version.count - 1]),
      name: SchemaReader.string(columns[2]), plural: SchemaReader.string(columns[0]),
      isNamespaced: SchemaReader.string(columns[3]) == "namespaced")
    self.isStored = isStored
    singular = options["singular"] ?? ""
    shortNames = SchemaReader.splitAtCommas(options["short"] ?? "")
    categories = SchemaReader.splitAtCommas(options["categories"] ?? "")
    verbs = SchemaReader.splitAtCommas(options["verbs"] ?? "")
    storageVersionHash = options["hash"] ?? ""
    self.subresources = subresources
  }
}

/// Every resource of an API.
public struct ResourceTable: Sendable {
  /// The resources in the order of `schema/resources.txt`: the core group first, then the other
  /// groups.
  public let resources: [Resource]
  private let byPlural: [String: [Resource]]

  public static let kubernetes = ResourceTable(reading: EmbeddedSchemaFiles.resources)

  /// The resources of `metrics.k8s.io`, which are measured on request and never stored.
  public static let metrics = ResourceTable(
    reading: ArraySlice(
      """
      nodes metrics.k8s.io/v1beta1 NodeMetrics cluster verbs=get,list
      pods metrics.k8s.io/v1beta1 PodMetrics namespaced verbs=get,list

      """.utf8))

  /// Returns the resource for a name such as `deployments`, `deployment`, `deploy` or `Deployment`,
  /// optionally followed by a group or a version and a group: `deploy.apps`, `deployments.v1.apps`.
  /// Matching ignores case, and the group may be a prefix (RESTMapper, shortcut expansion).
  public func resource(named text: String) -> Resource? {
    let parts = text.lowercased().split(byte: ".", omittingEmptySubsequences: false)
    guard let name = parts.first, !name.isEmpty else { return nil }
    let named = resources.filter { $0.isNamed(String(name)) }
    guard parts.count > 1 else { return named.first { $0.isStored } ?? named.first }
    let group = parts.dropFirst().joined(separator: ".")
    if let exact = named.first(where: { $0.kind.group == group }) { return exact }
    let version = String(parts[1])
    let versioned = named.first {
      $0.kind.version == version && $0.kind.group == parts.dropFirst(2).joined(separator: ".")
    }
    if let versioned { return versioned }
    return group.isEmpty ? nil : named.first { $0.kind.group.hasPrefix(group) }
  }

  /// Returns the resource for a manifest's fields, such as `apps/v1` and `Deployment`.
  public func resource(apiVersion: String, kind: String) -> Resource? {
    resources.first { $0.kind.name == kind && $0.kind.apiVersion == apiVersion }
  }
}

extension Resource {
  /// Returns whether a lowercase name is the resource's plural, singular, short name or kind.
  fileprivate func isNamed(_ name: String) -> Bool {
    kind.plural == name || singular == name || shortNames.contains(name)
      || kind.name.lowercased() == name
  }

  /// The storage version of the resource's kind, or nil if Keelson does not store it.
  public var storedKind: Kind? {
    if isStored { return kind }
    guard let stored = Kind.storedKind(plural: kind.plural), stored == kind else { return nil }
    return stored
  }
}

// MARK: - Parsing

extension ResourceTable {
  fileprivate init(reading text: ArraySlice<UInt8>) {
    var resources: [Resource] = []
    var resourceLine: [ArraySlice<UInt8>] = []
    var subresources: [Resource.Subresource] = []
    for columns in SchemaReader.wordsByLine(text) {
      if columns[0].isEmpty {
        let name = SchemaReader.string(columns[1])
        let kind = SchemaReader.string(columns[2])
        let verbs = SchemaReader.splitAtCommas(SchemaReader.string(columns[3]))
        subresources.append(Resource.Subresource(name: name, kind: kind, verbs: verbs))
      } else {
        if !resourceLine.isEmpty { resources.append(Resource(resourceLine, subresources)) }
        resourceLine = columns
        subresources = []
      }
    }
    resources.append(Resource(resourceLine, subresources))
    self.init(resources)
  }

  /// Creates a table. If several resources have the same name, the first one takes precedence.
  public init(_ resources: [Resource]) {
    self.resources = resources
    byPlural = Dictionary(grouping: resources) { $0.kind.plural }
  }

  /// Returns the resource that is served under `/apis/<group>/<version>/<plural>`.
  public func resource(group: String, version: String, plural: String) -> Resource? {
    byPlural[plural]?.first { $0.kind.group == group && $0.kind.version == version }
  }
}
