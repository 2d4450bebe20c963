public import Base
public import NetworkModel

/// One update of the kernel's state. Its parts are applied in the order of the fields.
public struct KernelUpdate: Sendable {
  public let services: ServiceUpdate
  /// All nodes, if the routes to them must be updated.
  public let nodes: [String: NodeRecord]?
  /// The flows to delete after the rules are written. If they were deleted earlier, an old rule
  /// could recreate them.
  public let staleFlows: StaleFlows?
  public var wireGuardKeys: [String: WireGuardKey] = [:]
  /// The node's networks. Set only in an update with the complete table.
  public var networks: [NodeNetworkSettings] = []

  public enum ServiceUpdate: Equatable, Sendable {
    /// Write these changes, and finish the drains that are due.
    case apply([ServiceTableChange])
    /// Read the kernel's state, and write the differences from this table.
    case synchronize([Frontend: VirtualService])
    /// Like `synchronize`, but only if another program may have changed the kernel. If nothing
    /// differs, no flow is stale.
    case check([Frontend: VirtualService])
  }
}

/// The result of a `KernelUpdate` that succeeded.
public struct KernelUpdateResult: Hashable, Sendable {
  public var differences = 0
  public var problems: [String] = []
  public var drainDue: Instant?

  public init() {}
}
