public import Base
public import JSON
public import Objects

/// The value of `/network/balancers/<address>`. It assigns a pool address to one Service, or to
/// several that share it, and lists the nodes that announce it.
public struct LoadBalancerAddressRecord: Hashable, Sendable {
  /// The Service that owns the address.
  public private(set) var service: ServiceName
  /// The Services with which the owner shares the address.
  public private(set) var sharedWith: [ServiceName] = []
  /// The first node announces the address. The others are standbys that take over if its heartbeats
  /// stop.
  public private(set) var nodes: [String]
  /// Incremented whenever the first node changes, so that an outdated record can be detected.
  public private(set) var term: Int64
  /// The value of the owner's annotation `loadBalancerIPs` that must not move it to another
  /// address; empty for none. Stored format: nil if the annotation was never applied.
  public var ignoredRequest: String? = ""

  /// The maximum number of nodes in a record. With three, a node that receives no heartbeats can
  /// infer that it is the one that failed.
  public static let nodesMax = 3
  public static let prefix = Bytes("/network/balancers/")

  public init(service: ServiceName, nodes: [String] = [], term: Int64) {
    self.service = service
    self.nodes = nodes
    self.term = term
  }

  /// The Services that have the address, the owner first.
  public var services: [ServiceName] { [service] + sharedWith }

  /// Replaces the Services, of which there must be at least one. The announcing nodes stay.
  public mutating func assign(to services: [ServiceName]) {
    if services[0] != service { ignoredRequest = "" }
    (service, sharedWith) = (services[0], Array(services.dropFirst()))
  }

  public static func address(in key: Bytes) -> IPAddress? {
    key.hasPrefix(prefix) ? IPAddress(key.dropFirst(prefix.count).text) : nil
  }

  /// Selects the nodes from the candidates that can announce the address, given with their reports.
  ///
  /// Moving an address breaks open connections, so the first node changes only if it is no longer a
  /// candidate or another node has taken over. There is no automatic failback.
  public mutating func selectNodes(
    _ address: IPAddress, among candidates: [String: LoadBalancerNodeReport]
  ) {
    // Each address ranks the nodes differently, which spreads the addresses across them.
    let unlisted = candidates.keys.filter { !nodes.contains($0) }.map { node in
      var random = PRNG(seed: UInt64(CRC32C.checksum(Bytes("\(address) \(node)"))))
      return (rank: random.next(), node: node)
    }
    let ordered = nodes.filter { candidates[$0] != nil } + unlisted.sorted(by: <).map(\.node)
    let first =
      ordered.first { $0 != nodes.first && candidates[$0]?.held[address] == term } ?? ordered.first
    { $0 == nodes.first || candidates[$0]?.held[address] != nil } ?? ordered.first
    if first != nodes.first { term += 1 }
    nodes = first.map { [$0] + ordered.filter { $0 != first }.prefix(Self.nodesMax - 1) } ?? []
  }
}

extension LoadBalancerAddressRecord {
  public init?(_ json: JSONObject) {
    guard let namespace = json["namespace"]?.string, !namespace.isEmpty,
      let name = json["name"]?.string, let term = json["term"]?.int64, (0 ..< .max).contains(term)
    else { return nil }
    self.init(
      service: ServiceName(namespace: namespace, name: name),
      nodes: (json["nodes"]?.array ?? []).compactMap(\.string), term: term)
    ignoredRequest = json["ignoredRequest"]?.string
    sharedWith = (json["sharedWith"]?.array ?? []).compactMap { entry in
      guard let namespace = entry["namespace"]?.string, !namespace.isEmpty,
        let name = entry["name"]?.string
      else { return nil }
      return ServiceName(namespace: namespace, name: name)
    }
  }

  public init?(value: Bytes) {
    guard let json = try? JSONValue(parsing: value).object else { return nil }
    self.init(json)
  }

  public var json: JSONObject {
    var json = JSONObject()
    json["namespace"] = .string(service.namespace)
    json["name"] = .string(service.name)
    json["nodes"] = .strings(nodes)
    json["term"] = .number(term)
    if let ignoredRequest { json["ignoredRequest"] = .string(ignoredRequest) }
    if !sharedWith.isEmpty {
      json["sharedWith"] = .array(
        sharedWith.map { ["namespace": .string($0.namespace), "name": .string($0.name)] })
    }
    return json
  }
}
