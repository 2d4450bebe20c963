import JSON
import KubeClientCore
import ReconcilerKit

extension AddOn {
  static let gateway = AddOn(
    name: "gateway", version: 1,
    summary: "Gateway API: Gateway, HTTPRoute, GRPCRoute and ReferenceGrant"
  ) { _ in
    let gatewayClass = APIObjectReference(GatewayAPI.group + "/v1", "GatewayClass", name: "keelson")
    // A Gateway opens ports on the nodes, so the role `edit` does not include it.
    let roles = RBACManifests.userRoles(
      of: "gateway", ["httproutes", "grpcroutes", "referencegrants"], readOnly: ["gateways"],
      group: GatewayAPI.group)
    return AddOnBundle(
      objects: GatewayKinds.definitions + [
        gatewayClass.makeObject(["spec": ["controllerName": .string(GatewayAPI.controller)]])
      ] + roles,
      hints: ["Install haproxy on the nodes, and create a Gateway:  keelson help gateway-api"])
  }
}
