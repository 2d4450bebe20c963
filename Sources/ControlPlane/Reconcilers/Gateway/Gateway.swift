import Base
import JSON
import NetworkModel
import Objects
import ReconcilerKit

/// A Gateway whose class belongs to Keelson.
struct Gateway {
  let object: StoredObject
  let gatewayClass: StoredObject
  private(set) var listeners: [GatewayListener]
  /// The reason why the whole Gateway is not accepted.
  private(set) var problem: GatewayProblem?

  static func parametersProblem(withParametersOf spec: JSONValue?) -> GatewayProblem? {
    spec?["parametersRef"].map { _ in
      GatewayProblem("InvalidParameters", "parametersRef is not supported")
    }
  }

  init?(_ key: ObjectKey, reservations: HostnameReservations, in view: ClusterView) {
    guard let object = view[key], let spec = object.json["spec"],
      let gatewayClass = GatewayAPI.keelsonGatewayClass(of: object, in: view)
    else { return nil }
    (self.object, self.gatewayClass) = (object, gatewayClass)
    listeners = (spec["listeners"]?.array ?? []).prefix(64).map {
      GatewayListener($0, namespace: key.namespace, reservations: reservations, in: view)
    }
    problem =
      Self.parametersProblem(withParametersOf: gatewayClass.json["spec"])
      ?? Self.parametersProblem(withParametersOf: spec["infrastructure"])
    if spec["addresses"]?[0] != nil {
      problem = GatewayProblem(
        "UnsupportedAddress", "remove spec.addresses; a Gateway uses the nodes' addresses")
    } else if spec["tls"]?.object?.isEmpty == false {
      problem = GatewayProblem("Invalid", "client certificates (spec.tls) are not supported")
    }
    let all = listeners
    for index in all.indices {
      for other in all.indices where other != index {
        listeners[index].recordConflict(with: all[other])
      }
      listeners[index].rejection = all[index].rejection ?? problem
    }
  }

  /// Returns the listeners that a route attaches to through one of its `parentRefs`.
  func attachedListeners(for route: StoredObject, parent: JSONValue, in view: ClusterView)
    throws(GatewayProblem) -> [GatewayListener]
  {
    let named = listeners.filter {
      parent["sectionName"]?.string ?? $0.name == $0.name
        && parent["port"]?.int64 ?? $0.port == $0.port
    }
    guard !named.isEmpty else {
      throw GatewayProblem("NoMatchingParent", "no listener has this sectionName and port")
    }
    let allowing = named.filter { $0.allowsRoute(route, in: view) }
    guard !allowing.isEmpty else {
      throw GatewayProblem(
        "NotAllowedByListeners", "the listeners' allowedRoutes exclude this namespace or kind")
    }
    let matching = allowing.filter { !$0.matchingHostnames(of: route).isEmpty }
    guard !matching.isEmpty else {
      throw GatewayProblem(
        "NoMatchingListenerHostname", "no listener matches the hostnames of the route")
    }
    return matching
  }
}
