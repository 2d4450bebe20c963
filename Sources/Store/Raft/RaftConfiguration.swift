public import Base

/// The settings of a Raft node. Times are measured in ticks, which the application delivers.
public struct RaftConfiguration: Sendable {
  public var id: NodeID
  /// The minimum election timeout. A follower starts an election after between one and two times
  /// this many ticks without a message from a leader.
  public var electionTicks: Int
  public var heartbeatTicks: Int
  /// The seed for the election jitter and the IDs of forwarded reads. It must differ at each start,
  /// so that a response to a previous process is not mistaken for a current one.
  public var seed: UInt64
  /// The maximum payload size of an append message. A single larger entry is still sent.
  public var appendBytesMax: Int
  /// The maximum unacknowledged payload bytes per follower, which should cover bandwidth times
  /// round-trip time. 16 MiB sustains 160 MB/s at a round-trip time of 100 ms.
  public var inflightBytesMax: Int
  /// The maximum uncommitted payload bytes. Further proposals are rejected.
  public var uncommittedBytesMax: Int
  /// The bytes of log entries retained after compaction, so that slow followers need no snapshot.
  public var logTailBytesMax: Int
  /// The log bytes that a leader retains after compaction if a follower still needs them.
  public var logCatchUpBytesMax: Int
  public var plantedBug: RaftPlantedBug?

  public init(
    id: NodeID, electionTicks: Int = 10, heartbeatTicks: Int = 1, seed: UInt64,
    appendBytesMax: Int = 1 << 20, inflightBytesMax: Int = 16 << 20,
    uncommittedBytesMax: Int = 64 << 20, logTailBytesMax: Int = 4 << 20, logCatchUpBytesMax: Int = 0
  ) {
    precondition(
      electionTicks > heartbeatTicks && heartbeatTicks > 0, "elections outlast heartbeats")
    self.id = id
    self.electionTicks = electionTicks
    self.heartbeatTicks = heartbeatTicks
    self.seed = seed
    self.appendBytesMax = appendBytesMax
    self.inflightBytesMax = inflightBytesMax
    self.uncommittedBytesMax = uncommittedBytesMax
    self.logTailBytesMax = logTailBytesMax
    self.logCatchUpBytesMax = logCatchUpBytesMax
  }
}

/// The initial state of a node, read from disk or built from the cluster's initial configuration.
public struct RecoveredState: Sendable {
  public var hardState: HardState
  /// The snapshot that precedes the log. In a new cluster, `.zero` and the initial configuration.
  public var snapshot: SnapshotMetadata
  /// The consecutive, durable entries after the snapshot.
  public var entries: [Entry]
  /// A lower bound of the commit index. A value that is too low is safe.
  public var committed: LogIndex

  public init(
    hardState: HardState, snapshot: SnapshotMetadata, entries: [Entry],
    committed: LogIndex = .zero
  ) {
    self.hardState = hardState
    self.snapshot = snapshot
    self.entries = entries
    self.committed = committed
  }
}
