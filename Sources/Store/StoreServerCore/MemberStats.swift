public import Base
public import EtcdAPI
public import KVStore
public import Raft

/// A member's state for health checks and metrics. Counters start at zero with the process.
public struct MemberStats: Sendable {
  public var role: Role
  public var term: Term
  public var leader: NodeID?
  /// This process has just begun and looks for what its last one had: reads and watches wait.
  public var isCatchingUp: Bool
  public var leaderChanges: UInt64
  public var isLearner: Bool
  public var lastIndex: LogIndex
  public var durableIndex: LogIndex
  public var commitIndex: LogIndex
  public var appliedIndex: LogIndex
  /// The log's files, in bytes on disk.
  public var logBytes: UInt64
  /// A leader is known, and the certificate roles that the cluster was set up with are in force.
  public var isReady: Bool
  public var stall: Stall?
  public var isReceivingSnapshot: Bool

  public var revision: Int64
  public var compactRevision: Int64
  /// A compaction has not yet given back all that it can.
  public var isCompacting: Bool
  public var keys: Int
  /// The size of the data, its history and the index. It includes no space that a defragmentation
  /// would release, so it is also etcd's size in use.
  public var sizeBytes: UInt64
  public var quotaBytes: UInt64
  /// Raised alarms, ordered by member, then by kind.
  public var alarms: [AlarmMember]

  /// Writes without an answer, of this member's own clients.
  public var proposalsPending: Int
  /// Commands of committed batches, whoever proposed them.
  public var proposalsCommitted: UInt64
  public var proposalsApplied: UInt64
  /// Own clients' writes that ended in an error.
  public var proposalsFailed: UInt64
  public var readsPending: Int
  public var readsFailed: UInt64
  /// Range requests taken.
  public var ranges: UInt64

  public var watchStreams: Int
  public var watchers: Int
  public var leases: Int

  public var operations: KeySpaceCounters
  public var readOnlyTransactions: UInt64
  /// Read index requests that failed, for example at a leader change, and were sent again.
  public var readsRetried: UInt64
  public var watchEvents: UInt64
  public var slowWatchers: Int
  public var authRevision: UInt64
}
