public import JSON
public import Objects

/// The kinds of Gateway API, and the references between their objects.
public enum GatewayAPI {
  public static let group = "gateway.networking.k8s.io"
  public static let controller = "keelson.dev/gateway"

  public static let gatewayClass = Kind(
    customGroup: group, name: "GatewayClass", plural: "gatewayclasses", isNamespaced: false)
  public static let gateway = makeKind("Gateway")
  public static let httpRoute = makeKind("HTTPRoute")
  public static let grpcRoute = makeKind("GRPCRoute")
  public static let referenceGrant = makeKind("ReferenceGrant")
  public static let backendTLSPolicy = Kind(
    customGroup: group, name: "BackendTLSPolicy", plural: "backendtlspolicies", isNamespaced: true)
  public static let routes = [httpRoute, grpcRoute]

  private static func makeKind(_ name: String) -> Kind {
    Kind(customGroup: group, name: name, plural: name.lowercased() + "s", isNamespaced: true)
  }

  public static func isKeelsonClass(_ gatewayClass: StoredObject) -> Bool {
    gatewayClass.json["spec"]?["controllerName"]?.string == controller
  }

  /// Returns the class of a Gateway if Keelson implements it.
  public static func keelsonGatewayClass(of gateway: StoredObject, in view: ClusterView)
    -> StoredObject?
  {
    view.objects(gatewayClass).first {
      $0.meta.name == gateway.json["spec"]?["gatewayClassName"]?.string && isKeelsonClass($0)
    }
  }

  /// Returns the key that a reference points to, or nil if its kind is not `kind`.
  public static func referencedKey(_ reference: JSONValue, of kind: Kind, from namespace: String)
    -> ObjectKey?
  {
    guard reference["group"]?.string ?? kind.group == kind.group,
      reference["kind"]?.string ?? kind.name == kind.name
    else { return nil }
    return PodConfigSources.key(
      kind, reference["name"]?.string ?? "", in: reference["namespace"]?.string ?? namespace)
  }

  /// Returns the Gateways, Services and Secrets that a Gateway or a route refers to.
  public static func referencedKeys(of object: StoredObject) -> [ObjectKey] {
    func keysOfKind(_ list: JSONValue?, _ kind: Kind) -> [ObjectKey] {
      (list?.array ?? []).compactMap { referencedKey($0, of: kind, from: object.meta.namespace) }
    }
    let spec = object.json["spec"]
    let services = (spec?["rules"]?.array ?? []).flatMap { keysOfKind($0["backendRefs"], .service) }
    let secrets = (spec?["listeners"]?.array ?? []).flatMap {
      keysOfKind($0["tls"]?["certificateRefs"], .secret)
    }
    return keysOfKind(spec?["parentRefs"], gateway) + services + secrets
  }

  /// Returns whether the target is in `namespace`, or a ReferenceGrant allows the reference.
  public static func isReferencePermitted(
    _ target: ObjectKey, from kind: Kind, in namespace: String, _ view: ClusterView
  ) -> Bool {
    func matchesKind(_ entry: JSONValue, _ kind: Kind) -> Bool {
      entry["group"]?.string == kind.group && entry["kind"]?.string == kind.name
    }
    return target.namespace == namespace
      || view.objects(referenceGrant, in: target.namespace).contains { grant in
        let sources = grant.json["spec"]?["from"]?.array ?? []
        let targets = grant.json["spec"]?["to"]?.array ?? []
        return sources.contains { matchesKind($0, kind) && $0["namespace"]?.string == namespace }
          && targets.contains {
            matchesKind($0, target.kind) && $0["name"]?.string ?? target.name == target.name
          }
      }
  }
}
