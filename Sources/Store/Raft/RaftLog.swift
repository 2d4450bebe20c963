import Base

/// The in-memory Raft log, which also tracks how much of it is durable (Raft §5.3).
///
/// Invariants: indexes are consecutive after `base`; terms never decrease; `durableIndex` is at
/// least `base` and at most `last`.
struct RaftLog {
  /// The last compacted entry. The state machine's snapshot covers it.
  private(set) var base: EntryID
  private(set) var durableIndex: LogIndex
  /// The configurations, by ascending index at which they take effect. The first is at or before
  /// `base`.
  private(set) var configurations: [IndexedConfiguration]

  /// `storage[head...]` are the entries after `base`. The slots before `head` are removed in bulk.
  private var storage: [Entry] = []
  private var head = 0
  /// The unacknowledged persist requests with entries, and the last index that each makes durable.
  /// Truncation lowers these indexes, because an acknowledgement must not count for entries that
  /// were appended after its request, even if they equal the truncated ones.
  private var pendingPersists = Deque<(sequence: PersistSequence, last: LogIndex)>()

  struct IndexedConfiguration {
    let index: LogIndex
    let configuration: ClusterConfiguration
  }

  /// The memory used by one entry in addition to its payload, in bytes.
  static let entryOverheadBytes = 64

  /// Creates the log from the recovered state. Entries with a lower term than the snapshot are
  /// discarded. They cannot follow a committed entry, so they belong to a log that the snapshot
  /// replaced just before a crash.
  init(recovered: RecoveredState) {
    base = recovered.snapshot.last
    configurations = [
      IndexedConfiguration(index: base.index, configuration: recovered.snapshot.configuration)
    ]
    durableIndex = base.index
    guard let first = recovered.entries.first, first.term >= base.term else { return }
    precondition(first.index == base.index.next, "a gap between snapshot and log")
    append(recovered.entries)
    durableIndex = last.index
  }

  var count: Int { storage.count - head }
  var last: EntryID { count == 0 ? base : storage[storage.count - 1].id }
  var firstIndex: LogIndex { base.index.next }
  var configuration: ClusterConfiguration { configurations[configurations.count - 1].configuration }
  var configurationIndex: LogIndex { configurations[configurations.count - 1].index }

  func term(at index: LogIndex) -> Term? {
    if index == base.index { return base.term }
    guard index > base.index, index <= last.index else { return nil }
    return self[index].term
  }

  func contains(_ id: EntryID) -> Bool { term(at: id.index) == id.term }

  /// The entry at an index that is after `base` and at most `last`.
  subscript(index: LogIndex) -> Entry {
    storage[head + Int(index.value - base.index.value) - 1]
  }

  /// Returns the entries `from...through`, which must be in the log. Empty if `from > through`.
  func entries(from: LogIndex, through: LogIndex) -> [Entry] {
    guard from <= through else { return [] }
    precondition(from > base.index && through <= last.index, "entries outside the log")
    let start = head + Int(from.value - base.index.value) - 1
    return Array(storage[start...start + Int(through.value - from.value)])
  }

  /// Returns the last index and payload size of the longest batch that starts at `from` and fits in
  /// `bytesMax`. A batch has at least one entry. Returns nil if `from` is after the last entry.
  func nextBatchBounds(from: LogIndex, bytesMax: Int) -> (through: LogIndex, bytes: Int)? {
    guard from <= last.index else { return nil }
    var index = from
    var bytes = self[from].payload.count
    while index < last.index {
      let total = bytes + self[index.next].payload.count
      if total > bytesMax { break }
      bytes = total
      index = index.next
    }
    return (index, bytes)
  }

  /// Returns the last entry at or before `index` whose term is at most `term`, which is the last
  /// point at which two logs may match. This skips an entire term per round trip (Raft §5.3, "the
  /// protocol can be optimized").
  func conflictHint(index: LogIndex, term: Term) -> EntryID {
    var index = min(index, last.index)
    while index > base.index {
      let entry = self[index]
      if entry.term <= term { return entry.id }
      index = LogIndex(index.value - 1)
    }
    return base
  }

