public import Base
import EtcdAPI
public import KVStore
public import WAL
public import Raft

/// The configuration of a member. Everything except `limits` and the URLs must stay the same across
/// restarts.
public struct MemberConfiguration: Sendable {
  public struct InitialMember: Equatable, Sendable {
    public let id: NodeID
    public let name: String
    public let peerURLs: [String]

    public init(id: NodeID, name: String, peerURLs: [String]) {
      self.id = id
      self.name = name
      self.peerURLs = peerURLs
    }

    fileprivate var entry: Member { Member(id: id.value, name: name, peerURLs: peerURLs) }
  }

  public var id: NodeID
  public var clusterID: UInt64
  /// All members that the cluster starts with, including this one.
  public var initialMembers: [InitialMember]
  /// The last known member list, or the one received when joining. Nil at the first start of a new
  /// cluster. If it is set, `initialMembers` only needs to contain this member.
  public var memberList: MemberList?
  /// The newest log format that this member advertises. Only tests lower it.
  var format = KVCommand.Kind.newestFormat
  /// `--advertise-client-urls`: published to the cluster at every start.
  public var clientURLs: [String]
  /// The JSON document of certificate roles to apply if the cluster has none. Requests are rejected
  /// until roles are applied.
  public var certificateRoles: Bytes?
  /// Secret random bytes, which become the key for simple tokens if the store has none.
  public var proposedTokenSecret = Bytes()
  /// The server version and storage version that Status reports.
  public var version: String
  public var storageVersion = "3.6.0"
  /// The time between two `.tick` events.
  public var heartbeat: Duration
  /// The minimum election timeout in ticks. The actual timeout is up to twice as long.
  public var electionTicks: Int
  public var limits: MemberLimits
  /// The bytes of log entries retained after a checkpoint, so that slow members need no snapshot. A
  /// leader retains more for followers that it knows to be behind, so this matters after a leader
  /// change.
  public var logTailBytesMax = 1 << 20
  /// The bytes of log entries that a leader retains while a follower still needs them.
  public var logCatchUpBytesMax = 64 << 20
  /// The key space settings, which must be the same on every member.
  public var keySpace: KeySpaceConfiguration
  public var wal: WriteAheadLog.Configuration
  /// The encryption keys, which may differ between members. Each start re-encrypts the directory
  /// with the current key.
  public var encryption = EncryptionAtRest()
  public var raftBug: RaftPlantedBug?

  public static let etcdVersion = "3.6.13"

  public init(
    id: NodeID, clusterID: UInt64, initialMembers: [InitialMember], clientURLs: [String] = [],
    certificateRoles: Bytes? = nil, version: String = etcdVersion,
    heartbeat: Duration = .milliseconds(100), electionTicks: Int = 10,
    limits: MemberLimits = MemberLimits(),
    keySpace: KeySpaceConfiguration = KeySpaceConfiguration(),
    wal: WriteAheadLog.Configuration = WriteAheadLog.Configuration()
  ) {
    precondition(initialMembers.contains { $0.id == id }, "a member is one of its cluster's")
    self.id = id
    self.clusterID = clusterID
    self.initialMembers = initialMembers
    self.clientURLs = clientURLs
    self.certificateRoles = certificateRoles
    self.version = version
    self.heartbeat = heartbeat
    self.electionTicks = electionTicks
    self.limits = limits
    self.keySpace = keySpace
    self.wal = wal
  }

  var initialMemberList: MemberList {
    memberList ?? MemberList(members: initialMembers.map(\.entry))
  }

  /// This member's name and peer URLs, as configured at startup.
  var localMember: Member { initialMembers.filter { $0.id == id }.map(\.entry)[0] }

  /// The record that this member publishes about itself.
  var localRecord: MemberRecord {
    var member = localMember
    member.clientURLs = clientURLs
    return MemberRecord(member: member, format: format)
  }

