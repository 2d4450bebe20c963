import Base
import HTTP
import JSON
import Objects
import ReconcilerKit

/// The `Available` condition of an extension API's APIService. The reasons and messages match
/// kube-apiserver's.
struct APIServiceAvailability: Error, Equatable, Sendable {
  let isAvailable: Bool
  let reason: String
  let message: String

  static let passed = APIServiceAvailability(
    isAvailable: true, reason: "Passed", message: "all checks passed")
  static let local = APIServiceAvailability(
    isAvailable: true, reason: "Local", message: "Local APIServices are always available")

  static func unavailable(_ reason: String, _ message: String) -> APIServiceAvailability {
    APIServiceAvailability(isAvailable: false, reason: reason, message: message)
  }
}

extension APIServiceAvailability {
  /// Creates the condition that explains why a Service has no endpoint.
  init(unreachable reference: ServiceReference, in view: ClusterView) {
    let (namespace, name) = (reference.namespace, reference.name)
    let serviceName = "service/\(name) in \(GoStringFormatting.quoted(namespace))"
    guard let service = view[ObjectKey(.service, namespace: namespace, name: name)] else {
      self = .unavailable("ServiceNotFound", "\(serviceName) is not present")
      return
    }
    let ports = CoreV1.Service(service).spec.ports
    guard let port = ports.first(where: { $0.port == reference.port }) else {
      self = .unavailable(
        "ServicePortError", "\(serviceName) is not listening on port \(reference.port)")
      return
    }
    let portName = GoStringFormatting.quoted(port.name)
    self =
      view[ObjectKey(.endpoints, namespace: namespace, name: name)] == nil
      ? .unavailable("EndpointsNotFound", "cannot find endpoints for \(serviceName)")
      : .unavailable(
        "MissingEndpoints",
        "endpoints for \(serviceName) have no addresses with port name \(portName)")
  }

  /// Returns the request that writes this condition, or nil if the APIService already has it. If
  /// several API servers get the same result, the first one writes it and the others get a
  /// conflict.
  func request(toUpdate object: StoredObject, at now: WallTime) -> APIRequest? {
    let conditions = APIRegistrationV1.APIService(object).status.conditions
    let old = conditions["Available"]?.value
    let status: JSONValue = isAvailable ? "True" : "False"
    let since = old?["status"] == status ? old?["lastTransitionTime"] : nil
    let new: JSONValue = [
      "type": "Available", "status": status, "lastTransitionTime": since ?? .string(now.rfc3339),
      "reason": .string(reason), "message": .string(message),
    ]
    guard ["status", "reason", "message"].contains(where: { old?[$0] != new[$0] }) else {
      return nil
    }
    let patch: JSONValue = [
      "metadata": ["resourceVersion": .string(String(object.modRevision))],
      "status": [
        "conditions": .array([new] + conditions.filter { $0.type != "Available" }.map(\.value))
      ],
    ]
    var request = APIRequest(
      method: "PATCH",
      target: "/apis/apiregistration.k8s.io/v1/apiservices/"
        + PercentEncoding.encoded(object.meta.name) + "/status",
      fields: ["content-type": "application/merge-patch+json", "user-agent": "kube-apiserver"],
      body: Bytes(patch.text()))
    request.certificate = ClientCertificate(
      commonName: "system:apiserver", organizations: ["system:masters"])
    request.address = "::1"
    return request
  }
}
