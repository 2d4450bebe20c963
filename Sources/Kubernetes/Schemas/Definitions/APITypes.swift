import Base
import JSON
public import Objects

/// The types that an API has at one revision: those that are built in, and those of the
/// CustomResourceDefinitions in a view.
///
/// A definition is read when it is first asked for, so that many of them slow no start down.
public struct APITypes: Sendable {
  /// They are keyed by the definitions' names, which are `<plural>.<group>`.
  private var resources: [String: Deferred<CustomResource>] = [:]
  /// It holds the names of each group's definitions.
  private var names: [String: Set<String>] = [:]
  private var derivedValues = DerivedValueCache()

  /// Makes the types of an API without definitions.
  public init() {}

  // MARK: - Definitions

  /// Takes a definition that came, changed or, where `object` is nil, went. One whose group has no
  /// dot is left out: an older release stored such definitions, and no key can name their objects.
  public mutating func update(_ name: String, _ object: StoredObject?) {
    guard let group = Self.group(ofDefinition: name) else { return }
    derivedValues = DerivedValueCache()
    guard let object else {
      resources[name] = nil
      names[group]?.remove(name)
      if names[group]?.isEmpty == true { names[group] = nil }
      return
    }
    resources[name] = Deferred { CustomResource(object) }
    names[group, default: []].insert(name)
  }

  /// Returns the group in a definition's name; nil where that can be no custom group.
  public static func group(ofDefinition name: String) -> String? {
    let group = name.drop { $0 != "." }.dropFirst()
    return group.contains(".") ? String(group) : nil
  }

  /// The groups that have definitions, served or not, are in the order of their names.
  public var customGroups: [String] { names.keys.sorted() }

  public func hasDefinitions(in group: String) -> Bool { names[group] != nil }

  public subscript(definition name: String) -> CustomResource? { resources[name]?.value }

  /// Returns the definition of a custom kind, whichever version of it is given.
  public subscript(kind: Kind) -> CustomResource? {
    kind.isCustom ? self[definition: "\(kind.plural).\(kind.group)"] : nil
  }

  /// Returns a group's definitions, served or not, in the order of their names.
  public func definitions(in group: String) -> [CustomResource] {
    (names[group] ?? []).sorted().compactMap { self[definition: $0] }
  }

  // MARK: - Resources and kinds

  /// Returns what is served under `/apis/<group>/<version>/<plural>`.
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

  /// The table has every resource that is served. Those that are built in come first.
  public var table: ResourceTable {
    derived { types in
      let custom = types.customGroups.flatMap { types.definitions(in: $0).flatMap(\.served) }
      return ResourceTable(ResourceTable.kubernetes.resources + custom)
    }
  }

  /// Each established definition has one kind here, in the version that it stores.
  public var customKinds: [Kind] {
    derived { types in
      types.customGroups.flatMap { types.definitions(in: $0).compactMap(\.storageKind) }
    }
  }

  /// Returns the kept kind that an owner reference or a scale target names. For a custom kind any
  /// version of the group counts, since references outlive versions.
  public func storedKind(apiVersion: String, name: String) -> Kind? {
    if let kind = Kind.stored(apiVersion: apiVersion, name: name) { return kind }
    let group = String(apiVersion.prefix { $0 != "/" })
    return definitions(in: group).lazy.compactMap(\.storageKind).first { $0.name == name }
  }

  /// Returns the one value of its type that is made of these types, such as the documents of
  /// discovery. It is made at the first call after a definition has changed. It must not hold the
  /// types themselves, or neither would ever be freed.
  public func derived<Value: Sendable>(_ make: (APITypes) -> Value) -> Value {
    derivedValues.value { make(self) }
  }
}

extension APITypes {
  /// Returns a custom object of a view with the kind of its own version. Any other object, and one
  /// whose definition is gone, is returned as it is.
  public func typed(_ object: StoredObject) -> StoredObject {
    guard let kind = object.objectKey?.kind, kind.isCustom, kind.custom == nil,
      let versionKind = self[kind]?.kind(of: object.json),
      versionKind.isNamespaced == kind.isNamespaced
    else { return object }
    var json = object.json
    json["apiVersion"] = .string(versionKind.apiVersion)
    return object.retyped(as: versionKind, json)
  }
}
