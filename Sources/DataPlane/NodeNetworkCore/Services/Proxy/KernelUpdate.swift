public import Base
public import NetworkModel

/// One piece of work on the kernel. Its parts are carried out in the order of its fields.
public struct KernelUpdate: Sendable {
  public let services: Services
  /// All nodes, if the routes to them are to be brought up to date.
  public let nodes: [String: NodeRecord]?
  /// The flows to delete once the rules stand. Sooner, an old rule could bring them back.
  public let staleFlows: StaleFlows?
  /// The WireGuard public keys of `nodes`.
  public var wireGuardKeys: [String: WireGuardKey] = [:]
  /// The node's networks, in an order with the whole table.
  public var networks: [NodeNetwork] = []

  public enum Services: Equatable, Sendable {
    /// Write these changes, and end the drains that are due.
    case apply([TableChange])
    /// Read the kernel, and write what differs from this table.
    case synchronize([Frontend: VirtualService])
    /// Do the same only if somebody else may have changed the kernel. Where nothing differs, no
    /// flow is stale either.
    case check([Frontend: VirtualService])
  }
}

/// The result of a `KernelUpdate` that succeeded.
public struct KernelOutcome: Hashable, Sendable {
  /// The number of differences that reading the kernel has shown.
  public var differences = 0
  /// Faults that leave the rest working, such as a node to which no route leads.
  public var problems: [String] = []
  /// The time at which the back end has a drain to look at.
  public var drainDue: Instant?

  public init() {}
}
