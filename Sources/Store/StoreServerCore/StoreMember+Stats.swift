public import Base
import EtcdAPI
import KVStore
import Raft
import WAL

extension StoreMember {
  public var revision: Int64 { keySpace.revision }

  /// The revision up to which this member's history is compacted; 0 before the first compaction.
  public var compactRevision: Int64 { keySpace.compactRevision }

  public var appliedCommandCount: UInt64 { counters.proposalsApplied }

  public var servedRangeCount: UInt64 { counters.rangesServed }

  public var hasLeader: Bool { raft.leader != nil }

  /// Whether this member and the peers that are connected to it could elect a leader.
  public func hasQuorum(isConnected: (NodeID) -> Bool) -> Bool {
    let voters = raft.configuration.voters
    return voters.count { $0 == configuration.id || isConnected($0) } > voters.count / 2
  }

  public var stats: MemberStats {
    MemberStats(
      role: raft.role, term: raft.term, leader: raft.leader, isCatchingUp: !catchUp.isComplete,
      isLearner: isLearner, lastIndex: raft.lastIndex, durableIndex: raft.durableIndex,
      commitIndex: raft.commitIndex, appliedIndex: applied.index,
      logBytes: UInt64(log.segmentCount) * UInt64(log.configuration.segmentBytes),
      isReady: raft.leader != nil && catchUp.isComplete && !lacksCertificateRoles,
      stall: stalls.stall, isReceivingSnapshot: snapshots.isReceiving, revision: keySpace.revision,
      compactRevision: keySpace.compactRevision, isCompacting: keySpace.hasPendingCompaction,
      keys: keySpace.keyCount, sizeBytes: keySpace.sizeBytes,
      quotaBytes: configuration.limits.quotaBytes, alarms: keySpace.alarms,
      proposalsPending: pendingWrites.count, readsPending: reads.count + catchUp.readCount,
      watchStreams: keySpace.watchStreamCount, watchers: keySpace.watcherCount,
      leases: keySpace.leaseCount, operations: keySpace.counters, counters: counters,
      slowWatchers: keySpace.slowWatcherCount, authRevision: keySpace.authRevision)
  }
}
