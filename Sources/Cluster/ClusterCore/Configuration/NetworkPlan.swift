public import Base
public import JSON
import NodeAgentCore
public import NodeNetworkCore

/// The stored settings of the network between this host's nodes. The defaults match a cluster that
/// was created before networking was supported.
public struct NetworkPlan: Hashable, Sendable {
  /// Whether the network was created at the cluster's last start. The other settings are stored
  /// either way.
  public var isOn = false
  /// How many nodes, counted from the first, share the host's network namespace: the first node,
  /// and any that were created before the network. Nil until the cluster has had a network.
  public var hostNodeCount: Int?
  public var nodeRange = IPv4Range(IPv4Address(bits: 0x0AF3_0000), prefixLength: 24)
  public var serviceRange = NetworkSettings().serviceRange
  /// Nil for an IPv4-only cluster.
  public var ipv6: IPv6Plan?
  public var overlay = OverlayMode.hostRoutes
  public var bgp = BGPSettings()
  /// Nil leaves the choice to each proxy.
  public var proxyMode: ProxyMode?
  public var scheduler = IPVSScheduler.wrr
  public var enforcesPolicies = true
  /// Whether Keelson adds rules for the cluster's traffic to this host's firewall.
  public var addsFirewallRules = true
  /// The values of the DNS servers' flag `--stub-domain`.
  public var stubDomains: [String] = []
  /// The networks whose machines may connect directly to pods and cluster IPs.
  public var trustedRanges: [IPRange] = []

  /// The longest prefix that has enough addresses for `ClusterPlan.nodesMax` nodes.
  public static let prefixLengthMax: UInt8 = 25
  /// The longest prefix that has the fixed addresses of the API, DNS and the registry.
  public static let servicePrefixLengthMax: UInt8 = 24

  public init() {}

  public init?(_ json: JSONValue) {
    guard let isOn = json["isOn"]?.bool,
      let range = json["nodeCIDR"]?.string.flatMap({ IPv4Range($0) }),
      range.prefixLength <= Self.prefixLengthMax,
      let overlay = json["overlay"]?.string.flatMap(OverlayMode.init(rawValue:)),
      let scheduler = json["ipvsScheduler"]?.string.flatMap(IPVSScheduler.init(rawValue:))
    else { return nil }
    self.isOn = isOn
    hostNodeCount = json["hostNodes"]?.int64.map { max(1, Int($0)) }
    nodeRange = range
    if let stored = json["serviceCIDR"] {
      guard let range = IPv4Range.decode(stored), range.prefixLength <= Self.servicePrefixLengthMax
      else { return nil }
      serviceRange = range
    }
    if let stored = json["ipv6"], stored != .null {
      guard let ipv6 = IPv6Plan(stored) else { return nil }
      self.ipv6 = ipv6
    }
    self.overlay = overlay
    if let stored = json["bgp"] {
      let texts = stored["peers"]?.array ?? []
      bgp.peers = texts.compactMap { $0.string.flatMap { BGPPeer($0) } }
      guard bgp.peers.count == texts.count,
        let number = stored["as"]?.int64.flatMap({ BGPSettings.parseASNumber("\($0)") })
      else { return nil }
      bgp.asNumber = number
    }
    proxyMode = json["proxyMode"]?.string.flatMap(ProxyMode.init(rawValue:))
    self.scheduler = scheduler
    enforcesPolicies = json["policy"] != false
    addsFirewallRules = json["firewallRules"] != false
    stubDomains = (json["stubDomains"]?.array ?? []).compactMap(\.string)
    trustedRanges = (json["trustedCIDRs"]?.array ?? []).compactMap {
      $0.string.flatMap { IPRange($0) }
    }
  }

  var proxyModeName: String { proxyMode?.rawValue ?? "auto" }

  public var json: JSONValue {
    [
      "isOn": isOn.json, "hostNodes": hostNodeCount.json, "ipv6": ipv6.json,
      "nodeCIDR": nodeRange.json, "overlay": overlay.rawValue.json, "proxyMode": proxyModeName.json,
      "ipvsScheduler": scheduler.rawValue.json, "policy": enforcesPolicies.json,
      "firewallRules": addsFirewallRules.json, "serviceCIDR": serviceRange.json,
      "bgp": ["as": Int64(bgp.asNumber).json, "peers": bgp.peers.map(\.description).json],
      "stubDomains": stubDomains.json, "trustedCIDRs": trustedRanges.map(\.description).json,
    ]
  }
}
