public import Base
public import NetworkModel

/// Changes of the network's records, in order. A reader's first batch holds all records.
public struct NetworkBatch: Hashable, Sendable {
  public var changes: [NetworkChange]
  /// The store's revision up to which the reader now knows everything. Versions of a file are
  /// counted from 1.
  public var revision: Int64
  /// Tells whether a stopping pod waits to hear that this revision is in the kernel.
  public var wantsAcknowledgement: Bool
  /// All records of load balancers' addresses, if one of them has changed.
  public var balancers: [IPAddress: BalancerRecord]?
  /// The WireGuard public keys of all nodes, if one of them has changed.
  public var wireGuardKeys: [String: WireGuardKey]?

  public init(_ changes: [NetworkChange], revision: Int64, wantsAcknowledgement: Bool = false) {
    self.changes = changes
    self.revision = revision
    self.wantsAcknowledgement = wantsAcknowledgement
  }
}
