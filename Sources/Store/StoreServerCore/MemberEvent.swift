public import Base
public import KVStore
public import Raft

/// An input to a `StoreMember`.
public enum MemberEvent: Sendable, CoreEvent {
  /// The process has started serving.
  case started
  /// One `--heartbeat-interval` has passed.
  case tick
  /// Continue the deferred work (`StoreMember.hasBacklog`).
  case resume
  /// The process is about to exit, so transfer leadership to another member if possible.
  case transferLeadership
  case client(ClientEvent)
  /// A frame from an authenticated peer: the concatenated chunks of one `MemberEffect.send`.
  case received(Bytes, from: NodeID)
  case connected(NodeID)
  case disconnected(NodeID)
  /// A peer has rejected the connection, because this member was removed from the cluster.
  case removed
  /// A member of this cluster responded at the address of a former member, and sent its member
  /// list.
  case memberListReceived(MemberList)
  /// This peer's data is outdated, and it requests to be replaced with a new member ID.
  case replacementRequested(NodeID)
  case diskCompleted(DiskRequestID)
  case diskFailed(DiskRequestID, DiskError)
  /// One of `StoreMember.storedFiles` is missing, or does not match its checksums.
  case verificationFailed(FilePath)
}

/// An action that the server must perform for a `StoreMember`. Effects are ordered.
public enum MemberEffect: Sendable {
  /// Submit the operations to the disk, then deliver `.diskCompleted` or `.diskFailed`.
  case disk([DiskOperation], DiskRequestID)
  /// Send one frame. Its chunks may share storage with other frames and with the log.
  case send([Bytes], to: NodeID)
  /// Immediately store the ID of the last applied entry where it survives a process exit, because
  /// the effects that follow show that entry's state to clients.
  case mark(AppliedEntryMark)
  case reply(ReplyBatch)
  /// Hash or verify a password on another thread.
  case password(PasswordJob)
  /// Persist the member list for the next start, then connect to these peers.
  case peers(PeerSet)
  /// Deliver `.resume` at this time, or soon after.
  case wake(at: Instant)
  /// An event for the log and the metrics only.
  case report(MemberNotification)
  /// Stop the process, because continuing would be unsafe. No further effect follows.
  case stop(StopReason)
}

/// An event of a `StoreMember` that the server logs or counts in a metric.
public enum MemberNotification: Equatable, Sendable {
  case roleChanged(RoleChange)
  /// This member is the leader, and has proposed an automatic compaction.
  case autoCompactionStarted(revision: Int64)
  /// A compaction has finished and released its memory.
  case compacted(revision: Int64)
  case checkpointed(LogIndex, bytes: UInt64)
  /// A peer needs compacted entries, and was offered a checkpoint at this index or later.
  case snapshotOffered(to: NodeID, LogIndex)
  /// A received segment file of a snapshot is durable. Call `StoreMember.mapReceivedSegment` to
  /// free the copy in memory.
  case segmentReceived(SegmentID, FilePath)
  case snapshotInstalled(LogIndex)
  /// Disk writes or commits have become overdue, or are no longer overdue if the value is nil.
  case stallChanged(StallReason?)
  case authChanged(AuthAuditEntry)
  case roundTrip(to: NodeID, Duration)
  /// A peer sent a frame that this release cannot decode.
  case malformedFrame(from: NodeID, PeerFrameError)
  case peerDamaged(NodeID)
  case hashMismatch(NodeID, revision: Int64)
}

public enum StopReason: Equatable, Sendable {
  /// A write or sync failed. The kernel may have dropped the unsynced data, so the log is unusable.
  case disk(DiskError)
  case removed
  /// The cluster knows this member, but its log is empty, so its data directory was lost. It must
  /// be removed from the cluster and added again.
  case alreadyBootstrapped
  /// This member's log ends before an index that it acknowledged to a peer, so the data directory
  /// is an older copy. The member must be replaced.
  case rolledBack(acknowledged: LogIndex, actual: LogIndex)
  /// The committed entry or snapshot at this index cannot be decoded. Skipping it would make this
  /// member diverge.
  case undecodable(LogIndex)
  /// This file is damaged or missing. Call `StoreMember.rewriteFiles`, then restart the member.
  case damaged(FilePath)
  /// A majority of the voters agrees on a different hash. The member must be replaced.
  case diverged(revision: Int64)
}
