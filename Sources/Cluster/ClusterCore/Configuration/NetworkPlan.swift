public import Base
import JSON
import NodeAgentCore
public import NodeNetworkCore

/// The stored settings of the network between this host's nodes. The defaults match a cluster that
/// was created before networking was supported.
public struct NetworkPlan: Hashable, JSONRecord {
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

  public static let jsonDefaults = NetworkPlan()
  public static let jsonMembers: Members = [
    .required("isOn", \.isOn), .optional("hostNodes", \.hostNodeCount) { $0.map { max(1, $0) } },
    .required("ipv6", \.ipv6).unlessMissing,
    .required("nodeCIDR", \.nodeRange) { $0.prefixLength <= prefixLengthMax ? $0 : nil },
    .required("overlay", \.overlay), .optional("proxyMode", \.proxyModeName),
    .required("ipvsScheduler", \.scheduler), .optional("policy", \.enforcesPolicies),
    .optional("firewallRules", \.addsFirewallRules),
    .required("serviceCIDR", \.serviceRange) {
      $0.prefixLength <= servicePrefixLengthMax ? $0 : nil
    }.unlessMissing,
    .required("bgp", \.bgp).unlessMissing, .optional("stubDomains", \.stubDomains),
    .optional("trustedCIDRs", \.trustedRanges),
  ]

  var proxyModeName: String {
    get { proxyMode?.rawValue ?? "auto" }
    set { proxyMode = ProxyMode(rawValue: newValue) }
  }
}

extension UInt32: JSONRepresentable {}
extension OverlayMode: JSONRepresentable {}
extension IPVSScheduler: JSONRepresentable {}
extension BGPPeer: JSONStringRepresentable {}

extension BGPSettings: JSONRecord {
  public static let jsonDefaults = BGPSettings()
  public static let jsonMembers: Members = [
    .required("as", \.asNumber) { parseASNumber("\($0)") },
    .strictList("peers", \.peers).unlessMissing,
  ]
}

extension JSONRecordMember {
  /// Keeps the property's default if the member is missing, but still rejects an invalid value.
  fileprivate var unlessMissing: Self {
    Self(name: name, read: { $0.isNull || read($0, &$1) }, write: write)
  }
}
