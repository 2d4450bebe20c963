public import Base
public import Objects

/// How a component stands: for metrics, health and people, never for decisions.
public struct ComponentStatus: Equatable, Sendable {
  public var reconcilers: [ReconcilerStatus]
  public var informers: [InformerStatus]
  /// The lease of the candidates; nil without one.
  public var lease: Int64?
  /// The newest revision that any answer of the store named.
  public var storeRevision: Int64
  public var unreadableKeys: Int
  public var quarantinedKeys: Int

  /// Whether the component acts or can take over.
  public var isReady: Bool { informers.allSatisfy(\.isReady) }
}

public struct ReconcilerStatus: Equatable, Sendable {
  public var name: String
  public var electsLeader: Bool
  /// Leads its election; false for one that elects nobody.
  public var isLeading: Bool
  /// Plans and writes.
  public var isActive: Bool
  /// Keys that wait to be planned.
  public var queueDepth: Int
  public var counters: Counters

  /// What happened since the start.
  public struct Counters: Equatable, Sendable {
    /// Keys queued.
    public var adds: UInt64 = 0
    /// Plans that failed and are tried again later.
    public var retries: UInt64 = 0
    public var plans: UInt64 = 0
    /// Txns that the store carried out.
    public var commits: UInt64 = 0
    /// Txns refused because something compared had changed.
    public var conflicts: UInt64 = 0
    /// Txns refused because another leads, or nobody.
    public var fenceFailures: UInt64 = 0
    /// Txns that the store refused with a status, such as no space.
    public var storeErrors: UInt64 = 0
    /// Txns whose outcome nobody knows.
    public var unknownOutcomes: UInt64 = 0
    /// Steps that the registry refused: admission, validation.
    public var rejections: UInt64 = 0
  }
}

public struct InformerStatus: Equatable, Sendable {
  public var collection: Collection
  /// False while a cold standby leaves the collection out.
  public var isWatched: Bool
  public var hasSynced: Bool
  /// Everything up to it is in the view.
  public var revision: Int64
  /// When the store last said anything of the collection.
  public var lastMessageTime: Instant?
  /// Full lists since the start: one, and one for each compaction that was met.
  public var lists: UInt64
  public var objects: Int

  public var isReady: Bool { hasSynced || !isWatched }
}
