public import JSON
public import Objects

/// The kinds of Gateway API, and the references between their objects.
public enum GatewayAPI {
  public static let group = "gateway.networking.k8s.io"
  public static let controller = "keelson.dev/gateway"

  public static let gatewayClass = Kind(
    customGroup: group, name: "GatewayClass", plural: "gatewayclasses", isNamespaced: false)
  public static let gateway = kind("Gateway")
  public static let httpRoute = kind("HTTPRoute")
  public static let grpcRoute = kind("GRPCRoute")
  public static let referenceGrant = kind("ReferenceGrant")
  public static let backendTLSPolicy = Kind(
    customGroup: group, name: "BackendTLSPolicy", plural: "backendtlspolicies", isNamespaced: true)
  public static let routes = [httpRoute, grpcRoute]

  private static func kind(_ name: String) -> Kind {
    Kind(customGroup: group, name: name, plural: name.lowercased() + "s", isNamespaced: true)
  }

  public static func isOwn(_ gatewayClass: StoredObject) -> Bool {
    gatewayClass.json["spec"]?["controllerName"]?.string == controller
  }

  /// Returns the class of a Gateway if Keelson implements it.
  public static func ownClass(of gateway: StoredObject, in view: ClusterView) -> StoredObject? {
    view.objects(gatewayClass).first {
      $0.meta.name == gateway.json["spec"]?["gatewayClassName"]?.string && isOwn($0)
    }
  }

  /// Returns the key that a reference points to, or nil if its kind is not `kind`.
  public static func key(_ reference: JSONValue, of kind: Kind, from namespace: String)
    -> ObjectKey?
  {
    guard reference["group"]?.string ?? kind.group == kind.group,
      reference["kind"]?.string ?? kind.name == kind.name
    else { return nil }
    return PodSources.key(
      kind, reference["name"]?.string ?? "", in: reference["namespace"]?.string ?? namespace)
  }

  /// Returns the Gateways, Services and Secrets that a Gateway or a route refers to.
  public static func references(of object: StoredObject) -> [ObjectKey] {
    func keys(_ list: JSONValue?, _ kind: Kind) -> [ObjectKey] {
      (list?.array ?? []).compactMap { key($0, of: kind, from: object.meta.namespace) }
    }
    let spec = object.json["spec"]
    let services = (spec?["rules"]?.array ?? []).flatMap { keys($0["backendRefs"], .service) }
    let secrets = (spec?["listeners"]?.array ?? []).flatMap {
      keys($0["tls"]?["certificateRefs"], .secret)
    }
    return keys(spec?["parentRefs"], gateway) + services + secrets
  }

  /// Returns whether the target is in `namespace`, or a ReferenceGrant allows the reference.
  public static func isPermitted(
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
