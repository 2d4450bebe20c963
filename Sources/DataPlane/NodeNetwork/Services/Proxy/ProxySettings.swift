import Base
public import NodeNetworkCore

/// The choices that a proxy is started with.
public struct ProxySettings: Sendable {
  public var node: String
  /// There is one for each family that is carried, IPv4 first.
  public var networks: [NodeNetwork]
  /// Nil chooses IPVS where the kernel has it, and else nftables.
  public var mode: ProxyMode?
  public var scheduler = IPVSScheduler.wrr
  public var overlay = OverlayMode.hostRoutes
  public var bgp = BGPSettings()
  /// This is false where a CNI plugin routes to the pods of other nodes.
  public var routesPods = true
  /// The time between two checks for drift.
  public var syncPeriod = Duration.seconds(10)
  /// The directory of the disk cache. Nil disables the cache.
  public var dataDirectory: String?
  public var readPods: PodReader = { _ in [:] }

  /// Returns the node's pods by UID. It may block.
  public typealias PodReader = @Sendable (_ withListeningPorts: Bool) -> [String: LocalPod]

  public init(node: String, networks: [NodeNetwork]) {
    self.node = node
    self.networks = networks
  }
}
