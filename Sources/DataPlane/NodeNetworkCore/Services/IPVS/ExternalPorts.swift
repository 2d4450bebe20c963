import Base
public import Netlink

/// Plans the routing that brings the packets for external addresses to IPVS.
///
/// IPVS sees only packets that are delivered to the host. If a whole external address were local,
/// every node would answer ARP for it and offer its own servers there. So a rule picks out each
/// Service's port, and leads to a table in which everything is local:
///
///     108:  to 203.0.113.7 ipproto tcp dport 80 lookup 108
///     local default dev lo table 108
public struct ExternalPorts: Sendable {
  /// Send these before IPVS changes, and `additions` after it: a port that is local without its
  /// service would lead to a server of the host.
  public private(set) var deletions = NetlinkBatch()
  public private(set) var additions = NetlinkBatch()

  /// The number of the table, which is also its route's `proto` and its rules' priority.
  private static let mark: UInt8 = 108

  /// Plans changes of a table that the kernel holds.
  public init(_ changes: [TableChange]) {
    for change in changes {
      let old = change.old.flatMap { Self.rule(for: change.frontend, $0) }
      let new = change.new.flatMap { Self.rule(for: change.frontend, $0) }
      if let old, new == nil { deletions.add(old.deletion) }
      if let new, old == nil { additions.add(new.addition) }
    }
  }

  /// Plans the way from the kernel's rules and routes to those that `table` needs.
  public init(
    from rules: [RoutingRule], _ routes: [NetworkRoute], to table: [Frontend: VirtualService],
    network: NodeNetwork
  ) {
    let route = Self.route(network)
    let rows = table.filter { $0.value.kind == .externalIP }.sorted { $0.key < $1.key }
    let desired = rows.compactMap(Self.rule)
    let unchanged = Set(rules).intersection(desired)
    self.init(removingFrom: rules.filter { !unchanged.contains($0) }, routes.filter { $0 != route })
    if !routes.contains(route) { additions.add(route.addition) }
    for rule in desired where !unchanged.contains(rule) { additions.add(rule.addition) }
  }

  /// Plans the removal of those that are ours.
  public init(removingFrom rules: [RoutingRule], _ routes: [NetworkRoute]) {
    for rule in rules where rule.table == Self.mark && rule.priority == Self.mark {
      if case .to = rule.selector { deletions.add(rule.deletion) }
    }
    for route in routes where route.table == Self.mark && route.origin == Self.mark {
      deletions.add(route.deletion)
    }
  }

  private static func rule(for frontend: Frontend, _ row: VirtualService) -> RoutingRule? {
    // The host cannot send ICMP from an address that is not its own, so a datagram without an
    // endpoint is left to be refused on its way through.
    guard row.kind == .externalIP, frontend.transport != .udp || !row.backends.isEmpty else {
      return nil
    }
    return RoutingRule(
      .to(frontend.endpoint, frontend.transport), table: mark, priority: UInt32(mark))
  }

  private static func route(_ network: NodeNetwork) -> NetworkRoute {
    var route = NetworkRoute(to: IPRange(all: network.family), linkIndex: NetworkLink.loopbackIndex)
    (route.kind, route.table, route.origin) = (.local, mark, mark)
    // The host's own clients would else send from the external address.
    route.source = network.nodeAddress
    // IPv6 has no route without a metric.
    if network.family == .v6 { route.metric = UInt32(mark) }
    return route
  }
}
