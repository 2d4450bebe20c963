public import Base
public import Netlink

/// The nftables table that limits other machines to published ports, for one IP family.
///
/// - Only the host, pods, nodes and trusted networks may connect to pods, cluster IPs and the
///   bridge between the host's nodes. A published port is recognized by its destination NAT.
/// - If Keelson has enabled IP forwarding, the host forwards nothing between its other networks.
///
/// Nodes and pods are set elements, so the number of rules does not depend on the cluster's size.
public struct HostFilterRules: Sendable {
  private let requests: [HostFilterRequest]
  private let family: IPFamily
  private let forwardedInterfaces: [String]?

  public static let tableName = "keelson-filter"

  private static let trusted = NFTSet("trusted", key: [.sourceAddress])
  private static let pluginPods = NFTSet("plugin-pods", key: [.sourceAddress])
  /// A rule cannot compare two fields, so it adds "input . input" to this set and then looks up
  /// "input . output".
  private static let bridges = NFTSet(
    "bridges", key: [.inputInterface, .outputInterface], capacity: 65536, isDynamic: true)

  /// The pods' links, the bridge between the nodes, and the tunnels.
  private static let clusterInterfaces = ["vethkp*", "keelson*"]
  private static let checkSource = "check-source"
  /// At this priority, a connection is already tracked, but not yet translated.
  private static let preroutingPriority: Int32 = -170
  /// Runs after the proxy's chain, which rejects connections to Services without endpoints.
  private static let forwardPriority: Int32 = 10

  /// `forwardedInterfaces` is nil if the host forwarded packets before Keelson. Otherwise, it lists
  /// the other interfaces from which packets are still forwarded.
  public init(_ requests: [HostFilterRequest], family: IPFamily, forwardedInterfaces: [String]?) {
    self.requests = requests
    self.family = family
    self.forwardedInterfaces = forwardedInterfaces
  }

  /// Returns whether an interface is a bridge of Docker, Podman, libvirt, LXC, LXD or Incus. They
  /// need forwarding, but leave no trace of that if they start after Keelson has enabled it.
  public static func isGuestBridge(_ name: String) -> Bool {
    if let id = name.removingPrefix("br-") { return id.count == 12 && id.allSatisfy(\.isHexDigit) }
    return ["docker", "podman", "cni-podman", "virbr", "lxcbr", "lxdbr", "incusbr"].contains {
      name.hasPrefix(bytes: $0)
    }
  }

  public var layout: NFTTableLayout {
    NFTTableLayout(
      sets: [Self.trusted, Self.pluginPods, Self.bridges],
      chains: [
        NFTChain(Self.checkSource, rules: sourceRules),
        NFTChain(
          "prerouting", .filter(.prerouting, priority: Self.preroutingPriority),
          rules: preroutingRules),
        NFTChain("forward", .filter(.forward, priority: Self.forwardPriority), rules: forwardRules),
      ])
  }

  public var elements: [String: [NFTElement]] {
    func elements(_ addresses: [IPAddress]) -> [NFTElement] {
      Set(addresses).sorted().map { NFTElement(NFTTuple().appending($0)) }
    }
    let hosts = trustedRanges.filter(\.isSingleAddress).map(\.first)
    return [
      Self.trusted.name: elements(hosts + requests.flatMap { $0.nodes ?? [] }),
      Self.pluginPods.name: elements(requests.flatMap(\.pluginPods)),
    ]
  }

  private func union(_ ranges: (HostFilterRequest) -> [IPRange]) -> [IPRange] {
    let all = Set(requests.flatMap(ranges))
    return all.filter { range in !all.contains { $0 != range && $0.contains(range) } }.sorted()
  }

  private var trustedRanges: [IPRange] {
    let knowsNodes = requests.contains { $0.nodes != nil }
    return union { $0.trustedRanges + (knowsNodes ? [] : $0.nodeRanges) }
  }

  /// Accepts the packets of pods, and of the nodes on the bridge.
  private var clusterSourceRules: [NFTRule] {
    let route: NFTRule = requests.contains(where: \.hasAsymmetricRoutes) ? [] : [.hasReversePath]
    var rules: [NFTRule] = Self.clusterInterfaces.map { [.inputInterface($0), .accept] }
    for range in union(\.podRanges) {
      rules.append([.within(.sourceAddress, range)] + route + [.accept])
    }
    return rules + [[.isMember([.sourceAddress], in: Self.pluginPods), .accept]]
  }

  private var sourceRules: [NFTRule] {
    var rules: [NFTRule] = [[.inputInterface("lo"), .accept]] + clusterSourceRules
    // Such a source address is forged, because the packet did not arrive on the bridge.
    for range in union(\.bridgeRanges) { rules.append([.within(.sourceAddress, range), .drop]) }
    rules.append([.isMember([.sourceAddress], in: Self.trusted), .accept])
    for range in trustedRanges where !range.isSingleAddress {
      rules.append([.within(.sourceAddress, range), .accept])
    }
    return rules + [[.drop]]
  }

  /// Protects the destinations that are translated, or delivered to the host itself.
  private var preroutingRules: [NFTRule] {
    let check = NFTStatement.goto(Self.checkSource)
    var rules: [NFTRule] = [[.connection(.establishedOrRelated), .accept]]
    // Neighbor discovery is not tracked, and has link-local source addresses.
    if family == .v6 { rules += [[.icmpType(135), .accept], [.icmpType(136), .accept]] }
    for range in union(\.serviceRanges) {
      rules.append([.within(.destinationAddress, range), check])
    }
    for range in union({ $0.podRanges + $0.bridgeRanges }) {
      rules.append([.within(.destinationAddress, range), .destinationIsLocal, check])
    }
    // These tunnels have no authentication, and their interfaces are trusted. They use only IPv4.
    let overlays = family == .v4 ? requests.map(\.overlay) : []
    if overlays.contains(.vxlan) {
      rules.append([
        .transport(.udp), .destinationPort(OverlayMode.vxlanPort),
        .vxlanIdentifier(OverlayMode.vxlanIdentifier), .destinationIsLocal, check,
      ])
    }
    if overlays.contains(.ipip) { rules.append([.isIPInIP, .destinationIsLocal, check]) }
    return rules
  }

  private var forwardRules: [NFTRule] {
    var rules: [NFTRule] = [
      [.connection(.establishedOrRelated), .accept],
      [.destinationIsTranslated, .accept],
      // With br_netfilter, packets between two ports of a bridge also pass this chain.
      [
        .inputIsBridge,
        .updateElement([.inputInterface, .inputInterface], in: Self.bridges, seconds: 10),
        .isMember(Self.bridges.key, in: Self.bridges), .accept,
      ],
    ]
    for range in union({ $0.podRanges + $0.bridgeRanges }) {
      rules.append([.within(.destinationAddress, range), .goto(Self.checkSource)])
    }
    guard let forwardedInterfaces else { return rules }
    rules += clusterSourceRules
    // The addresses of the plugins' pods on other nodes are unknown.
    rules.append([.isMember([.destinationAddress], in: Self.pluginPods), .accept])
    for name in Set(forwardedInterfaces).sorted() {
      rules.append([.inputInterface(name), .accept])
    }
    return rules + [[.drop]]
  }
}

extension IPRange {
  fileprivate var isSingleAddress: Bool { prefixLength == family.addressBits }
}
