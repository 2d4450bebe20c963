public import Base

/// Encoded WatchResponses for clients, in order per stream.
public struct WatchOutput: Sendable {
  public struct EncodedResponse: Hashable, Sendable {
    /// The caller's stream ID.
    public let stream: UInt64
    /// The encoded WatchResponse is this range of `buffer`.
    public let bytes: Range<Int>
  }

  public var items: [EncodedResponse] = []
  public var buffer = ByteBuffer()
  public internal(set) var eventCount = 0

  public init() {}

  public mutating func removeAll() {
    items.removeAll(keepingCapacity: true)
    buffer.removeAll()
    eventCount = 0
  }
}

/// One watch of one client.
struct Watcher {
  let stream: UInt64
  let id: Int64
  let range: KeyRange
  let identity: ClientIdentity?
  let skipsPuts: Bool
  let skipsDeletes: Bool
  let wantsPrevious: Bool
  let wantsOrigin: Bool
  let wantsProgress: Bool
  let mayFragment: Bool
  var nextRevision: Int64
  var isOpen = true
  /// Whether it receives changes as they happen. Otherwise it catches up from the log.
  var isSynced = false
  /// The grant keys (see `Permissions`) that permit this watch, if the client has no other
  /// permission for it.
  var grants: [Bytes] = []
  var lastSent: Instant
  /// The indexes in `WatchRecordBatch.links` of this watcher's first and last event in the current
  /// batch, or -1.
  var firstEvent = -1
  var lastEvent = -1
}

/// The watchers of one client stream.
struct WatchStream {
  /// The watcher slots, by watch ID.
  var slots: [Int64: Int] = [:]
  var nextID: Int64 = 0
  var isCongested = false
  /// Whether a progress request is waiting for all watchers to be synced.
  var isProgressRequested = false
  /// The slots of the unsynced watchers, oldest first.
  var unsynced = Deque<Int>()
  /// Whether the stream is in `WatcherRegistry.queue`, waiting to catch up.
  var isQueued = false
  /// The IDs of watches that a compaction ended. etcd still responds when the client cancels them.
  var compacted: Set<Int64> = []

  private static let compactedMax = 4096

  mutating func recordCompactedWatch(_ id: Int64) {
    // Limit the memory used by a client that never cancels its compacted watches.
    if compacted.count == Self.compactedMax { compacted.removeAll() }
    compacted.insert(id)
  }
}

/// All synced and unsynced watches of this member's clients. Not replicated.
///
/// Synced watchers have received all events through `position`. A watcher on a congested stream
/// becomes unsynced at its next event and reads the log once congestion ends, so a slow client
/// costs only a queue entry and never slows writers.
struct WatcherRegistry {
  /// The watchers by slot. Closed slots are reused, and fields are mutated in place.
  var watchers: [Watcher] = []
  private var free: [Int] = []
  var streams: [UInt64: WatchStream] = [:]
  /// The synced watchers of single keys, and of ranges.
  private var singleKeyWatchers: [Bytes: [Int]] = [:]
  private var ranges = IntervalTree<Int>()
  private(set) var syncedCount = 0
  /// The last revision sent to synced watchers.
  var position: Int64 = 1
  /// The ordinal of the first record after `position`.
  var nextOrdinal: UInt64 = 1
  /// The uncongested streams with unsynced watchers, in round-robin order.
  var queue = Deque<UInt64>()
  /// The watcher slots for each grant key (see `Permissions`) that permits a watch.
  private(set) var grants: [Bytes: [Int]] = [:]
  /// Watches that the server ended and whose clients must still be notified.
  var cancellations: [Cancellation] = []
  var pendingProgressStreams: [UInt64] = []
  var nextProgressScan: Instant?
  /// The number of watchers with progress_notify.
  private(set) var progressCount = 0

  struct Cancellation {
    let stream: UInt64
    let id: Int64
    let cause: Cause

    enum Cause {
      case rejected(reason: String)
      case compacted(Int64)
    }
  }

  var count: Int { watchers.count - free.count }

  mutating func add(_ watcher: Watcher) -> Int {
    let slot = free.popLast() ?? watchers.count
    if slot < watchers.count { watchers[slot] = watcher } else { watchers.append(watcher) }
    streams[watcher.stream, default: WatchStream()].slots[watcher.id] = slot
    for grant in watcher.grants { grants[grant, default: []].append(slot) }
    if watcher.wantsProgress { progressCount += 1 }
    return slot
  }

