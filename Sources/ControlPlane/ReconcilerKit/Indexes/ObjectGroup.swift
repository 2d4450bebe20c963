import Base
public import JSON
public import Objects

/// A set of objects that `ClusterView` indexes by a field of their content.
public enum ObjectGroup: Hashable, Sendable {
  /// The pods that name the claim.
  case users(ofClaim: ObjectKey)
  /// The volumes whose `claimRef` has the claim's name, with whatever uid.
  case volumes(naming: ObjectKey)
  /// The volumes without a `claimRef`.
  case freeVolumes
  /// The claims with this `volumeName`.
  case claims(naming: String)
  /// The Services that name this cluster IP in its canonical form.
  case servicesWithAddress(String)
  /// The Services that name this node port.
  case servicesWithNodePort(Int64)
  /// The Services that name a cluster IP in any other form, such as `010.96.0.7`.
  case servicesWithOtherAddresses
  /// The Deployments of a namespace that react when their ConfigMaps or Secrets change.
  case deploymentsFollowingSources(namespace: String)

  /// The claims without a `volumeName`.
  public static let unboundClaims = ObjectGroup.claims(naming: "")

  /// Returns the groups that an object belongs to.
  static func all(of object: StoredObject, at key: ObjectKey) -> [ObjectGroup] {
    switch key.kind {
    case .pod: return object.claimKeys.map(ObjectGroup.users)
    case .persistentVolumeClaim:
      return [.claims(naming: object.json["spec"]?["volumeName"]?.string ?? "")]
    case .persistentVolume:
      guard let claim = object.json["spec"]?["claimRef"]?.object else { return [.freeVolumes] }
      return ObjectKey(claim: claim).map { [.volumes(naming: $0)] } ?? []
    case .service: return groups(ofService: object.json["spec"] ?? .null)
    case .deployment:
      let follows = [RolloutAnnotation.rolloutOnChange, .restartOnChange].contains {
        object.meta[$0] == "true"
      }
      return follows ? [.deploymentsFollowingSources(namespace: key.namespace)] : []
    default: return []
    }
  }

  var isOfServices: Bool {
    switch self {
    case .servicesWithAddress, .servicesWithNodePort, .servicesWithOtherAddresses: true
    case .users, .volumes, .freeVolumes, .claims, .deploymentsFollowingSources: false
    }
  }

  private static func groups(ofService spec: JSONValue) -> [ObjectGroup] {
    let addresses = ([spec["clusterIP"] ?? .null] + (spec["clusterIPs"]?.array ?? []))
      .compactMap(\.string).filter { $0 != "" && $0 != "None" }
    let ports = (spec["ports"]?.array ?? []).map { $0["nodePort"] } + [spec["healthCheckNodePort"]]
    let byAddress = addresses.map { text -> ObjectGroup in
      let isCanonical = IPAddress(text)?.description == text && !text.hasPrefix(bytes: "::ffff:")
      return isCanonical ? .servicesWithAddress(text) : .servicesWithOtherAddresses
    }
    return byAddress + ports.compactMap { $0?.int64.map(ObjectGroup.servicesWithNodePort) }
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
