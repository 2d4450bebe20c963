public import Base
import Netlink
public import NetworkModel

/// The differences between the routes that a node has and those that it needs for one family:
///
///     unreachable 10.96.0.0/16, 10.244.0.0/16    nothing leaves by the default gateway
///     local 10.96.0.0/16 dev lo                  IPVS sees only packets for the host
///     10.96.0.0/16 dev lo, local 10.96.0.10      nftables sees only packets that have a route
///     10.244.1.0/24 via NODE                     for each other node; with VXLAN on the tunnel
///
/// With VXLAN a table of its own also leads the pods' packets for other nodes into the tunnel. So
/// an answer takes the way of its question, and the network below never sees a pod's address.
public struct RoutePlan: Sendable {
  /// These go first, because the kernel might take a new route for one that is to be deleted.
  public private(set) var deletions: [RoutingEntry] = []
  public private(set) var additions: [Addition] = []
  /// A sentence for each node that gets no route.
  public private(set) var problems: [String] = []
  private let network: NodeNetwork
  private let present: Set<RoutingEntry>
  private var wanted: Set<RoutingEntry> = []

  public struct Addition: Equatable, Sendable {
    public let entry: RoutingEntry
    /// The other node that the entry leads to; nil for one that this node cannot do without.
    public let node: String?
  }

  /// The state of the host, as it was just read.
  public struct Host: Sendable {
    let entries: [RoutingEntry]
    let addresses: Set<IPAddress>
    let tunnelIndex: UInt32?

    /// Without a tunnel, pods are reached by host routes.
    public init(entries: [RoutingEntry], addresses: Set<IPAddress>, tunnelIndex: UInt32?) {
      self.entries = entries
      self.addresses = addresses
      self.tunnelIndex = tunnelIndex
    }
  }

  /// Any other route to the same range wins against this metric.
  private static let lastResort: UInt32 = 1 << 29

  /// `nodes` is nil where somebody else routes between the nodes' pods.
  public init(_ network: NodeNetwork, mode: ProxyMode, nodes: [String: NodeRecord]?, host: Host) {
    self.network = network
    present = Set(host.entries)
    wantDeadEnd(network.serviceRange)
    if nodes != nil { wantDeadEnd(network.clusterRange) }
    wantServices(mode)
    if let nodes { wantPods(of: nodes, on: host) }
    deletions = host.entries.filter { !wanted.contains($0) }
  }

  private mutating func wantDeadEnd(_ range: IPRange) {
    var route = route(to: range, linkIndex: nil)
    (route.kind, route.metric, route.source) = (.unreachable, Self.lastResort, nil)
    want(.route(route))
  }

  private mutating func wantServices(_ mode: ProxyMode) {
    // IPv6 takes any other route through `lo` for a dead end.
    if mode == .ipvs || network.family == .v6 {
      wantLocal(network.serviceRange)
    } else {
      want(.route(route(to: network.serviceRange, linkIndex: NetworkLink.loopbackIndex)))
      wantLocal(IPRange(only: network.nameServer))
    }
  }

  private mutating func wantLocal(_ range: IPRange) {
    var route = route(to: range, linkIndex: NetworkLink.loopbackIndex)
    (route.kind, route.table) = (.local, NetworkRoute.localTable)
    want(.route(route))
  }

  private mutating func wantPods(of nodes: [String: NodeRecord], on host: Host) {
    let tunnel = host.tunnelIndex
    let choice = PeerChoice(among: nodes, network: network, hostAddresses: host.addresses) {
      present.contains(.route(route(to: $0.podRange, via: $0, tunnel: tunnel)))
    }
    problems = choice.problems
    if tunnel != nil {
      let mark = RoutingEntry.mark
      want(.rule(RoutingRule(.from(network.clusterRange), table: mark, priority: UInt32(mark))))
    }
    for peer in choice.peers {
      if let tunnel { wantFarEnd(of: tunnel, at: peer) }
      want(.route(route(to: peer.podRange, via: peer, tunnel: tunnel)), for: peer)
    }
  }

  private mutating func wantFarEnd(of tunnel: UInt32, at peer: Peer) {
    guard let end = peer.tunnelEnd else { return }
    let (address, hardware) = (
      Tunnel.gateway(to: end, for: network.family), Tunnel.hardwareAddress(ofNode: end)
    )
    for table in Tunnel.neighbourTables(for: network.family) {
      let neighbour = Neighbour(
        table, address: address, hardwareAddress: hardware, linkIndex: tunnel)
      want(.neighbour(neighbour), for: peer)
    }
    var route = route(to: IPRange(only: peer.address), via: peer, tunnel: tunnel)
    route.table = RoutingEntry.mark
    want(.route(route), for: peer)
  }

  private mutating func want(_ entry: RoutingEntry, for peer: Peer? = nil) {
    guard wanted.insert(entry).inserted, !present.contains(entry) else { return }
    additions.append(Addition(entry: entry, node: peer?.name))
  }

  private func route(to range: IPRange, via peer: Peer, tunnel: UInt32?) -> NetworkRoute {
    var route = route(to: range, linkIndex: tunnel)
    route.gateway = peer.address
    if tunnel != nil, let end = peer.tunnelEnd {
      route.gateway = Tunnel.gateway(to: end, for: network.family)
      route.isOnLink = network.family == .v4
    }
    return route
  }

  /// With a metric of its own, the route stands behind one that the host's owner has added.
  private func route(to range: IPRange, linkIndex: UInt32?) -> NetworkRoute {
    var route = NetworkRoute(to: range, linkIndex: linkIndex)
    route.origin = RoutingEntry.mark
    route.metric = UInt32(RoutingEntry.mark)
    route.source = network.nodeAddress
    return route
  }
}
