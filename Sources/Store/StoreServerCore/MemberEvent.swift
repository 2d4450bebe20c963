public import Base
public import KVStore
public import Raft

/// What can happen to a member.
public enum MemberEvent: Sendable, CoreEvent {
  /// The process has begun to serve.
  case started
  /// One `--heartbeat-interval` has passed.
  case tick
  /// Go on with work that was put off for the sake of others (`StoreMember.hasBacklog`).
  case resume
  /// The process is about to end: hand leadership to another member, if there is one.
  case transferLeadership
  case client(ClientEvent)
  /// A frame from an authenticated peer: the pieces of one `MemberEffect.send`, joined.
  case received(Bytes, from: NodeID)
  case connected(NodeID)
  case disconnected(NodeID)
  /// A peer has refused the connection, because this member was removed from the cluster.
  case removed
  /// A member of this cluster answers at the address of a former one, and has told its roster.
  case memberListReceived(MemberList)
  /// This peer has found its disk to be an older copy, and wants a successor in its place.
  case replacementRequested(NodeID)
  case diskCompleted(DiskToken)
  case diskFailed(DiskToken, DiskError)
  /// One of `StoreMember.storedFiles` is missing, or does not match its checksums.
  case verificationFailed(FilePath)
}

/// What a member wants done, in order.
public enum MemberEffect: Sendable {
  /// Submit; answer `.diskCompleted` or `.diskFailed`.
  case disk([DiskOperation], DiskToken)
  /// One frame, in pieces that other peers' frames and the log may share.
  case send([Bytes], to: NodeID)
  /// Keep this at once where it outlives the process: the effects behind it show what it tells of.
  case mark(AppliedMark)
  case reply(ReplyBatch)
  /// Do this on another thread.
  case password(PasswordJob)
  /// Talk to these from now on. Make their roster durable first, for the next start.
  case peers(Peers)
  /// Step `.resume` at this time, or soon after.
  case wake(at: Instant)
  /// For the log and the metrics; nothing depends on it.
  case report(MemberReport)
  /// Stop the process: going on could break a promise. Nothing follows.
  case stop(StopReason)
}

public enum MemberReport: Equatable, Sendable {
  case roleChanged(RoleChange)
  /// This member leads, and compacts by itself what is older than is to be kept.
  case autoCompactionStarted(revision: Int64)
  /// What a compaction removed is gone from this member's memory.
  case compacted(revision: Int64)
  case checkpointed(LogIndex, bytes: UInt64)
  /// A peer lacks entries that are gone: it was offered the newest checkpoint, at least this one.
  case snapshotOffered(to: NodeID, LogIndex)
  /// A file of a snapshot is durable. `StoreMember.mapReceived` frees its memory.
  case segmentReceived(SegmentID, FilePath)
  case snapshotInstalled(LogIndex)
  /// A stall has begun, or has ended if it is nil.
  case stallChanged(Stall?)
  case authChanged(AuthAudit)
  /// A peer has answered a question after this time.
  case roundTrip(to: NodeID, Duration)
  /// A peer sent bytes that are no frame of this version.
  case malformedFrame(from: NodeID, PeerFrameError)
  /// A peer has reported that its data is damaged.
  case peerDamaged(NodeID)
  /// A peer has a different key-value hash at this revision.
  case hashMismatch(NodeID, revision: Int64)
}

public enum StopReason: Equatable, Sendable {
  /// A write or sync failed: what is durable is no longer known (fsyncgate), so the log is
  /// poisoned.
  case disk(DiskError)
  /// This member was removed from the cluster.
  case removed
  /// The cluster knows this member, whose log is empty: its data directory was lost. It must be
  /// removed from the cluster and added anew.
  case alreadyBootstrapped
  /// A peer knows that this member's disk was further than it is: the data directory is an older
  /// copy. The member must be replaced.
  case rolledBack(acknowledged: LogIndex, actual: LogIndex)
  /// The entry or snapshot at this index is committed, and cannot be read: going on would diverge.
  case undecodable(LogIndex)
  /// This file is damaged or missing. Call `StoreMember.rewriteFiles`, then restart the member.
  case damaged(FilePath)
  /// A majority of the voters agrees on a different hash. The member must be replaced.
  case diverged(revision: Int64)
}
