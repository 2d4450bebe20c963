public import Base
public import JSON
public import Objects

/// The value of `/network/balancers/<address>`. It gives an address of the pool to one Service, and
/// says which nodes announce it.
public struct BalancerRecord: Hashable, Sendable {
  public let service: ServiceName
  /// The first node announces the address. The others watch it, and step in if it falls silent.
  public private(set) var nodes: [String]
  /// It grows whenever another node becomes the first, so that an outdated record can be told.
  public private(set) var term: Int64

  /// With three, a node that hears nobody can tell that the fault is most likely its own.
  public static let nodesMax = 3
  public static let prefix = Bytes("/network/balancers/")

  public init(service: ServiceName, nodes: [String] = [], term: Int64) {
    self.service = service
    self.nodes = nodes
    self.term = term
  }

  /// Returns the address that a key of the store is about, or nil for a key of another kind.
  public static func address(in key: Bytes) -> IPAddress? {
    key.hasPrefix(prefix) ? IPAddress(key.dropFirst(prefix.count).text) : nil
  }

  /// Chooses the nodes among those that could announce the address, given with their reports.
  ///
  /// A move breaks open connections, so the first node changes only if it is no longer among them,
  /// or if another has stepped in for it. An address never goes back by itself.
  public mutating func selectNodes(_ address: IPAddress, among candidates: [String: BalancerReport])
  {
    // Each address ranks the nodes in its own way, which spreads the addresses over them.
    let unlisted = candidates.keys.filter { !nodes.contains($0) }.map { node in
      var random = PRNG(seed: UInt64(CRC32C.checksum(Bytes("\(address) \(node)"))))
      return (rank: random.next(), node: node)
    }
    let ordered = nodes.filter { candidates[$0] != nil } + unlisted.sorted(by: <).map(\.node)
    let first =
      ordered.first { $0 != nodes.first && candidates[$0]?.held[address] == term }
      ?? ordered.first { $0 == nodes.first || candidates[$0]?.held[address] != nil }
      ?? ordered.first
    if first != nodes.first { term += 1 }
    nodes = first.map { [$0] + ordered.filter { $0 != first }.prefix(Self.nodesMax - 1) } ?? []
  }
}

extension BalancerRecord {
  /// Returns nil for a value that is no record.
  public init?(_ json: JSONObject) {
    guard let namespace = json["namespace"]?.string, !namespace.isEmpty,
      let name = json["name"]?.string, let term = json["term"]?.int64, (0 ..< .max).contains(term)
    else { return nil }
    self.init(
      service: ServiceName(namespace: namespace, name: name),
      nodes: (json["nodes"]?.array ?? []).compactMap(\.string), term: term)
  }

  public init?(value: Bytes) {
    guard case .success(.object(let json)) = Result(catching: { try JSONValue(parsing: value) })
    else { return nil }
    self.init(json)
  }

  public var json: JSONObject {
    var json = JSONObject()
    json["namespace"] = .string(service.namespace)
    json["name"] = .string(service.name)
    json["nodes"] = .array(nodes.map(JSONValue.string))
    json["term"] = .number(JSONNumber(term))
    return json
  }
}
