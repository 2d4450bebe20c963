import Base
import NetworkModel
import NodeNetworkCore
import Testing

@Suite struct `WireGuard peers` {
  private let network = NodeNetworkSettings(
    nodeAddress: IPAddress(.v4, bits: 0xC000_0201),
    clusterRange: IPRange(IPAddress(.v4, bits: 0x0AF4_0000), prefixLength: 16),
    serviceRange: IPRange(IPAddress(.v4, bits: 0x0A60_0000), prefixLength: 16))

  private func key(_ number: UInt8) throws -> WireGuardKey {
    try #require(WireGuardKey(Base64.encode(Bytes([UInt8](repeating: number, count: 32)))))
  }

  /// Node `n<number>` has the address 192.0.2.`number` and the range 10.244.`number`.0/24.
  private func plan(_ keys: [String: WireGuardKey], _ device: WireGuardDevice) -> WireGuardPlan {
    var nodes: [String: NodeRecord] = [:]
    for number in 2...3 {
      nodes["n\(number)"] = NodeRecord(
        addresses: [IPAddress("192.0.2.\(number)")].compactMap(\.self),
        podRanges: [IPRange("10.244.\(number).0/24")].compactMap(\.self))
    }
    let host = RoutePlan.HostState(
      entries: [], addresses: [network.nodeAddress], tunnelIndex: 7, overlay: .wireguard)
    let routes = RoutePlan(network, mode: .nftables, nodes: nodes, host: host)
    return WireGuardPlan(peers: routes.peers, keys: keys, device: device)
  }

  private func configuredDevice() throws -> WireGuardDevice {
    var device = WireGuardDevice()
    device.publicKey = try key(1)
    device.allowedIPs[try key(3)] = Set(
      ["10.244.3.0/24", "192.0.2.3/32"].compactMap { IPRange($0) })
    return device
  }

  @Test(arguments: [nil, 1, 3] as [UInt8?])
  func `a node with no key or with the key of another node gets no peer`(number: UInt8?) throws {
    var keys = ["n3": try key(3)]
    keys["n2"] = try number.map(key)
    let plan = plan(keys, try configuredDevice())
    #expect(plan.changes == [])
    #expect(plan.problems.count == 1 && plan.problems.joined().contains("node n2"))
  }

  @Test func `a new key replaces the old peer`() throws {
    let ranges = ["10.244.3.0/24", "192.0.2.3/32"].compactMap { IPRange($0) }
    let expected: [WireGuardPlan.PeerChange] = [
      .remove(try key(3)),
      .set(try key(4), endpoint: IPv4Address(bits: 0xC000_0203), allowedIPs: ranges),
    ]
    #expect(plan(["n3": try key(4)], try configuredDevice()).changes == expected)
  }
}
