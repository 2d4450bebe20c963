public import Base
import JSON

/// One component's part of the host filter for one IP family. The filter is the union of all parts.
public struct HostFilterRequest: Equatable, Sendable {
  /// The pod ranges. They are both protected destinations and allowed sources.
  public var podRanges: [IPRange] = []
  public var serviceRanges: [IPRange] = []
  /// The ranges of the bridge between this host's nodes.
  public var bridgeRanges: [IPRange] = []
  /// The other sources that may connect to the protected destinations.
  public var trustedRanges: [IPRange] = []
  /// The addresses of all nodes. Only the proxy knows them.
  public var nodes: [IPAddress]?
  /// The networks that are assumed to contain the nodes while no request has `nodes`.
  public var nodeRanges: [IPRange] = []
  /// The addresses outside `podRanges` that CNI plugins have assigned to this host's pods.
  public var pluginPods: [IPAddress] = []
  /// Whether a pod's packets may arrive on an interface other than that of the route to the pod.
  public var hasAsymmetricRoutes = false
  public var overlay = OverlayMode.hostRoutes

  public init() {}

  /// Creates the request of a proxy.
  public init(_ network: NodeNetworkSettings, nodes: [IPAddress], trusting ranges: [IPRange]) {
    (podRanges, serviceRanges) = ([network.clusterRange], network.serviceRanges)
    self.nodes = nodes.filter { $0.family == network.family }.sorted()
    trustedRanges = ranges.filter { $0.family == network.family }
  }

  public var encoded: Bytes {
    func list(_ values: [some CustomStringConvertible]) -> JSONValue {
      .array(values.map { .string($0.description) })
    }
    let json: JSONValue = [
      "podRanges": list(podRanges), "serviceRanges": list(serviceRanges),
      "bridgeRanges": list(bridgeRanges), "trustedRanges": list(trustedRanges),
      "nodes": nodes.map { list($0) } ?? .null, "nodeRanges": list(nodeRanges),
      "pluginPods": list(pluginPods), "hasAsymmetricRoutes": .bool(hasAsymmetricRoutes),
      "overlay": .string(overlay.rawValue),
    ]
    return Bytes(json.text() + "\n")
  }

  /// Skips whatever is invalid or of another family, so that one file cannot disable the filter.
  public init(decoding bytes: Bytes, family: IPFamily) {
    guard let json = try? JSONValue(parsing: bytes) else { return }
    func texts(_ key: String) -> [String] { (json[key]?.array ?? []).compactMap(\.string) }
    func ranges(_ key: String) -> [IPRange] {
      texts(key).compactMap { IPRange($0) }.filter { $0.family == family }
    }
    func addresses(_ key: String) -> [IPAddress] {
      texts(key).compactMap { IPAddress($0) }.filter { $0.family == family }
    }
    (podRanges, serviceRanges) = (ranges("podRanges"), ranges("serviceRanges"))
    (bridgeRanges, trustedRanges) = (ranges("bridgeRanges"), ranges("trustedRanges"))
    nodes = json["nodes"]?.array == nil ? nil : addresses("nodes")
    (nodeRanges, pluginPods) = (ranges("nodeRanges"), addresses("pluginPods"))
    hasAsymmetricRoutes = json["hasAsymmetricRoutes"]?.bool == true
    overlay = json["overlay"]?.string.flatMap(OverlayMode.init(rawValue:)) ?? .hostRoutes
  }
}
