public import Base
public import Objects

/// A snapshot of a component's state for metrics, health checks and users. Never used for
/// decisions.
public struct ComponentStatus: Equatable, Sendable {
  public var reconcilers: [ReconcilerStatus]
  public var informers: [InformerStatus]
  public var lease: Int64?
  /// The highest revision seen in any response from the store.
  public var storeRevision: Int64
  public var unreadableKeys: Int
  public var quarantinedKeys: Int

  /// Whether the component is active or ready to take over.
  public var isReady: Bool { informers.allSatisfy(\.isReady) }
}

public struct ReconcilerStatus: Equatable, Sendable {
  public var name: String
  public var electsLeader: Bool
  /// Whether this replica is the leader. False for a reconciler without leader election.
  public var isLeading: Bool
  /// Whether this replica reconciles and writes.
  public var isActive: Bool
  public var queueDepth: Int
  public var counters: Counters

  /// Totals since the process started.
  public struct Counters: Equatable, Sendable {
    public var adds: UInt64 = 0
    /// Plans that failed and were requeued.
    public var retries: UInt64 = 0
    public var plans: UInt64 = 0
    /// Txns that the store committed.
    public var commits: UInt64 = 0
    /// Txns that failed because a compared key had changed.
    public var conflicts: UInt64 = 0
    /// Txns that failed because this replica was no longer the leader.
    public var fenceFailures: UInt64 = 0
    /// Txns that the store rejected with an error, such as no space.
    public var storeErrors: UInt64 = 0
    public var unknownOutcomes: UInt64 = 0
    /// Steps that the registry rejected in admission or validation.
    public var rejections: UInt64 = 0
  }
}

public struct InformerStatus: Equatable, Sendable {
  public var collection: KeyCollection
  /// False while this process is a standby that watches only the elections.
  public var isWatched: Bool
  public var hasSynced: Bool
  /// The revision up to which the cache has all changes.
  public var revision: Int64
  /// The time of the last message from the store for this collection.
  public var lastMessageTime: Instant?
  /// The number of full lists: one at startup, and one each time the watch revision was compacted.
  public var lists: UInt64
  public var objects: Int

  public var isReady: Bool { hasSynced || !isWatched }
}
