import Base
import Objects
import ReconcilerKit

/// The pod port that a `proxy` request is sent to. The request path names a pod or a Service as
/// `NAME`, `NAME:PORT` or `SCHEME:NAME:PORT` (registry/core ResourceLocation).
public struct ProxyDestination: Equatable, Sendable {
  /// The pod's IPv4 address.
  public let address: String
  public let port: Int
  public let usesTLS: Bool
  /// The bearer token of a `HostBackedService`. A pod never receives one.
  private(set) var token: String?

  /// The origins that the pod may use for itself in links. A default port may be omitted.
  var origins: [String] {
    let host = "\(usesTLS ? "https" : "http")://\(address)"
    return ["\(host):\(port)"] + (port == (usesTLS ? 443 : 80) ? [host] : [])
  }

  /// Ranges that no pod address is in: "this network", loopback, link-local, and multicast and
  /// above (RFC 6890). A forged pod status must not give access to the API server's host or a cloud
  /// metadata service.
  private static let forbiddenRanges = [
    "0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/3",
  ].compactMap(IPv4Range.init)

  init(
    _ requested: RequestInfo.ResourceRequest, in view: ClusterView, random: inout PRNG
  ) throws(APIStatus) {
    let kind: Kind = requested.plural == "pods" ? .pod : .service
    let invalid = APIStatus.badRequest(
      "invalid \(kind.name.lowercased()) request \(GoStringFormatting.quoted(requested.name))")
    var parts = requested.name.split(byte: ":", omittingEmptySubsequences: false).map(String.init)
    let scheme = parts.count == 3 ? parts.removeFirst() : ""
    guard parts.count <= 2, !parts[0].isEmpty, ["", "http", "https"].contains(scheme) else {
      throw invalid
    }
    let requestedPort = parts.count == 2 ? parts[1] : ""
    guard let object = view[ObjectKey(kind, namespace: requested.namespace, name: parts[0])] else {
      throw APIStatus(.notFound(kind, name: parts[0]))
    }
    usesTLS = scheme == "https"
    if kind == .pod {
      let pod = CoreV1.Pod(object)
      guard let address = Self.address(of: pod) else { throw .badRequest("address not allowed") }
      let firstPort = pod.spec.containers.flatMap(\.ports).first.map { Int($0.containerPort) }
      let defaultPort = firstPort ?? (usesTLS ? 443 : 80)
      guard let port = requestedPort.isEmpty ? defaultPort : Int(requestedPort),
        (1...65_535).contains(port)
      else {
        throw invalid
      }
      (self.address, self.port) = (address, port)
    } else {
      let name = try Self.portName(requestedPort, of: object)
      let onHost = HostBackedService.endpoint(of: object, at: name, in: view)
      let found = onHost.map { [$0] } ?? Self.endpoints(of: object, at: name, in: view)
      guard !found.isEmpty else {
        throw .serviceUnavailable(
          "no endpoints available for service \(GoStringFormatting.quoted(requested.name))")
      }
      (address, port) = found[random.randomBelow(found.count)]
      if onHost != nil { token = HostBackedService.bearerToken(of: object, in: view) }
    }
  }

  private static func address(of pod: CoreV1.Pod) -> String? {
    guard let address = IPv4Address(pod.status.podIP),
      !forbiddenRanges.contains(where: { $0.contains(address) })
    else { return nil }
    return address.description
  }

  /// Resolves a port name or number to the name of the Service's port.
  private static func portName(_ requestedPort: String, of service: StoredObject) throws(APIStatus)
    -> String
  {
    guard let number = Int64(requestedPort) else { return requestedPort }
    guard let port = CoreV1.Service(service).spec.ports.first(where: { $0.port == number }) else {
      throw .serviceUnavailable(
        "no service port \(number) found for service \"\(service.meta.name)\"")
    }
    return port.name
  }

  /// Returns the ready endpoints that are pods in the Service's namespace. Otherwise, anyone who
  /// can write Endpoints could reach everything that the API server can.
  private static func endpoints(
    of service: StoredObject, at portName: String, in view: ClusterView
  ) -> [(address: String, port: Int)] {
    let namespace = service.meta.namespace
    let listed = view[ObjectKey(.endpoints, namespace: namespace, name: service.meta.name)]
    var found: [(address: String, port: Int)] = []
    for subset in listed.map(CoreV1.Endpoints.init)?.subsets ?? [] {
      guard let port = subset.ports.first(where: { $0.name == portName }) else { continue }
      for endpoint in subset.addresses where !endpoint.ip.isEmpty {
        guard let name = endpoint.targetRef?.name, !name.isEmpty,
          let pod = view[ObjectKey(.pod, namespace: namespace, name: name)].map(CoreV1.Pod.init),
          let address = address(of: pod)
        else { continue }
        // The Endpoints of an IPv6 Service list the pod by its second address.
        let second = pod.status.podIPs.dropFirst().first?.ip
        guard endpoint.ip == address || endpoint.ip == second else { continue }
        found.append((address, Int(port.port)))
      }
    }
    return found
  }

}
