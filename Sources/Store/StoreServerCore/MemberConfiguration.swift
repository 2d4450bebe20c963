public import Base
import EtcdAPI
public import KVStore
public import WAL
public import Raft

/// What a member is started with. Everything but `limits` and the URLs must stay the same over its
/// restarts.
public struct MemberConfiguration: Sendable {
  /// A member of the cluster's first configuration.
  public struct InitialMember: Equatable, Sendable {
    public let id: NodeID
    public let name: String
    public let peerURLs: [String]

    public init(id: NodeID, name: String, peerURLs: [String]) {
      self.id = id
      self.name = name
      self.peerURLs = peerURLs
    }

    fileprivate var entry: Member {
      var member = Member()
      (member.id, member.name, member.peerURLs) = (id.value, name, peerURLs)
      return member
    }
  }

  public var id: NodeID
  public var clusterID: UInt64
  /// All members that the cluster starts with, this one included.
  public var initialMembers: [InitialMember]
  /// The roster that this member knew last, or was told when it joined; nil for a founder's first
  /// start. Where there is one, `initialMembers` only has to name this member.
  public var memberList: MemberList?
  /// The newest format of the log that this member says it knows. Only tests lower it.
  var format = KVCommand.Kind.newestFormat
  /// `--advertise-client-urls`: published to the cluster at every start.
  public var clientURLs: [String]
  /// The certificate roles' JSON document that a cluster without one begins with. Until one is
  /// applied, requests are refused.
  public var certificateRoles: Bytes?
  /// Secret random bytes, which become the key for simple tokens if the store has none.
  public var proposedTokenSecret = Bytes()
  /// What Status reports as the server's version and as its storage's.
  public var version: String
  public var storageVersion = "3.6.0"
  /// The time between two `.tick` events.
  public var heartbeat: Duration
  /// Ticks without a leader after which a follower campaigns (or up to twice as many).
  public var electionTicks: Int
  public var limits: MemberLimits
  /// Bytes of compacted entries that stay in memory for slow members, which then need no snapshot.
  /// A leader keeps more for those that it knows of; this is for members whose leader changes.
  public var logTailBytesMax = 1 << 20
  /// As long as the leader knows of a member that lacks them, so many bytes stay.
  public var logCatchUpBytesMax = 64 << 20
  /// The same at every member.
  public var keySpace: KeySpaceConfiguration
  public var wal: WriteAheadLog.Configuration
  /// Members may differ, and a start brings all of the directory under the current key.
  public var encryption = Encryption()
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

  /// The roster that a start begins with.
  var initialMemberList: MemberList {
    memberList ?? MemberList(members: initialMembers.map(\.entry))
  }

  /// This member's name and peer URLs, as it was started with them.
  var localMember: Member { initialMembers.filter { $0.id == id }.map(\.entry)[0] }

  /// etcd: 5 s for the disk and the network, and two elections; then a request is unanswered.
  public var requestTimeout: Duration { .seconds(5) + electionTimeout + electionTimeout }

  /// The election timeout. Every step needs it, and `Duration`'s own `*` runs slow generic code.
  var electionTimeout: Duration {
    Duration(attoseconds: heartbeat.attoseconds * Int128(electionTicks))
  }
}

/// Bounds of one member's queues and slices of work.
public struct MemberLimits: Equatable, Sendable {
  /// `--quota-backend-bytes`.
  public var quotaBytes: UInt64 = Limits.quotaBackendBytes
  /// `--max-txn-ops`.
  public var transactionOperationsMax = Limits.transactionOperationsMax
  /// `--max-request-bytes`; larger requests are refused with `request is too large`. At most
  /// `requestBytesCeiling`: a request is one command of one log entry and of one peer's frame.
  public var requestBytesMax = Limits.requestBytesMax
  /// Requests without an answer; more are refused with `too many requests`.
  public var requestsPendingMax = 100_000
  /// Bytes of writes that no log entry carries yet; more are refused.
  public var queuedWriteBytesMax = 64 << 20
  /// One log entry gathers commands up to this many bytes, but at least one command.
  public var batchBytesMax = 1 << 20
  /// Payload bytes applied in one turn, but at least one entry: about 2 ms.
  public var appliedBytesPerStep = 256 << 10
  /// Keys that a DeleteRange deletes in one turn: about 2 ms.
  public var deletedKeysPerStep = 4096
  /// Log bytes behind the last checkpoint that start the next one. Their entries are in memory, and
  /// a restart replays them.
  public var checkpointLogBytes: UInt64 = 4 << 20
  /// Bytes of a checkpoint's files written by one submission, so that the log's writes wait for no
  /// more than that.
  public var checkpointWriteBytes = 1 << 20
  /// Bytes of a snapshot in one frame to a peer, and frames on the way at once.
  public var snapshotChunkBytes = 512 << 10
  public var snapshotChunksInFlight = 4
  /// Bytes of answers to reads, and of watch responses, that one turn writes; each goes over it by
  /// one message at most.
  public var readBytesPerStep = 1 << 20
  public var watchBytesPerStep = 1 << 20
  /// Bytes of history that one turn looks at for a compaction.
  public var compactionBytesPerStep = 1 << 20
  /// By itself, the leader compacts to this. Members may differ: the leader's counts.
  public var autoCompaction = AutoCompactionPolicy.off
  /// etcd's `--watch-progress-notify-interval`.
  public var watchProgressPeriod: Duration = .seconds(600)
  /// The peers' promises go to disk at most once in this period, and at once when a peer goes.
  public var watermarkWritePeriod = Duration.seconds(5)
  /// `--corrupt-check-time`: the time between comparisons of the hash with other members.
  public var hashCheckPeriod = Duration.seconds(300)
  /// etcd's `InitialCorruptCheck`: clients are served only after the first comparison.
  public var requiresInitialHashCheck = false
  /// `--max-learners`. Members may differ: the leader's counts.
  public var learnersMax = 1
  /// etcd's least time to live: 1.5 election time-outs, rounded up, in seconds.
  public var leaseSecondsMin: Int64 = 2

  /// The largest request that fits into a log segment and a peer frame.
  public static let requestBytesCeiling = 15 << 20
  /// The largest request that members of earlier releases can replicate.
  static let legacyRequestBytesCeiling = 6 << 20

  public init() {}
}
