public import JSON
public import Objects

/// The kinds and resources that one CustomResourceDefinition brings.
public final class CustomResource: Sendable {
  public let definition: CustomDefinition
  /// There is one for each version, served or not. It is empty until the definition is established.
  public let kinds: [Kind]
  /// The versions that are served are in the order of discovery, the preferred one first.
  public let served: [Resource]
  /// New objects are stored in this version. It is nil until the definition is established.
  public let storageKind: Kind?
  /// Other targets keep here what they make of this state of the definition.
  public let derivedValues = DerivedValueCache()

  init(_ object: StoredObject) {
    let definition = CustomDefinition(object)
    self.definition = definition
    let versions = definition.isEstablished ? definition.versions : []
    kinds = versions.map { version in
      Kind(
        customGroup: definition.group, version: version.name, name: definition.accepted.kind,
        plural: definition.plural, isNamespaced: definition.isNamespaced,
        definition: CustomVersion(version, of: definition))
    }
    storageKind = kinds.first { $0.version == definition.storage?.name }
    let hash = storageKind.map(StorageVersionHash.text) ?? ""
    served = zip(kinds, versions).filter(\.1.isServed).map { kind, version in
      Resource(
        custom: kind, definition.accepted.aliases, storageVersionHash: hash,
        subresources: Self.subresources(of: version, kind))
    }
  }

  private static func subresources(
    of version: DefinedVersion, _ kind: Kind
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

  /// Returns the version that an object is written in. For one that the definition has dropped, it
  /// returns the version that is stored now, so that the object can still be read and deleted.
  public func kind(of object: JSONObject) -> Kind? {
    let apiVersion = object["apiVersion"]?.string
    return kinds.first { $0.apiVersion == apiVersion } ?? storageKind
  }
}
