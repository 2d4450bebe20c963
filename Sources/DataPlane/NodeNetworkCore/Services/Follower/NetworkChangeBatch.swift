public import Base
public import NetworkModel

/// Ordered changes to the records under `/network/`. The first batch contains all records.
public struct NetworkChangeBatch: Hashable, Sendable {
  public var changes: [NetworkChange]
  /// The store revision that this batch reaches. For a file, it counts the versions from 1.
  public var revision: Int64
  /// Whether a terminating pod is waiting for confirmation that this revision is in the kernel.
  public var wantsAcknowledgement: Bool
  /// All records of load balancers' addresses, if one of them has changed.
  public var balancers: [IPAddress: LoadBalancerAddressRecord]?
  /// The WireGuard public keys of all nodes, if one of them has changed.
  public var wireGuardKeys: [String: WireGuardKey]?

  public init(_ changes: [NetworkChange], revision: Int64, wantsAcknowledgement: Bool = false) {
    self.changes = changes
    self.revision = revision
    self.wantsAcknowledgement = wantsAcknowledgement
  }
}
