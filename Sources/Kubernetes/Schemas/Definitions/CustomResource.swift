public import JSON
public import Objects

/// The kinds and resources that one CustomResourceDefinition defines.
public final class CustomResource: Sendable {
  public let definition: ParsedResourceDefinition
  /// The kind of each version, served or not. Empty until the definition is established.
  public let kinds: [Kind]
  /// The served versions in discovery order, the preferred one first.
  public let served: [Resource]
  /// The version in which new objects are stored, or nil until the definition is established.
  public let storageKind: Kind?
  /// A cache for values that other modules derive from this revision of the definition.
  public let derivedValues = DerivedValueCache()

  init(_ object: StoredObject) {
    let definition = ParsedResourceDefinition(object)
    self.definition = definition
    let versions = definition.isEstablished ? definition.versions : []
    kinds = versions.map { version in
      Kind(
        customGroup: definition.group, version: version.name, name: definition.accepted.kind,
        plural: definition.plural, isNamespaced: definition.isNamespaced,
        definition: CustomKindVersion(version, of: definition))
    }
    storageKind = kinds.first { $0.version == definition.storage?.name }
    let hash = storageKind.map(StorageVersionHash.hash) ?? ""
    served = zip(kinds, versions).filter(\.1.isServed).map { kind, version in
      Resource(
        custom: kind, definition.accepted.aliases, storageVersionHash: hash,
        subresources: Self.subresources(of: version, kind))
    }
  }

  private static func subresources(
    of version: CRDVersion, _ kind: Kind
  ) -> [Resource.Subresource] {
    let verbs = ["get", "patch", "update"]
    var subresources: [Resource.Subresource] = []
    if version.hasStatus {
      subresources.append(
        .init(name: "status", kind: "\(kind.apiVersion)/\(kind.name)", verbs: verbs))
    }
    if version.scale != nil {
      subresources.append(.init(name: "scale", kind: "autoscaling/v1/Scale", verbs: verbs))
    }
    return subresources
  }

  /// Returns the kind for an object's version. If the definition no longer has that version,
  /// returns the storage version, so that the object can still be read and deleted.
  public func kind(of object: JSONObject) -> Kind? {
    let apiVersion = object["apiVersion"]?.string
    return kinds.first { $0.apiVersion == apiVersion } ?? storageKind
  }
}
