/// Counts of the operations that this member has applied, for metrics. They are not replicated.
public struct KeySpaceCounters: Sendable {
  /// The number of puts. This count and `deletes` include the operations inside transactions.
  public internal(set) var puts: UInt64 = 0
  public internal(set) var deletes: UInt64 = 0
  public internal(set) var leasesGranted: UInt64 = 0
  public internal(set) var leasesRenewed: UInt64 = 0
  /// Includes expired leases, as in etcd.
  public internal(set) var leasesRevoked: UInt64 = 0
  public internal(set) var leasesExpired: UInt64 = 0
  /// The number of transactions that can write. Read-only transactions are served as reads and not
  /// counted.
  public internal(set) var transactions: UInt64 = 0
}

extension KeySpace {
  /// The number of watchers that have fallen behind and read from the history.
  public var slowWatcherCount: Int { hub.count - hub.syncedCount }
}