  /// The request timeout. As in etcd, it is 5 s for the disk and network plus two election
  /// timeouts.
  public var requestTimeout: Duration { .seconds(5) + electionTimeout + electionTimeout }

  /// The election timeout. It is computed from attoseconds, because every `StoreMember.step` needs
  /// it and `Duration`'s `*` operator runs slow generic code.
  var electionTimeout: Duration {
    Duration(attoseconds: heartbeat.attoseconds * Int128(electionTicks))
  }
}

/// The limits of a member's queues, and of its work in one call of `StoreMember.step`.
public struct MemberLimits: Equatable, Sendable {
  /// `--quota-backend-bytes`.
  public var quotaBytes: UInt64 = Limits.quotaBackendBytes
  /// `--max-txn-ops`.
  public var transactionOperationsMax = Limits.transactionOperationsMax
  /// `--max-request-bytes`. Larger requests fail with `request is too large`. At most
  /// `requestBytesCeiling`, because a request must fit in one log entry and one peer frame.
  public var requestBytesMax = Limits.requestBytesMax
  /// The maximum number of pending requests. Further ones fail with `too many requests`.
  public var requestsPendingMax = 100_000
  /// The maximum size of the writes that wait to be proposed. Further requests are rejected.
  public var queuedWriteBytesMax = 64 << 20
  /// The maximum size of the commands in one log entry. A single larger command is still proposed.
  public var batchBytesMax = 1 << 20
  /// The payload bytes applied in one `StoreMember.step` (about 2 ms), but at least one entry.
  public var appliedBytesPerStep = 256 << 10
  /// The number of keys that a DeleteRange deletes in one `StoreMember.step` (about 2 ms).
  public var deletedKeysPerStep = 4096
  /// The log growth that triggers a checkpoint of a small store. These entries stay in memory, and
  /// a restart replays them.
  public var checkpointLogBytes: UInt64 = 2 << 20
  /// The size of one checkpoint write, which bounds how long a log write waits for the disk.
  public var checkpointWriteBytes = 1 << 20
  /// The size of a snapshot chunk, and the number of chunks in flight.
  public var snapshotChunkBytes = 512 << 10
  public var snapshotChunksInFlight = 4
  /// The bytes of read responses and of watch responses that one `StoreMember.step` writes. Each
  /// may be exceeded by one message.
  public var readBytesPerStep = 1 << 20
  public var watchBytesPerStep = 1 << 20
  /// The bytes of history that a compaction processes in one `StoreMember.step`.
  public var compactionBytesPerStep = 1 << 20
  /// The automatic compaction policy. If members differ, the leader's applies.
  public var autoCompaction = AutoCompactionPolicy.off
  /// etcd's `--watch-progress-notify-interval`.
  public var watchProgressPeriod: Duration = .seconds(600)
  /// The minimum time between writes of the peers' disk watermarks. A disconnect causes an
  /// immediate write.
  public var watermarkWritePeriod = Duration.seconds(5)
  /// `--corrupt-check-time`: the time between comparisons of the hash with other members.
  public var hashCheckPeriod = Duration.seconds(300)
  /// etcd's `InitialCorruptCheck`: clients are served only after the first comparison.
  public var requiresInitialHashCheck = false
  /// `--max-learners`. If members differ, the leader's value applies.
  public var learnersMax = 1
  /// The minimum lease TTL in seconds. As in etcd, it is 1.5 election timeouts, rounded up.
  public var leaseSecondsMin: Int64 = 2

  /// The largest request that fits into a log segment and a peer frame.
  public static let requestBytesCeiling = 15 << 20

  public init() {}

  /// Returns the log growth that triggers a checkpoint. It is up to four times as large for a large
  /// store, where each checkpoint costs more and the entries are a small part of the memory.
  func checkpointInterval(forStoreBytes storeBytes: UInt64) -> UInt64 {
    max(checkpointLogBytes, min(storeBytes / 64, checkpointLogBytes) * 4)
  }
}
