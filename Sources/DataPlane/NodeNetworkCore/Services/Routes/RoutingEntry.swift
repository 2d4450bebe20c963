import Base
public import Netlink

/// One of the things that a proxy keeps in the kernel's tables for routing.
public enum RoutingEntry: Hashable, Sendable, CustomStringConvertible {
  case route(NetworkRoute)
  case neighbour(Neighbour)
  case rule(RoutingRule)

  /// Marks what is ours: it is the routes' `proto` and metric, and the number of our table and of
  /// its rule. It is the letter k.
  static let mark: UInt8 = 107

  /// The priority of the rules that send the cluster's own ranges to the main table.
  static let mainRulePriority: UInt32 = 106

  /// Whether the cluster also works without the entry, unless the host uses policy routing.
  public var isOptional: Bool {
    guard case .rule(let rule) = self, case .toRange = rule.selector else { return false }
    return rule.table == NetworkRoute.mainTable && rule.priority == Self.mainRulePriority
  }

  /// Picks ours from all that the kernel has, in the form in which a `RoutePlan` names them.
  public static func managed(
    routes: [NetworkRoute], rules: [RoutingRule], neighbours: [Neighbour], tunnelIndex: UInt32?
  ) -> [RoutingEntry] {
    var entries = rules.filter { $0.table == mark && $0.priority == mark }.map(Self.rule)
    entries += rules.map(Self.rule).filter(\.isOptional)
    for var route in routes where route.origin == mark {
      // The kernel has found the gateway's link by itself.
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
