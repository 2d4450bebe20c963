public import Base
public import NodeNetworkCore

/// A node's pod network and DNS settings.
public struct NetworkSettings: Hashable, Sendable {
  public var podRange = IPv4Range(Self.defaultClusterRange.first, prefixLength: 24)
  /// The addresses of all nodes' pods. Traffic to them is not masqueraded.
  public var clusterRange = Self.defaultClusterRange
  /// The addresses of Services. The default is 10.96.0.0/16.
  public var serviceRange = IPv4Range(IPv4Address(bits: 0x0A60_0000), prefixLength: 16)
  /// Additional networks that have routes to the pods, so traffic to them is not masqueraded.
  public var unmasqueradedRanges: [IPRange] = []
  /// The address at which other nodes reach this one.
  public var nodeAddress: IPv4Address?
  /// The corresponding IPv6 ranges; nil unless the node is dual-stack.
  public var ipv6: IPFamilyNetwork?
  public var overlay = OverlayMode.hostRoutes
  /// The MTU of new pods; nil to derive it from the host's routes.
  public var podMTU: UInt32?
  /// False if network policies are disabled, or enforced by a CNI plugin.
  public var enforcesPolicies = true
  /// The directory whose first CNI configuration connects the pods; nil for the built-in network.
  public var cniConfigurationDirectory: String?
  public var cniProgramDirectories = ["/opt/cni/bin", "/usr/lib/cni"]
  /// The addresses of the cluster's DNS servers. If empty, pods use those of the host.
  public var clusterDNS: [String] = []
  public var clusterDomain = "cluster.local"
  /// The resolv.conf that pods inherit: nil for the host's, empty for none.
  public var resolverFile: String?
  /// The sysctls that pods may set in addition to the safe ones. Each is a name, or a prefix
  /// followed by `*`.
  public var allowedUnsafeSysctls: [String] = []

  /// 10.244.0.0/16.
  public static let defaultClusterRange = IPv4Range(
    IPv4Address(bits: 0x0AF4_0000), prefixLength: 16)

  public init() {}

  /// The addresses of each family that the node has, IPv4 first.
  public var families: [IPFamilyNetwork] {
    let ipv4 = IPFamilyNetwork(
      podRange: IPRange(podRange), clusterRange: IPRange(clusterRange),
      serviceRange: IPRange(serviceRange), nodeAddress: nodeAddress.map(IPAddress.v4))
    return [ipv4, ipv6].compactMap(\.self)
  }

  /// Returns what the node needs from the host filter for one of its pod ranges.
  public func filterRequest(for podRange: IPRange) -> HostFilterRequest {
    var request = HostFilterRequest()
    request.podRanges =
      [podRange] + families.map(\.clusterRange).filter { $0.family == podRange.family }
    request.nodeRanges = unmasqueradedRanges.filter { $0.family == podRange.family }
    request.hasAsymmetricRoutes = cniConfigurationDirectory != nil
    return request
  }

  /// Returns the kubelet's reason if the node rejects a pod because of its sysctls, or else nil.
  public func admissionFailure(of spec: SandboxSpec) -> PodFailure? {
    for sysctl in spec.sysctls {
      guard let violation = sysctl.forbiddenReason(in: spec, allowing: allowedUnsafeSysctls) else {
        continue
      }
      return PodFailure(
        reason: "SysctlForbidden", message: "forbidden sysctl: \"\(sysctl.name)\" \(violation)")
    }
    return nil
  }
}
