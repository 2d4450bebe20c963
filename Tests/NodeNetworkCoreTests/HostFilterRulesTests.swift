import Base
import Netlink
import Testing

@testable import NodeNetworkCore

@Suite struct `The host filter` {
  /// The first packet of a connection.
  private struct Packet {
    let source: IPAddress
    let interface: String
    let target: IPAddress
    var isLocal = false
    var hasReversePath = true
    var isTranslated = false
  }

  private static func address(_ number: UInt32, _ family: IPFamily) -> IPAddress {
    IPAddress(family, bits: UInt128(number) | (family == .v4 ? 0 : 0xFD << 120))
  }

  /// Returns network number `index`, which has 65,536 addresses.
  private static func network(_ index: UInt32, _ family: IPFamily) -> IPRange {
    IPRange(address(0x0A00_0000 | index << 16, family), prefixLength: family.addressBits - 16)
  }

  private static func requests(_ family: IPFamily, nodes: UInt32 = 2) -> [HostFilterRequest] {
    let settings = NodeNetworkSettings(
      nodeAddress: network(4, family).first, clusterRange: network(1, family),
      serviceRange: network(2, family))
    let proxy = HostFilterRequest(
      settings, nodes: (0..<nodes).map { network(4, family).first.advanced(by: UInt128($0)) },
      trusting: IPFamily.allCases.map { network(5, $0) })
    var (agent, bridge) = (HostFilterRequest(), HostFilterRequest())
    (agent.podRanges, agent.nodeRanges) = ([network(1, family)], [network(4, family)])
    bridge.bridgeRanges = [network(3, family)]
    return [agent, bridge, proxy].map { HostFilterRequest(decoding: $0.encoded, family: family) }
  }

  private func passes(_ packet: Packet, _ rules: HostFilterRules) -> Bool {
    let (layout, elements) = (rules.layout, rules.elements)
    func field(_ field: NFTField?) -> IPAddress {
      field == .sourceAddress ? packet.source : packet.target
    }
    func matches(_ statement: NFTStatement) -> Bool {
      switch statement {
      case .within(let side, let range): range.contains(field(side))
      case .isMember(let key, let set):
        elements[set.name]?.contains(NFTElement(NFTTuple().appending(field(key.first)))) == true
      case .inputInterface(let name):
        name.last == "*" ? packet.interface.hasPrefix(name.dropLast()) : packet.interface == name
      case .hasReversePath: packet.hasReversePath
      case .destinationIsLocal: packet.isLocal
      case .destinationIsTranslated: packet.isTranslated
      default: false
      }
    }
    func run(_ name: String) -> Bool {
      let chain = layout.chains.first { $0.name == name }
      let verdict = chain?.rules.first { $0.dropLast().allSatisfy(matches) }?.last
      if case .goto(let next) = verdict { return run(next) }
      return verdict != .drop
    }
    return run("prerouting") && (packet.isLocal || run("forward"))
  }

  @Test(arguments: IPFamily.allCases, [false, true])
  func `only the cluster reaches its addresses, and only a router forwards other traffic`(
    family: IPFamily, wasRouter: Bool
  ) {
    func host(_ index: UInt32, _ number: UInt128 = 1) -> IPAddress {
      Self.network(index, family).first.advanced(by: number)
    }
    let rules = HostFilterRules(
      Self.requests(family), family: family, forwardedInterfaces: wasRouter ? nil : ["docker0"])
    typealias Source = (IPAddress, String, hasRoute: Bool, isTrusted: Bool, isForwarded: Bool)
    let sources: [Source] = [
      (host(1), "vethkp1", true, true, true), (host(1), "cni0", true, true, true),
      (host(3, 2), "keelson0", true, true, true), (host(4), "eth0", true, true, false),
      (host(5), "eth0", true, true, false), (host(6), "docker0", true, false, true),
      (host(4, 9), "eth0", true, false, false), (host(7), "eth0", true, false, false),
      (host(1), "eth0", false, false, false), (host(3, 2), "eth0", false, false, false),
    ]
    for (address, interface, hasRoute, isTrusted, isForwarded) in sources {
      let targets: [(IPAddress, isLocal: Bool, isTranslated: Bool, isAllowed: Bool)] = [
        (host(1, 5), false, false, isTrusted), (host(1, 5), true, false, isTrusted),
        (host(2), false, true, isTrusted), (host(2), true, false, isTrusted),
        (host(3), true, false, isTrusted), (host(3, 3), false, false, isTrusted),
        (host(4, 0), true, false, true), (host(8), false, true, true),
        (host(3, 200), false, true, true), (host(8), false, false, isForwarded || wasRouter),
      ]
      for (target, isLocal, isTranslated, isAllowed) in targets {
        let packet = Packet(
          source: address, interface: interface, target: target, isLocal: isLocal,
          hasReversePath: hasRoute, isTranslated: isTranslated)
        #expect(passes(packet, rules) == isAllowed, "\(packet)")
      }
    }
  }

  @Test func `the nodes' whole network is trusted only while no proxy lists the nodes`() {
    let packet = Packet(
      source: Self.network(4, .v4).last, interface: "eth0", target: Self.network(1, .v4).last)
    for count in 1...3 {
      let requests = Array(Self.requests(.v4).prefix(count))
      let rules = HostFilterRules(requests, family: .v4, forwardedInterfaces: [])
      #expect(passes(packet, rules) == (count < 3))
    }
  }

  @Test func `the rules do not depend on the number of nodes or the order of requests`() {
    let layouts = [Self.requests(.v4), Self.requests(.v4, nodes: 5000).reversed()].map {
      HostFilterRules($0, family: .v4, forwardedInterfaces: []).layout
    }
    #expect(layouts[0] == layouts[1])
  }

  @Test func `a corrupt request allows nothing`() {
    for text: Bytes in ["", "{", "[]", #"{"trustedRanges":["::/0","x",1],"nodes":7}"#] {
      #expect(HostFilterRequest(decoding: text, family: .v4) == HostFilterRequest())
    }
  }

  @Test func `an administrator's bridge is not mistaken for one of Docker's`() {
    let guests = ["docker0", "br-0123456789ab", "virbr0", "podman1"]
    let others = ["br0", "br-lan", "br-ex", "br-datacenter12", "vmbr0", "cni0", "eth0"]
    #expect((guests + others).filter(HostFilterRules.isGuestBridge) == guests)
  }
}
