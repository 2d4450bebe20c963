import Base
import JSON
import NetworkModel
import ObjectRules
import Objects
import ReconcilerKit

/// Resolves references to Service ports. Many rules can refer to the same large Service, so each is
/// parsed once.
struct BackendResolver {
  private let view: ClusterView
  private var services: [ObjectKey: BackendService] = [:]

  init(_ view: ClusterView) { self.view = view }

  /// Without a scheme, the port's `appProtocol` selects one.
  mutating func resolveBackend(
    _ key: ObjectKey, port requestedPort: IntOrString, scheme: IngressRoute.Scheme? = nil
  ) throws(IngressProblem) -> IngressRoute.Backend {
    func makeBackendFault(_ text: String) -> IngressProblem {
      IngressProblem(.badBackend, "service/\(key.name) \(text)")
    }
    guard let object = view[key] else {
      throw makeBackendFault("does not exist in the namespace \(key.namespace)")
    }
    let service = services[key] ?? BackendService(object.json)
    services[key] = service
    if let rejectionReason = service.rejectionReason {
      throw makeBackendFault("is not served: \(rejectionReason)")
    }
    guard !service.isExternalName else {
      throw makeBackendFault(
        "has the unsupported type ExternalName; use a Service with an EndpointSlice")
    }
    guard let port = service.ports[requestedPort] else {
      throw makeBackendFault("has no TCP port \(requestedPort); it has \(service.portList)")
    }
    let declared = port.appProtocol?.lowercased() ?? ""
    if ["https", "kubernetes.io/wss"].contains(declared), scheme != .https, scheme != .h2 {
      throw makeBackendFault(
        "uses TLS on that port; use another port, or an Ingress with the annotation "
          + "nginx.ingress.kubernetes.io/backend-protocol: HTTPS")
    }
    return IngressRoute.Backend(
      service: ServiceName(namespace: key.namespace, name: key.name), port: port.name,
      scheme: scheme ?? (["kubernetes.io/h2c", "grpc"].contains(declared) ? .h2c : .http))
  }
}

/// The parts of a Service that the backends of an Ingress need.
private struct BackendService {
  let rejectionReason: String?
  let isExternalName: Bool
  /// The TCP ports, by number and by name.
  private(set) var ports: [IntOrString: CoreV1.ServicePort] = [:]
  /// An abbreviated list of the port numbers, for messages.
  let portList: String

  init(_ service: JSONObject) {
    rejectionReason = IngressAnnotations(of: service, isService: true).rejectionReason
    let spec = CoreV1.Service(service).spec
    isExternalName = spec.type == "ExternalName"
    let all = spec.ports.filter { $0.protocol == "TCP" || $0.protocol.isEmpty }
    for port in all.reversed() {
      ports[.int(Int32(port.port))] = port
      if !port.name.isEmpty { ports[.string(port.name)] = port }
    }
    portList = all.isEmpty ? "none" : formatList(all.map { String($0.port) }).truncated()
  }
}
