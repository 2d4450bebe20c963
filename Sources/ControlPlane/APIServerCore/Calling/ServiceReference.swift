import Base
import JSON
import Objects
import ReconcilerKit

/// A port of a Service that the API server calls: that of a webhook or of an aggregated API.
struct ServiceReference: Equatable, Sendable {
  let namespace: String
  let name: String
  let port: Int

  /// Reads `namespace`, `name` and `port`, which is 443 if it is absent.
  init(_ service: JSONObject) {
    namespace = service["namespace"]?.string ?? ""
    name = service["name"]?.string ?? ""
    port = Int(service["port"]?.int64 ?? 443)
  }

  /// The name that the server's certificate must contain, whichever address is used.
  var host: String { "\(name).\(namespace).svc" }

  /// Picks one of the Service's ready endpoints, or returns its external name.
  ///
  /// Any endpoint qualifies, whether it is a pod or a manually added address. The certificate
  /// authenticates the server, and only an administrator can set its CA.
  func endpoint(
    in view: ClusterView, random: inout PRNG
  ) throws(UnreachableWebhook) -> (address: String, port: Int) {
    guard !namespace.isEmpty, !name.isEmpty,
      let service = view[ObjectKey(.service, namespace: namespace, name: name)]
    else { throw UnreachableWebhook(text: "service \(GoText.quoted(name)) not found") }
    let spec = service.json["spec"]
    if spec?["type"] == "ExternalName" { return (spec?["externalName"]?.string ?? "", port) }
    guard
      let servicePort = spec?["ports"]?.array?.first(where: {
        $0["port"]?.int64 == Int64(port) && $0["protocol"]?.string ?? "TCP" == "TCP"
      })
    else {
      throw UnreachableWebhook(
        text: "no service port \(port) found for service \(GoText.quoted(name))")
    }
    let portName = servicePort["name"]?.string ?? ""
    var found = listedEndpoints(at: portName, in: view)
    if found.isEmpty { found = slicedEndpoints(at: portName, in: view) }
    guard !found.isEmpty else {
      throw UnreachableWebhook(text: "no endpoints available for service \(GoText.quoted(name))")
    }
    return found[random.below(found.count)]
  }

  private func listedEndpoints(
    at portName: String, in view: ClusterView
  ) -> [(address: String, port: Int)] {
    let listed = view[ObjectKey(.endpoints, namespace: namespace, name: name)]
    return (listed?.json["subsets"]?.array ?? []).flatMap { subset in
      let addresses = (subset["addresses"]?.array ?? []).compactMap { $0["ip"]?.string }
      return Self.pairs(addresses, subset["ports"], portName)
    }
  }

  /// A Service without a selector may have EndpointSlices and no Endpoints.
  private func slicedEndpoints(
    at portName: String, in view: ClusterView
  ) -> [(address: String, port: Int)] {
    let slices = view.objects(.endpointSlice, in: namespace).map(\.json).filter {
      $0["metadata"]?["labels"]?["kubernetes.io/service-name"]?.string == name
    }
    return slices.flatMap { slice in
      let ready = (slice["endpoints"]?.array ?? []).filter { $0["conditions"]?["ready"] != false }
      let addresses = ready.compactMap { $0["addresses"]?.array?.first?.string }
      return Self.pairs(addresses, slice["ports"], portName)
    }
  }

  private static func pairs(
    _ addresses: [String], _ ports: JSONValue?, _ portName: String
  ) -> [(address: String, port: Int)] {
    let port = ports?.array?.first { $0["name"]?.string ?? "" == portName }
    guard let number = port?["port"]?.int64 else { return [] }
    return addresses.map { ($0, Int(number)) }
  }
}
