public import Base
import Netlink
public import NetworkModel

/// The differences between the routes that a node has and those that it needs for one family:
///
///     unreachable 10.96.0.0/16, 10.244.0.0/16    nothing leaves by the default gateway
///     local 10.96.0.0/16 dev lo                  IPVS sees only packets for the host
///     10.96.0.0/16 dev lo, local 10.96.0.10      nftables sees only packets that have a route
///     10.244.1.0/24 via NODE                     for each other node, on the tunnel if any
///
/// With an overlay, a separate table also routes packets from pods to other nodes' addresses into
/// the tunnel. A response then takes the path of its request, and the underlying network never
/// sees a pod IP.
public struct RoutePlan: Sendable {
  /// The entries to delete. They are applied first, because the kernel might confuse a new route
  /// with one to be deleted.
  public private(set) var deletions: [RoutingEntry] = []
  public private(set) var additions: [EntryAddition] = []
  /// One message for each node that gets no route.
  public private(set) var problems: [String] = []
  public private(set) var peers: [PeerNode] = []
  private let network: NodeNetworkSettings
  private let host: HostState
  private let existing: Set<RoutingEntry>
  private var desired: Set<RoutingEntry> = []

  public struct EntryAddition: Equatable, Sendable {
    public let entry: RoutingEntry
    /// The node that the entry leads to, or nil for an entry that this node requires.
    public let node: String?
  }

  /// The state of the host, as it was just read.
  public struct HostState: Sendable {
    let entries: [RoutingEntry]
    let addresses: Set<IPAddress>
    let tunnelIndex: UInt32?
    let overlay: OverlayMode
    /// The next hop to each node address in another subnet, if routers learn the pod ranges by BGP.
    public var routers: [IPAddress: IPAddress] = [:]

    /// `tunnelIndex` is the device of `overlay`. Without it, pods are reached by host routes.
    public init(
      entries: [RoutingEntry], addresses: Set<IPAddress>, tunnelIndex: UInt32?,
      overlay: OverlayMode = .vxlan
    ) {
      self.overlay = overlay
      self.entries = entries
      self.addresses = addresses
      self.tunnelIndex = tunnelIndex
    }
  }

  /// The metric of the `unreachable` routes. It is so high that any other route to the same range
  /// takes precedence.
  private static let lastResortMetric: UInt32 = 1 << 29

  /// `nodes` is nil if another component routes between the nodes' pods.
  public init(
    _ network: NodeNetworkSettings, mode: ProxyMode, nodes: [String: NodeRecord]?, host: HostState
  ) {
    self.network = network
    self.host = host
    existing = Set(host.entries)
    for range in network.serviceRanges { planUnreachableRoute(range) }
    if nodes != nil { planUnreachableRoute(network.clusterRange) }
    planServiceRoutes(mode)
    if let nodes { planPodRoutes(of: nodes) }
    // Direct the cluster's ranges to the main table, because a VPN's rule may send all packets to
    // its own table, which has only a default route.
    for range in network.serviceRanges + (nodes == nil ? [] : [network.clusterRange]) {
      let priority = RoutingEntry.mainRulePriority
      addDesiredEntry(
        .rule(RoutingRule(.toRange(range), table: NetworkRoute.mainTable, priority: priority)))
    }
    deletions = host.entries.filter { !desired.contains($0) }
  }

  private mutating func planUnreachableRoute(_ range: IPRange, table: UInt8? = nil) {
    var route = route(to: range, linkIndex: nil)
    if let table { route.table = table }
    (route.kind, route.metric, route.source) = (.unreachable, Self.lastResortMetric, nil)
    addDesiredEntry(.route(route))
  }

  private mutating func planServiceRoutes(_ mode: ProxyMode) {
    // IPv6 treats any non-local route through `lo` as unreachable.
    if mode == .ipvs || network.family == .v6 {
      for range in network.serviceRanges { planLocalRoute(range) }
    } else {
      for range in network.serviceRanges {
        addDesiredEntry(.route(route(to: range, linkIndex: NetworkLink.loopbackIndex)))
      }
      planLocalRoute(IPRange(only: network.nameServer))
    }
  }

  private mutating func planLocalRoute(_ range: IPRange) {
    var route = route(to: range, linkIndex: NetworkLink.loopbackIndex)
    (route.kind, route.table) = (.local, NetworkRoute.localTable)
    addDesiredEntry(.route(route))
  }

  private mutating func planPodRoutes(of nodes: [String: NodeRecord]) {
    let selection = PeerSelection(among: nodes, network: network, hostAddresses: host.addresses) {
      // With WireGuard, a pod route has no gateway, so also check the route to the node's address.
      existing.contains(.route(route(to: $0.podRange, via: $0)))
        && (host.overlay != .wireguard || existing.contains(.route(tunnelRoute(to: $0))))
    }
    (peers, problems) = (selection.peers, selection.problems)
    if host.tunnelIndex != nil {
      let mark = RoutingEntry.mark
      addDesiredEntry(
        .rule(RoutingRule(.from(network.clusterRange), table: mark, priority: UInt32(mark))))
    }
    for peer in selection.peers {
      if let tunnel = host.tunnelIndex { planTunnelEndpoint(of: tunnel, at: peer) }
      addDesiredEntry(.route(route(to: peer.podRange, via: peer)), for: peer)
    }
  }

  private mutating func planTunnelEndpoint(of tunnel: UInt32, at peer: PeerNode) {
    guard let end = peer.tunnelEndpoint else { return }
    let address = Tunnel.gateway(to: end, for: network.family)
    let hardware = Tunnel.hardwareAddress(ofNode: end)
    for table in Tunnel.neighbourTables(for: network.family) where host.overlay == .vxlan {
      let neighbour = Neighbour(
        table, address: address, hardwareAddress: hardware, linkIndex: tunnel)
      addDesiredEntry(.neighbour(neighbour), for: peer)
    }
    // If the device is deleted, packets must not use the unencrypted route in the main table.
    if host.overlay == .wireguard {
      planUnreachableRoute(IPRange(only: peer.address), table: RoutingEntry.mark)
    }
    addDesiredEntry(.route(tunnelRoute(to: peer)), for: peer)
  }

  /// Returns the route for packets from pods to the peer's own address.
  private func tunnelRoute(to peer: PeerNode) -> NetworkRoute {
    var route = route(to: IPRange(only: peer.address), via: peer)
    route.table = RoutingEntry.mark
    return route
  }

  private mutating func addDesiredEntry(_ entry: RoutingEntry, for peer: PeerNode? = nil) {
    guard desired.insert(entry).inserted, !existing.contains(entry) else { return }
    additions.append(EntryAddition(entry: entry, node: peer?.name))
  }

  private func route(to range: IPRange, via peer: PeerNode) -> NetworkRoute {
    var route = route(to: range, linkIndex: host.tunnelIndex)
    if host.tunnelIndex != nil, host.overlay == .wireguard { return route }
    route.gateway = host.routers[peer.address] ?? peer.address
    if host.tunnelIndex != nil, let end = peer.tunnelEndpoint {
      route.gateway = Tunnel.gateway(to: end, for: network.family)
      route.isOnLink = network.family == .v4
    }
    return route
  }

  /// The nonzero metric gives precedence to a route that the administrator has added.
  private func route(to range: IPRange, linkIndex: UInt32?) -> NetworkRoute {
    var route = NetworkRoute(to: range, linkIndex: linkIndex)
    route.origin = RoutingEntry.mark
    route.metric = UInt32(RoutingEntry.mark)
    route.source = network.nodeAddress
    return route
  }
}
