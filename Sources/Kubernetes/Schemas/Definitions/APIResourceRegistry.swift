import Base
import JSON
public import Objects

/// The API resources at one store revision: the built-in ones, and those of the
/// CustomResourceDefinitions that exist at that revision.
///
/// A definition is parsed on first use, so that a large number of them does not slow startup.
public struct APIResourceRegistry: Sendable {
  /// The custom resources by definition name, which is `<plural>.<group>`.
  private var resources: [String: LazilyComputed<CustomResource>] = [:]
  /// The names of each group's definitions.
  private var names: [String: Set<String>] = [:]
  private var derivedValues = DerivedValueCache()

  public init() {}

  // MARK: - Definitions

  /// Adds or updates a definition, or removes it if `object` is nil. A definition whose group has
  /// no dot is ignored: the store may hold one, but no key can refer to their objects.
  public mutating func updateDefinition(_ name: String, _ object: StoredObject?) {
    guard let group = Self.group(ofDefinition: name) else { return }
    derivedValues = DerivedValueCache()
    guard let object else {
      resources[name] = nil
      names[group]?.remove(name)
      if names[group]?.isEmpty == true { names[group] = nil }
      return
    }
    resources[name] = LazilyComputed { CustomResource(object) }
    names[group, default: []].insert(name)
  }

  /// Returns the group in a definition's name, or nil if it is not a valid custom group.
  public static func group(ofDefinition name: String) -> String? {
    let group = name.drop { $0 != "." }.dropFirst()
    return group.contains(".") ? String(group) : nil
  }

  /// The sorted names of the groups that have definitions, served or not.
  public var customGroups: [String] { names.keys.sorted() }

  public func hasDefinitions(in group: String) -> Bool { names[group] != nil }

  public subscript(definition name: String) -> CustomResource? { resources[name]?.value }

  /// Returns the definition of a custom kind, whichever version of it is given.
  public subscript(kind: Kind) -> CustomResource? {
    kind.isCustom ? self[definition: "\(kind.plural).\(kind.group)"] : nil
  }

  /// Returns a group's definitions, served or not, sorted by name.
  public func definitions(in group: String) -> [CustomResource] {
    (names[group] ?? []).sorted().compactMap { self[definition: $0] }
  }

  // MARK: - Resources and kinds

  /// Returns the resource that is served under `/apis/<group>/<version>/<plural>`.
  public func resource(group: String, version: String, plural: String) -> Resource? {
    if let builtIn = ResourceTable.kubernetes.resource(
      group: group, version: version, plural: plural)
    {
      return builtIn
    }
    return self[definition: "\(plural).\(group)"]?.served.first {
      $0.kind.version == version && $0.kind.group == group
    }
  }

  /// All served resources, built-in ones first.
  public var table: ResourceTable {
    cachedDerivedValue { types in
      let custom = types.customGroups.flatMap { types.definitions(in: $0).flatMap(\.served) }
      return ResourceTable(ResourceTable.kubernetes.resources + custom)
    }
  }

  /// The storage version of the kind of each established definition.
  public var customKinds: [Kind] {
    cachedDerivedValue { types in
      types.customGroups.flatMap { types.definitions(in: $0).compactMap(\.storageKind) }
    }
  }

  /// Returns the stored kind that an owner reference or a scale target specifies. For a custom
  /// kind, any version of the group matches, because references outlive versions.
  public func storedKind(apiVersion: String, name: String) -> Kind? {
    if let kind = Kind.storedKind(apiVersion: apiVersion, name: name) { return kind }
    let group = String(apiVersion.prefix { $0 != "/" })
    return definitions(in: group).lazy.compactMap(\.storageKind).first { $0.name == name }
  }

  /// Returns a value that is derived from this registry, such as the discovery documents. One value
  /// is cached for each Swift type, and recomputed after a definition changes. The value must not
  /// retain the registry, which would create a reference cycle.
  public func cachedDerivedValue<Value: Sendable>(_ make: (APIResourceRegistry) -> Value) -> Value {
    derivedValues.value { make(self) }
  }
}

extension APIResourceRegistry {
  /// Returns a cached custom object with the `Kind` of the version in which it is stored. Any other
  /// object, and one whose definition was deleted, is returned unchanged.
  public func withVersionedKind(_ object: StoredObject) -> StoredObject {
    guard let kind = object.objectKey?.kind, kind.isCustom, kind.custom == nil,
      let versionKind = self[kind]?.kind(of: object.json),
      versionKind.isNamespaced == kind.isNamespaced
    else { return object }
    var json = object.json
    json["apiVersion"] = .string(versionKind.apiVersion)
    return object.withKindAndContent(as: versionKind, json)
  }
}