  /// Appends entries, which must directly follow `last`.
  mutating func append(_ entries: [Entry]) {
    guard let first = entries.first else { return }
    precondition(first.index == last.index.next, "entries do not follow the log")
    // Copy each payload, because a slice would retain the entire socket buffer that it came from.
    for entry in entries {
      storage.append(Entry(id: entry.id, kind: entry.kind, payload: Bytes(entry.payload.array)))
    }
    for entry in entries where entry.kind == .configuration {
      // Malformed configurations are already rejected when they are received or proposed.
      guard let configuration = ClusterConfiguration(decoding: entry.payload) else { continue }
      configurations.append(IndexedConfiguration(index: entry.index, configuration: configuration))
    }
  }

  /// Removes the conflicting entries from `index` on, which must be after `base` (Raft §5.3).
  mutating func truncate(from index: LogIndex) {
    precondition(index > base.index, "truncation of what a snapshot covers")
    let lastRetained = LogIndex(index.value - 1)
    storage.removeLast(storage.count - head - Int(lastRetained.value - base.index.value))
    durableIndex = min(durableIndex, lastRetained)
    clampPendingPersists(to: lastRetained)
    while configurations.count > 1, configurationIndex >= index { configurations.removeLast() }
  }

  /// Discards the entries up to `index`, except for a tail of `tailBytesMax`. Entries after
  /// `minMatch`, which a follower still needs, are retained up to `catchUpBytesMax`.
  mutating func compact(
    through index: LogIndex, tailBytesMax: Int, catchUpAfter minMatch: LogIndex,
    catchUpBytesMax: Int
  ) {
    let index = min(index, last.index)
    guard index > base.index else { return }
    var newBase = index
    var bytes = 0
    while newBase > base.index {
      bytes += self[newBase].payload.count + RaftLog.entryOverheadBytes
      if bytes > (newBase > minMatch ? max(tailBytesMax, catchUpBytesMax) : tailBytesMax) { break }
      newBase = LogIndex(newBase.value - 1)
    }
    guard newBase > base.index else { return }
    dropEntries(through: newBase)
  }

  private mutating func dropEntries(through index: LogIndex) {
    let id = self[index].id
    head += Int(index.value - base.index.value)
    base = id
    durableIndex = max(durableIndex, id.index)
    if head * 2 >= storage.count {
      storage.removeFirst(head)
      head = 0
    }
    let current = configurations.lastIndex { $0.index <= id.index } ?? 0
    configurations.removeFirst(current)
  }

  /// Restarts the log at an installed snapshot. Later entries are kept if the log contains the
  /// snapshot's last entry.
  mutating func install(_ snapshot: SnapshotMetadata) {
    if contains(snapshot.last) {
      durableIndex = max(durableIndex, snapshot.last.index)
      if snapshot.last.index > base.index { dropEntries(through: snapshot.last.index) }
      return
    }
    storage = []
    head = 0
    base = snapshot.last
    durableIndex = base.index
    configurations = [
      IndexedConfiguration(index: base.index, configuration: snapshot.configuration)
    ]
    clampPendingPersists(to: base.index)
  }

  mutating func recordPersistStarted(_ sequence: PersistSequence) {
    pendingPersists.append((sequence, last.index))
  }

  /// Records that all persist requests up to `sequence` are durable.
  mutating func recordPersisted(_ sequence: PersistSequence) {
    while let first = pendingPersists.first, first.sequence <= sequence {
      durableIndex = max(durableIndex, first.last)
      _ = pendingPersists.popFirst()
    }
  }

  private mutating func clampPendingPersists(to index: LogIndex) {
    for position in 0..<pendingPersists.count where pendingPersists[position].last > index {
      pendingPersists[position].last = index
    }
  }

  /// Returns whether a node is a voter in the configuration at `index` or in any later one.
  func isVoter(_ node: NodeID, since index: LogIndex) -> Bool {
    for indexed in configurations.reversed() {
      if indexed.configuration.isVoter(node) { return true }
      if indexed.index <= index { return false }
    }
    return false
  }

  /// Returns the configuration in effect at an index, which must be at least `base`.
  func configuration(at index: LogIndex) -> ClusterConfiguration {
    let indexed = configurations.last { $0.index <= index } ?? configurations[0]
    return indexed.configuration
  }
}
