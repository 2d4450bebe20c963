import Base
import EtcdAPI
import KVStore
import Raft

/// A queued read request.
struct WaitingRead {
  let origin: RequestOrigin
  let identity: ClientIdentity?
  let query: Query
  let deadline: Instant

  /// Large requests are `indirect`, so that the most common case is cheap to move.
  enum Query {
    /// A plain get of one key at the current revision.
    case key(Bytes)
    indirect case range(RangeRequest)
    indirect case transaction(TxnRequest)
    case leaseTimeToLive(LeaseTimeToLiveRequest)
    case leases
    case alarms(AlarmRequest)
    case members
    case certificateRoles
    case hashKV(HashKVRequest)
    case hash
    case status
    case backup
    case defragment
    indirect case rangeStream(RangeRequest)
    indirect case downgrade(DowngradeRequest)
    indirect case auth(AuthQuery)
    indirect case authenticate(AuthenticateRequest)
    indirect case password(PasswordJob)
    /// A read for a call to the Lock or Election service.
    case lockQueue

    init(_ request: RangeRequest) {
      self = request.isPlainGet ? .key(request.key) : .range(request)
    }
  }
}

/// The queue of pending reads. Linearizable reads that arrive at the same time are confirmed
/// together by a quorum round that starts after they arrive. They are served once the applied index
/// reaches the round's read index.
struct ReadQueue {
  private struct ReadIndexRound {
    let context: ReadContext
    var reads: [WaitingRead]
    /// The read index, or nil until the round is confirmed.
    var index: LogIndex?
    var isFailed = false
  }

  /// The maximum number of concurrent rounds. Further reads wait for the next one.
  private static let roundsMax = 4
  /// The maximum capacity reserved for the next round, based on the previous one's size.
  private static let reservedCapacityMax = 256

  private(set) var count = 0
  /// The total number of linearizable reads that were added.
  private(set) var addedCount: UInt64 = 0
  private var waiting: [WaitingRead] = []
  /// The rounds, in the order in which they started.
  private var rounds = Deque<ReadIndexRound>()
  private var nextContext: UInt64 = 0
  /// The serializable reads, which can be served immediately.
  private var ready = Deque<WaitingRead>()
  /// The remaining reads of the round being served, in reverse order so that none is copied.
  private var serving: [WaitingRead] = []

  mutating func addLinearizable(_ read: consuming WaitingRead) {
    waiting.append(read)
    count += 1
    addedCount += 1
  }

  mutating func addSerializable(_ read: WaitingRead) {
    ready.append(read)
    count += 1
  }

  /// Starts a quorum round for the waiting reads. Returns nil if none wait or too many are running.
  mutating func startRound() -> ReadContext? {
    guard !waiting.isEmpty, rounds.count < Self.roundsMax else { return nil }
    let context = ReadContext(nextContext)
    nextContext += 1
    let capacity = waiting.count
    rounds.append(ReadIndexRound(context: context, reads: waiting, index: nil))
    waiting = []
    waiting.reserveCapacity(min(capacity, Self.reservedCapacityMax))
    return context
  }

  mutating func confirmRound(_ context: ReadContext, at index: LogIndex) {
    for position in 0..<rounds.count where rounds[position].context == context {
      rounds[position].index = index
    }
  }

  /// Moves the reads of a failed round to the next round.
  mutating func retryRound(_ context: ReadContext) {
    for position in 0..<rounds.count where rounds[position].context == context {
      waiting = rounds[position].reads + waiting
      rounds[position].reads = []
      rounds[position].isFailed = true
    }
    while let oldest = rounds.first, oldest.isFailed { _ = rounds.popFirst() }
  }

  /// Whether `next` would return a read.
  func hasReadyRead(applied index: LogIndex) -> Bool {
    if !ready.isEmpty || !serving.isEmpty { return true }
    guard let oldest = rounds.first else { return false }
    if oldest.isFailed { return rounds.count > 1 }
    guard let needed = oldest.index else { return false }
    return needed <= index && !oldest.reads.isEmpty
  }

  /// Returns the keys of the next single-key reads that can be served, for prefetching.
  func nextKeys(countMax: Int) -> [Bytes] {
    var keys: [Bytes] = []
    func addKey(_ query: WaitingRead.Query) {
      guard case .key(let key) = query else { return }
      if keys.isEmpty { keys.reserveCapacity(countMax) }
      keys.append(key)
    }
    let confirmedCount = min(countMax, serving.count)
    for position in serving.indices.suffix(confirmedCount) { addKey(serving[position].query) }
    for position in 0..<min(countMax - confirmedCount, ready.count) {
      addKey(ready[position].query)
    }
    return keys
  }

  /// Returns the next read that can be served at the applied `index`.
  mutating func next(applied index: LogIndex) -> WaitingRead? {
    if serving.isEmpty, ready.isEmpty { dequeueRound(applied: index) }
    guard let read = serving.isEmpty ? ready.popFirst() : serving.removeLast() else { return nil }
    count -= 1
    return read
  }

  /// Moves the oldest round's reads to `serving`, if its read index is applied.
  private mutating func dequeueRound(applied index: LogIndex) {
    while serving.isEmpty, !rounds.isEmpty {
      guard rounds[0].isFailed || rounds[0].index.map({ $0 <= index }) == true else { return }
      swap(&serving, &rounds[0].reads)
      _ = rounds.popFirst()
    }
    serving.reverse()
  }

  mutating func removeExpired(at instant: Instant) -> [WaitingRead] {
    var expired: [WaitingRead] = []
    func isExpired(_ read: WaitingRead) -> Bool { read.deadline <= instant }
    expired += waiting.filter(isExpired)
    waiting.removeAll(where: isExpired)
    for position in 0..<rounds.count where rounds[position].reads.contains(where: isExpired) {
      expired += rounds[position].reads.filter(isExpired)
      rounds[position].reads.removeAll(where: isExpired)
    }
    count -= expired.count
    return expired
  }
}

extension RangeRequest {
  /// Whether the request is equivalent to a get of the key. Limit and order do not affect a single
  /// key.
  fileprivate var isPlainGet: Bool {
    rangeEnd.isEmpty && revision == 0 && !keysOnly && !countOnly
      && minModRevision | maxModRevision | minCreateRevision | maxCreateRevision == 0
  }
}
