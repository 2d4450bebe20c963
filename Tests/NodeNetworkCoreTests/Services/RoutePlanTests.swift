import Base
import NetworkModel
import NodeNetworkCore
import Testing

@Suite struct `A route plan` {
  private let network = NodeNetworkSettings(
    nodeAddress: IPAddress(.v4, bits: 0xC000_0201),
    clusterRange: IPRange(IPAddress(.v4, bits: 0x0AF4_0000), prefixLength: 16),
    serviceRange: IPRange(IPAddress(.v4, bits: 0x0A60_0000), prefixLength: 16))
  private let pair = ["n1": "192.0.2.1 10.244.0.0/24", "n2": "192.0.2.2 10.244.2.0/24"]

  /// Each node is given as its address and its pod range.
  private func plan(
    _ nodes: [String: String], after first: RoutePlan? = nil, tunnel: UInt32? = nil
  ) -> RoutePlan {
    let records = nodes.mapValues { text in
      let parts = text.split(separator: " ").map(String.init)
      return NodeRecord(
        addresses: parts.compactMap { IPAddress($0) }, podRanges: parts.compactMap { IPRange($0) })
    }
    let host = RoutePlan.HostState(
      entries: first?.additions.map(\.entry) ?? [], addresses: [network.nodeAddress],
      tunnelIndex: tunnel, overlay: tunnel == nil ? .hostRoutes : .vxlan)
    return RoutePlan(network, mode: .ipvs, nodes: records, host: host)
  }

  @Test func `a new node gets a route or is rejected, without affecting the other nodes`() {
    let table: [(node: String, additions: Int, problem: String?)] = [
      ("192.0.2.3 10.244.3.0/24", 1, nil), ("192.0.2.3 none", 0, nil),
      ("192.0.2.1 10.244.3.0/24", 0, nil), ("127.0.0.1 10.244.3.0/24", 0, nil),
      ("192.0.2.2 10.244.2.0/24", 0, nil), ("192.0.2.3 10.244.0.0/24", 0, "of node n1"),
      ("192.0.2.3 10.244.2.0/24", 0, "of node n2"), ("192.0.2.3 10.244.2.0/23", 0, "of node n2"),
      ("192.0.2.3 10.244.2.64/26", 0, "of node n2"), ("192.0.2.3 0.0.0.0/0", 0, "not within"),
      ("10.96.0.1 10.244.3.0/24", 0, "a different --address"),
    ]
    for row in table {
      var nodes = pair
      nodes["a"] = row.node
      let next = plan(nodes, after: plan(pair))
      let counts = [next.additions.count, next.deletions.count, next.problems.count]
      let expected = [row.additions, 0, row.problem == nil ? 0 : 1]
      #expect(counts == expected, "\(row.node)")
      if let parts = row.problem { #expect(next.problems.joined().contains(parts)) }
    }
  }

  @Test func `a tunnel endpoint is kept while any node uses its address`() {
    var nodes = pair
    nodes["n3"] = "192.0.2.2 10.244.3.0/24"
    let next = plan(pair, after: plan(nodes, tunnel: 9), tunnel: 9)
    #expect(next.deletions.map(\.description) == ["the route to 10.244.3.0/24 via 192.0.2.2"])
    #expect(next.additions.isEmpty)
  }

  @Test func `ranges must not overlap each other or a network of the host`() {
    let table: [(nodes: String, host: String, objection: String?)] = [
      ("10.243.0.0/24", "192.0.2.0/24", nil),
      ("10.244.9.0/24", "", "the pod range 10.244.0.0/16 overlaps the node range 10.244.9.0/24"),
      ("", "10.0.0.0/9", "the service range 10.96.0.0/16 overlaps the host's network 10.0.0.0/9"),
      (
        "10.243.0.0/24", "10.243.0.0/16",
        "the node range 10.243.0.0/24 overlaps the host's network 10.243.0.0/16"
      ),
    ]
    for row in table {
      let ranges = ClusterIPRanges(
        pods: network.clusterRange, services: network.serviceRange, nodes: IPRange(row.nodes))
      let conflict = ranges.overlapError(hostNetworks: [row.host].compactMap { IPRange($0) })
      #expect(conflict == row.objection)
    }
  }
}
