public import JSON
public import Objects

/// A set of objects that `ClusterView` keeps at hand, so that no decision about one claim has to
/// look at all pods or all volumes.
public enum StorageGroup: Hashable, Sendable {
  /// The pods that name the claim.
  case users(ofClaim: ObjectKey)
  /// The volumes whose `claimRef` has the claim's name, with whatever uid.
  case volumes(naming: ObjectKey)
  /// The volumes without a `claimRef`.
  case freeVolumes
  /// The claims with this `volumeName`.
  case claims(naming: String)

  /// The claims without a `volumeName`.
  public static let unboundClaims = StorageGroup.claims(naming: "")

  /// Returns the groups that an object belongs to.
  static func all(of object: StoredObject, at key: ObjectKey) -> [StorageGroup] {
    switch key.kind {
    case .pod: return object.claimKeys.map(StorageGroup.users)
    case .persistentVolumeClaim:
      return [.claims(naming: object.json["spec"]?["volumeName"]?.string ?? "")]
    case .persistentVolume:
      guard let claim = object.json["spec"]?["claimRef"]?.object else { return [.freeVolumes] }
      return ObjectKey(claim: claim).map { [.volumes(naming: $0)] } ?? []
    default: return []
    }
  }
}

extension StoredObject {
  /// The claims that a pod names, in the order of their names.
  public var claimKeys: [ObjectKey] {
    (pod?.claims ?? []).compactMap {
      PodSources.key(.persistentVolumeClaim, $0, in: meta.namespace)
    }
  }
}

extension ObjectKey {
  /// Reads a reference to a claim. Returns nil where no claim can have that name.
  public init?(claim reference: JSONObject) {
    let (name, namespace) = (reference["name"]?.string, reference["namespace"]?.string)
    guard let key = PodSources.key(.persistentVolumeClaim, name ?? "", in: namespace ?? "") else {
      return nil
    }
    self = key
  }
}
