import Base
import Objects
import ReconcilerKit

/// A port of a Service that the API server calls: that of a webhook or of an aggregated API.
struct ServiceReference: Equatable, Sendable {
  let namespace: String
  let name: String
  let port: Int

  typealias Endpoint = (address: String, port: Int)

  /// A webhook's reference has the same fields as that of an APIService.
  init(_ service: APIRegistrationV1.ServiceReference) {
    (namespace, name, port) = (service.namespace, service.name, Int(service.port ?? 443))
  }

  /// The name that the server's certificate must contain, whichever address is used.
  var host: String { "\(name).\(namespace).svc" }

  /// Picks one of the Service's ready endpoints, or returns its external name.
  ///
  /// Any endpoint qualifies, whether it is a pod or a manually added address. The certificate
  /// authenticates the server, and only an administrator can set its CA.
  func endpoint(in view: ClusterView, random: inout PRNG) throws(WebhookCallError) -> Endpoint {
    guard !namespace.isEmpty, !name.isEmpty,
      let service = view[ObjectKey(.service, namespace: namespace, name: name)]
    else { throw WebhookCallError(text: "service \(GoStringFormatting.quoted(name)) not found") }
    let spec = CoreV1.Service(service).spec
    if spec.type == "ExternalName" { return (spec.externalName, port) }
    guard
      let portName = spec.ports.first(where: {
        $0.port == port && ["", "TCP"].contains($0.protocol)
      })?.name
    else {
      throw WebhookCallError(
        text: "no service port \(port) found for service \(GoStringFormatting.quoted(name))")
    }
    var found = endpointsFromEndpointsObject(at: portName, in: view)
    if found.isEmpty { found = endpointsFromSlices(at: portName, in: view) }
    guard !found.isEmpty else {
      throw WebhookCallError(
        text: "no endpoints available for service \(GoStringFormatting.quoted(name))")
    }
    return found[random.randomBelow(found.count)]
  }

  private func endpointsFromEndpointsObject(at portName: String, in view: ClusterView) -> [Endpoint]
  {
    let listed = view[ObjectKey(.endpoints, namespace: namespace, name: name)]
    return (listed.map(CoreV1.Endpoints.init)?.subsets ?? []).flatMap { subset in
      Self.addressPortPairs(
        subset.addresses.map(\.ip), subset.ports.first { $0.name == portName }?.port)
    }
  }

  /// A Service without a selector may have EndpointSlices and no Endpoints.
  private func endpointsFromSlices(at portName: String, in view: ClusterView) -> [Endpoint] {
    let slices = view.objects(.endpointSlice, in: namespace).map(DiscoveryV1.EndpointSlice.init)
    return slices.filter { $0.metadata.labels["kubernetes.io/service-name"] == name }.flatMap {
      slice in
      let addresses = slice.endpoints.filter { $0.conditions.ready != false }.compactMap(
        \.addresses.first)
      return Self.addressPortPairs(addresses, slice.ports.first { $0.name ?? "" == portName }?.port)
    }
  }

  private static func addressPortPairs(_ addresses: [String], _ port: Int64?) -> [Endpoint] {
    guard let port else { return [] }
    return addresses.map { ($0, Int(port)) }
  }
}