  mutating func removeWatcher(_ slot: Int) {
    let watcher = watchers[slot]
    precondition(watcher.isOpen, "a watch is removed once")
    if watcher.isSynced { removeFromSyncedWatchers(slot) } else { dequeueUnsyncedWatcher(slot) }
    setGrantKeys([], of: slot)
    if watcher.wantsProgress { progressCount -= 1 }
    streams[watcher.stream]?.slots[watcher.id] = nil
    watchers[slot].isOpen = false
    free.append(slot)
  }

  mutating func setGrantKeys(_ keys: [Bytes], of slot: Int) {
    for key in watchers[slot].grants {
      grants[key]?.removeAll { $0 == slot }
      if grants[key]?.isEmpty == true { grants[key] = nil }
    }
    for key in keys { grants[key, default: []].append(slot) }
    watchers[slot].grants = keys
  }

  // MARK: Synced and unsynced watchers

  mutating func markSynced(_ slot: Int) {
    precondition(!watchers[slot].isSynced, "a watcher is synced once")
    watchers[slot].isSynced = true
    syncedCount += 1
    let range = watchers[slot].range
    if range.isSingle {
      singleKeyWatchers[range.start, default: []].append(slot)
    } else {
      ranges.insert(range.start, range.end, slot)
    }
  }

  /// Syncs watchers that have caught up, and removes them from their streams' catch-up queues.
  mutating func markSynced(unsynced slots: [Int]) {
    for slot in slots { markSynced(slot) }
    for number in Set(slots.map { watchers[$0].stream }).sorted() {
      guard let unsynced = streams[number]?.unsynced else { continue }
      var remaining = Deque<Int>()
      for offset in 0..<unsynced.count where !watchers[unsynced[offset]].isSynced {
        remaining.append(unsynced[offset])
      }
      streams[number]?.unsynced = remaining
    }
  }

  /// Returns a stream's unsynced watchers whose next revision is in the range. Returns none for a
  /// congested stream.
  func unsyncedWatchers(of number: UInt64, nextRevisionIn revisions: ClosedRange<Int64>) -> [Int] {
    guard let stream = streams[number], !stream.isCongested else { return [] }
    return (0..<stream.unsynced.count).map { stream.unsynced[$0] }.filter {
      revisions.contains(watchers[$0].nextRevision)
    }
  }

  private mutating func removeFromSyncedWatchers(_ slot: Int) {
    watchers[slot].isSynced = false
    syncedCount -= 1
    let range = watchers[slot].range
    if range.isSingle {
      singleKeyWatchers[range.start]?.removeAll { $0 == slot }
      if singleKeyWatchers[range.start]?.isEmpty == true { singleKeyWatchers[range.start] = nil }
    } else {
      let removed = ranges.remove(range.start, range.end, slot)
      precondition(removed, "a synced watcher is in the tree")
    }
  }

  /// Marks the watcher as unsynced, so that it reads the log from `revision`.
  mutating func markUnsynced(_ slot: Int, from revision: Int64) {
    if watchers[slot].isSynced { removeFromSyncedWatchers(slot) }
    watchers[slot].nextRevision = revision
    enqueueUnsyncedWatcher(slot)
  }

  mutating func enqueueUnsyncedWatcher(_ slot: Int) {
    let stream = watchers[slot].stream
    streams[stream, default: WatchStream()].unsynced.append(slot)
    enqueueUnsyncedStream(stream)
  }

  /// Queues a stream that has unsynced watchers, unless it is congested.
  mutating func enqueueUnsyncedStream(_ number: UInt64) {
    guard let stream = streams[number], !stream.isQueued, !stream.isCongested,
      !stream.unsynced.isEmpty
    else { return }
    streams[number]?.isQueued = true
    queue.append(number)
  }

  private mutating func dequeueUnsyncedWatcher(_ slot: Int) {
    let number = watchers[slot].stream
    guard let stream = streams[number] else { return }
    var remaining = Deque<Int>()
    for offset in 0..<stream.unsynced.count where stream.unsynced[offset] != slot {
      remaining.append(stream.unsynced[offset])
    }
    streams[number]?.unsynced = remaining
  }

  func collectMatchingWatchers(_ key: Bytes, into slots: inout [Int]) {
    if let exact = singleKeyWatchers[key] { slots += exact }
    ranges.collectPayloads(containing: key, into: &slots)
  }

  /// The slots of all open watchers, in ascending order.
  var slots: [Int] { watchers.indices.filter { watchers[$0].isOpen } }
}
