import Base
import Netlink
import Testing

/// The bytes are payloads captured between iproute2 6.1 and Linux 6.18; `vx` had index 3.
/// Tests/EndToEnd/network/cluster/test_routes.py checks other requests with `ip` and `bridge`.
@Suite struct `Routes, rules and neighbours` {
  private static let localAddress = IPAddress(.v4, bits: 0xC000_0201)
  private static let remoteAddress = IPAddress(.v4, bits: 0xC000_0203)
  private static let rule = RoutingRule(
    .from(IPRange(IPAddress(.v4, bits: 0x0AF4_0000), prefixLength: 16)), table: 107, priority: 107)

  private static var local: NetworkRoute {
    var route = NetworkRoute(to: IPAddress(.v4, bits: 0x0A60_0000), prefixLength: 12, linkIndex: 1)
    (route.kind, route.table, route.source) = (.local, NetworkRoute.localTable, localAddress)
    (route.origin, route.metric) = (107, 107)
    return route
  }

  private static var tunnelled: NetworkRoute {
    var route = NetworkRoute(to: remoteAddress, prefixLength: 32, via: remoteAddress, linkIndex: 3)
    (route.isOnLink, route.table, route.origin, route.metric) = (true, 107, 107, 107)
    return route
  }

  private static func neighbour(_ table: Neighbour.Table) -> Neighbour {
    Neighbour(
      table, address: remoteAddress, hardwareAddress: [2, 0x6B, 0xC0, 0, 2, 3], linkIndex: 3)
  }

  @Test func `routing requests are encoded to the same bytes that ip sends`() {
    let table: [(command: String, request: NetlinkMessage, type: UInt16, payload: String)] = [
      (
        "link set v1 master br0", NetworkLink.joinBridgeRequest(index: 6, bridge: 2), 16,
        "0000000006000000000000000000000008000a0002000000"
      ),
      (
        "route replace local 10.96.0.0/12 src 192.0.2.1 metric 107 dev lo proto 107",
        Self.local.replacement, 24,
        "020c0000ff6bfe0200000000080001000a60000008000700c0000201080006006b0000000800040001000000"
      ),
      (
        "route replace 192.0.2.3 via 192.0.2.3 metric 107 dev vx onlink proto 107 table 107",
        Self.tunnelled.replacement, 24,
        "022000006b6b00010400000008000100c000020308000500c0000203080006006b0000000800040003000000"
      ),
      (
        "neighbour replace 192.0.2.3 lladdr 02:6b:c0:00:02:03 dev vx",
        Self.neighbour(.arp).replacement, 28,
        "02000000030000008000000008000100c00002030a000200026bc00002030000"
      ),
      (
        "rule add from 10.244.0.0/16 priority 107 table 107", Self.rule.addition, 32,
        "020010006b00000100000000080002000af40000080006006b000000"
      ),
    ]
    for row in table {
      #expect(row.request.type == row.type, "ip \(row.command)")
      #expect(Hex.encode(row.request.payload) == row.payload, "ip \(row.command)")
    }
  }

  @Test func `messages written by ip are parsed, and corrupted messages never trap`() throws {
    try check(
      "020c0000ff6bfe020000000008000f00ff000000080001000a600000080006006b00000008000700c0000201"
        + "0800040001000000", is: Self.local, NetworkRoute.init)
    try check(
      "022000006b6b00010400000008000f006b00000008000100c0000203080006006b00000008000500c0000203"
        + "0800040003000000", is: Self.tunnelled, NetworkRoute.init)
    try check(
      "02000000030000008000000108000100c00002030a000200026bc000020300000800040000000000"
        + "1400030018000000180000001800000000000000", is: Self.neighbour(.arp), Neighbour.init)
    try check(
      "0700000003000000c00002010a000200026bc0000203000008000100c0000203"
        + "1400030000000000170000001700000000000000", is: Self.neighbour(.forwarding),
      Neighbour.init)
    try check(
      "020010006b0000010000000008000f006b00000008000e00ffffffff0500150000000000080006006b000000"
        + "080002000af40000", is: Self.rule, RoutingRule.init)
    try check(
      "021880000700000008000100c000020108000200c0000201070003007630000008000800800000001400"
        + "0600ffffffffffffffff72fa1c0072fa1c00", is: "192.0.2.1/24 7 true"
    ) {
      let read = try LinkAddress($0)
      return "\(read.address)/\(read.prefixLength) \(read.linkIndex) \(read.isGlobal)"
    }
  }

  private func check<Value: Equatable>(
    _ payload: String, is expected: Value, _ read: (NetlinkMessage) throws -> Value?
  ) throws {
    let intact = try #require(Hex.decode(payload))
    let value = try read(NetlinkMessage(type: 0, header: intact))
    #expect(value == expected)
    var random = PRNG(seed: 1)
    for _ in 0..<2000 {
      var bytes = Array(intact.array.prefix(1 + random.randomBelow(2 * intact.count)))
      bytes[random.randomBelow(bytes.count)] = UInt8(random.randomBelow(256))
      _ = try? read(NetlinkMessage(type: 0, header: Bytes(bytes)))
    }
  }
}
