public import Base
public import JSON

/// The value of `/nodes/<node>/actual/balancer`. The key is leased, and a node keeps it only while
/// the cluster has addresses to announce.
public struct LoadBalancerNodeReport: Equatable, Sendable {
  /// The networks in which the node can announce addresses.
  public var networks: [IPRange]
  /// The announced addresses, each with the `LoadBalancerAddressRecord.term` when it was acquired.
  public var held: [IPAddress: Int64]
  public var bgpFamilies: Set<IPFamily> = []

  public init(networks: [IPRange] = [], held: [IPAddress: Int64] = [:]) {
    self.networks = networks
    self.held = held
  }

  public static func storeKey(_ node: String) -> Bytes { Bytes("/nodes/\(node)/actual/balancer") }

  /// Invalid members are ignored.
  public init(_ json: JSONObject) {
    self.init(networks: (json["networks"]?.array ?? []).compactMap { IPRange($0.string ?? "") })
    for member in json["held"]?.object?.members ?? [] {
      if let address = IPAddress(member.name) { held[address] = member.value.int64 }
    }
    let names = json["bgpFamilies"]?.array ?? []
    bgpFamilies = Set(
      [.v4, .v6].filter { (family: IPFamily) in names.contains(.string("\(family)")) })
  }

  public var json: JSONObject {
    var json = JSONObject()
    json["networks"] = .array(networks.map { .string("\($0)") })
    json["held"] = .object(
      JSONObject(held.sorted(by: <).map { .init(name: "\($0)", value: .number(JSONNumber($1))) }))
    if !bgpFamilies.isEmpty {
      json["bgpFamilies"] = .array(bgpFamilies.map(\.description).sorted().map(JSONValue.string))
    }
    return json
  }

  public var encoded: Bytes { Bytes(JSONValue.object(json).text()) }
}
