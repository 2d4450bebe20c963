public import Base
public import EtcdAPI
public import KVStore
public import Raft

/// A member's state for health checks and metrics.
public struct MemberStats: Sendable {
  public var role: Role
  public var term: Term
  public var leader: NodeID?
  /// Whether the member has just started and is not up to date yet, so that reads and watches wait.
  public var isCatchingUp: Bool
  public var isLearner: Bool
  public var lastIndex: LogIndex
  public var durableIndex: LogIndex
  public var commitIndex: LogIndex
  public var appliedIndex: LogIndex
  /// The size of the log's files on disk.
  public var logBytes: UInt64
  /// Whether the member has a leader, has caught up, and has applied the initial certificate roles.
  public var isReady: Bool
  public var stall: StallReason?
  public var isReceivingSnapshot: Bool

  public var revision: Int64
  public var compactRevision: Int64
  /// Whether a compaction is still releasing space.
  public var isCompacting: Bool
  public var keys: Int
  /// The size of the data, its history and the index. It includes no space that a defragmentation
  /// would release, so it is also etcd's size in use.
  public var sizeBytes: UInt64
  public var quotaBytes: UInt64
  /// The active alarms, ordered by member, then by kind.
  public var alarms: [AlarmMember]

  /// The pending writes of this member's own clients.
  public var proposalsPending: Int
  public var readsPending: Int

  public var watchStreams: Int
  public var watchers: Int
  public var leases: Int

  public var operations: KeySpaceCounters
  public var counters: MemberCounters
  public var slowWatchers: Int
  public var authRevision: UInt64
}

/// A member's counters for metrics. They start at zero with the process.
public struct MemberCounters: Sendable {
  public var leaderChanges: UInt64 = 0
  /// The commands in applied batches, from all members.
  public var proposalsApplied: UInt64 = 0
  /// The writes of this member's own clients that failed.
  public var proposalsFailed: UInt64 = 0
  public var readsFailed: UInt64 = 0
  /// Read index requests that failed, for example at a leader change, and were sent again.
  public var readsRetried: UInt64 = 0
  public var ranges: UInt64 = 0
  public var readOnlyTransactions: UInt64 = 0
  public var watchEvents: UInt64 = 0
  var rangesServed: UInt64 = 0
  private var lastLeader: NodeID?

  mutating func countLeaderChange(leader: NodeID?) {
    if leader != nil, leader != exchange(&lastLeader, with: leader) { leaderChanges += 1 }
  }
}
