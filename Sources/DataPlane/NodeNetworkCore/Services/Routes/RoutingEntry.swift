import Base
public import Netlink

/// A route, neighbor entry or routing rule that the proxy manages in the kernel.
public enum RoutingEntry: Hashable, Sendable, CustomStringConvertible {
  case route(NetworkRoute)
  case neighbour(Neighbour)
  case rule(RoutingRule)

  /// The number that identifies the proxy's entries. It is used as the `proto` and metric of
  /// routes, and as the table number and rule priority. It is the ASCII code of k.
  static let mark: UInt8 = 107

  /// The priority of the rules that send the cluster's own ranges to the main table.
  static let mainRulePriority: UInt32 = 106

  /// Whether the entry is needed only on a host that uses policy routing.
  public var isOptional: Bool {
    guard case .rule(let rule) = self, case .toRange = rule.selector else { return false }
    return rule.table == NetworkRoute.mainTable && rule.priority == Self.mainRulePriority
  }

  /// Returns the entries that the proxy manages, normalized to the form that `RoutePlan` uses.
  public static func managedEntries(
    routes: [NetworkRoute], rules: [RoutingRule], neighbours: [Neighbour], tunnelIndex: UInt32?
  ) -> [RoutingEntry] {
    var entries = rules.filter { $0.table == mark && $0.priority == mark }.map(Self.rule)
    entries += rules.map(Self.rule).filter(\.isOptional)
    for var route in routes where route.origin == mark {
      // The kernel resolved the gateway's link itself, so the plan does not specify it.
      if route.gateway?.isUnicast == true, !route.isOnLink { route.linkIndex = nil }
      entries.append(.route(route))
    }
    return entries + neighbours.filter { $0.linkIndex == tunnelIndex }.map(Self.neighbour)
  }

  public var addition: NetlinkMessage {
    switch self {
    case .route(let route): route.replacement
    case .neighbour(let neighbour): neighbour.replacement
    case .rule(let rule): rule.addition
    }
  }

  public var deletion: NetlinkMessage {
    switch self {
    case .route(let route): route.deletion
    case .neighbour(let neighbour): neighbour.deletion
    case .rule(let rule): rule.deletion
    }
  }

  public var description: String {
    switch self {
    case .route(let route):
      "the route to \(route.range)" + (route.gateway.map { " via \($0)" } ?? "")
    case .neighbour(let neighbour): "the VXLAN neighbor entry for \(neighbour.address)"
    case .rule(let rule): "the routing rule for table \(rule.table)"
    }
  }
}
