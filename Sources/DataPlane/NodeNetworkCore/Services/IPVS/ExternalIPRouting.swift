import Base
public import Netlink

/// Plans the policy routing that delivers packets for external IPs to IPVS.
///
/// IPVS sees only packets that are delivered locally. If an entire external IP were local, every
/// node would answer ARP for it and expose its own servers on it. A rule therefore matches each
/// Service port, and selects a table in which all addresses are local:
///
///     108:  to 203.0.113.7 ipproto tcp dport 80 lookup 108
///     local default dev lo table 108
public struct ExternalIPRouting: Sendable {
  /// Send these before the IPVS changes, and `additions` after them. A port that is local but has
  /// no IPVS service would reach a server on the host.
  public private(set) var deletions = NetlinkBatch()
  public private(set) var additions = NetlinkBatch()

  /// The number of the table, which is also its route's `proto` and its rules' priority.
  private static let mark: UInt8 = 108

  /// Plans incremental changes. The kernel must already be in sync with the previous service table.
  public init(_ changes: [ServiceTableChange]) {
    for change in changes {
      let old = change.old.flatMap { Self.rule(for: change.frontend, $0) }
      let new = change.new.flatMap { Self.rule(for: change.frontend, $0) }
      if let old, new == nil { deletions.add(old.deletion) }
      if let new, old == nil { additions.add(new.addition) }
    }
  }

  /// Plans the changes from the kernel's rules and routes to those that `table` needs.
  public init(
    from rules: [RoutingRule], _ routes: [NetworkRoute], to table: [Frontend: VirtualService],
    network: NodeNetworkSettings
  ) {
    let route = Self.localRoute(network)
    let rows = table.filter { $0.value.kind == .externalIP }.sorted { $0.key < $1.key }
    let desired = rows.compactMap(Self.rule)
    let unchanged = Set(rules).intersection(desired)
    self.init(removingFrom: rules.filter { !unchanged.contains($0) }, routes.filter { $0 != route })
    if !routes.contains(route) { additions.add(route.addition) }
    for rule in desired where !unchanged.contains(rule) { additions.add(rule.addition) }
  }

  /// Plans the removal of the rules and routes that the proxy created.
  public init(removingFrom rules: [RoutingRule], _ routes: [NetworkRoute]) {
    for rule in rules where rule.table == Self.mark && rule.priority == Self.mark {
      if case .to = rule.selector { deletions.add(rule.deletion) }
    }
    for route in routes where route.table == Self.mark && route.origin == Self.mark {
      deletions.add(route.deletion)
    }
  }

  private static func rule(for frontend: Frontend, _ row: VirtualService) -> RoutingRule? {
    // A UDP frontend without endpoints gets no rule, so that its datagrams are rejected in the
    // forward path. The host cannot send ICMP errors from an address that it does not own.
    guard row.kind == .externalIP, frontend.transport != .udp || !row.backends.isEmpty else {
      return nil
    }
    return RoutingRule(
      .to(frontend.endpoint, frontend.transport), table: mark, priority: UInt32(mark))
  }

  private static func localRoute(_ network: NodeNetworkSettings) -> NetworkRoute {
    var route = NetworkRoute(to: IPRange(all: network.family), linkIndex: NetworkLink.loopbackIndex)
    (route.kind, route.table, route.origin) = (.local, mark, mark)
    // Set the source address, because clients on the host would otherwise use the external IP as
    // their source.
    route.source = network.nodeAddress
    // An IPv6 route always has a metric.
    if network.family == .v6 { route.metric = UInt32(mark) }
    return route
  }
}
