public import Base
public import NodeNetworkCore

/// How a node connects its pods and what it tells them about names.
public struct NetworkSettings: Hashable, Sendable {
  /// The addresses of this node's pods.
  public var podRange = IPv4Range(Self.defaultClusterRange.first, prefixLength: 24)
  /// The addresses of all nodes' pods. Traffic to them keeps its sender's address.
  public var clusterRange = Self.defaultClusterRange
  /// The addresses of Services: 10.96.0.0/16 unless the cluster has others.
  public var serviceRange = IPv4Range(IPv4Address(bits: 0x0A60_0000), prefixLength: 16)
  /// Further networks that have routes to the pods, and so may see the pods' own addresses.
  public var unmasqueradedRanges: [IPRange] = []
  /// The address at which other nodes reach this one.
  public var nodeAddress: IPv4Address?
  /// The same addresses for IPv6; nil unless the node has both families.
  public var ipv6: FamilyNetwork?
  public var overlay = OverlayMode.hostRoutes
  /// The MTU of new pods; nil to derive it from the host's routes.
  public var podMTU: UInt32?
  /// It is false where nobody wants network policies, or a CNI plugin enforces them.
  public var enforcesPolicies = true
  /// The folder whose first CNI configuration connects the pods; nil for Keelson's own routes.
  public var cniConfigurationDirectory: String?
  /// The folders in which CNI plugins are looked for, in this order.
  public var cniProgramDirectories = ["/opt/cni/bin", "/usr/lib/cni"]
  /// The addresses of the cluster's name servers. Without any, pods ask those of the host.
  public var clusterDNS: [String] = []
  public var clusterDomain = "cluster.local"
  /// The resolv.conf that pods inherit: nil for the host's, empty for none.
  public var resolverFile: String?
  /// Sysctls that pods may set beside the safe ones, each a name or a prefix followed by `*`.
  public var allowedUnsafeSysctls: [String] = []

  /// 10.244.0.0/16.
  public static let defaultClusterRange = IPv4Range(
    IPv4Address(bits: 0x0AF4_0000), prefixLength: 16)

  public init() {}

  /// The addresses of each family that the node has, IPv4 first.
  public var families: [FamilyNetwork] {
    let ipv4 = FamilyNetwork(
      podRange: IPRange(podRange), clusterRange: IPRange(clusterRange),
      serviceRange: IPRange(serviceRange), nodeAddress: nodeAddress.map(IPAddress.v4))
    return [ipv4, ipv6].compactMap(\.self)
  }

  /// Says why this node does not admit a pod, in the kubelet's words; nil if it does.
  public func admissionFailure(of spec: SandboxSpec) -> PodFailure? {
    for sysctl in spec.sysctls {
      guard let violation = sysctl.violation(in: spec, allowing: allowedUnsafeSysctls) else {
        continue
      }
      return PodFailure(
        reason: "SysctlForbidden", message: "forbidden sysctl: \"\(sysctl.name)\" \(violation)")
    }
    return nil
  }
}
