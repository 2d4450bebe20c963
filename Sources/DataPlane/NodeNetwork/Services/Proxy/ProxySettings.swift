public import Base
public import NodeNetworkCore

/// The configuration of a proxy.
public struct ProxySettings: Sendable {
  public var node: String
  /// One network for each enabled IP family, IPv4 first.
  public var networks: [NodeNetworkSettings]
  /// Nil selects IPVS if the kernel supports it, and nftables otherwise.
  public var mode: ProxyMode?
  public var scheduler = IPVSScheduler.wrr
  public var overlay = OverlayMode.hostRoutes
  public var bgp = BGPSettings()
  /// The networks that may connect to pods and cluster IPs, in addition to nodes and BGP peers.
  public var trustedRanges: [IPRange] = []
  /// Whether the proxy routes to the pods of other nodes. False if a CNI plugin does so.
  public var routesPods = true
  public var syncPeriod = Duration.seconds(10)
  /// The directory of the disk cache. Nil disables the cache.
  public var dataDirectory: String?
  public var readPods: PodReader = { _ in [:] }

  /// Returns the node's pods by UID. It may block.
  public typealias PodReader = @Sendable (_ withListeningPorts: Bool) -> [String: LocalPod]

  public init(node: String, networks: [NodeNetworkSettings]) {
    self.node = node
    self.networks = networks
  }
}
