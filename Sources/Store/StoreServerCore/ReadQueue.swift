import Base
import EtcdAPI
import KVStore
import Raft

/// A read that waits for its turn.
struct WaitingRead {
  let origin: RequestOrigin
  let identity: ClientIdentity?
  let query: Query
  let deadline: Instant

  /// The large requests lie on the heap, so that the most common one is cheap to move.
  enum Query {
    /// A range that asks for one key as it is now, and for nothing else.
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
    /// A step of a call to the Lock or Election service.
    case lockQueue

    init(_ request: RangeRequest) {
      self = request.isPlainGet ? .key(request.key) : .range(request)
    }
  }
}

/// Linearizable reads on their way: gathered in a turn, confirmed together by one quorum round that
/// begins after they came, and answered once the state has reached the index that it gave.
struct ReadQueue {
  private struct Round {
    let context: ReadContext
    var reads: [WaitingRead]
    /// nil: not confirmed yet.
    var index: LogIndex?
    var isFailed = false
  }

  /// Rounds asked for at once; further reads gather meanwhile.
  private static let roundsMax = 4
  /// A round begins with room for as many reads as the one before it had, up to this number.
  private static let reservedCapacityMax = 256

  private(set) var count = 0
  /// How many linearizable reads were ever added.
  private(set) var addedCount: UInt64 = 0
  private var waiting: [WaitingRead] = []
  /// In the order in which they were begun.
  private var rounds = Deque<Round>()
  private var nextContext: UInt64 = 0
  /// Answerable at once.
  private var ready = Deque<WaitingRead>()
  /// The rest of the round that is being answered, in reverse, so that no read is copied.
  private var serving: [WaitingRead] = []

  /// A read that needs a quorum's word.
  mutating func add(_ read: consuming WaitingRead) {
    waiting.append(read)
    count += 1
    addedCount += 1
  }

  /// A read of the state as it is.
  mutating func addReady(_ read: WaitingRead) {
    ready.append(read)
    count += 1
  }

  /// Begins a round for what was gathered; nil where nothing was, or enough rounds are under way.
  mutating func startRound() -> ReadContext? {
    guard !waiting.isEmpty, rounds.count < Self.roundsMax else { return nil }
    let context = ReadContext(nextContext)
    nextContext += 1
    let capacity = waiting.count
    rounds.append(Round(context: context, reads: waiting, index: nil))
    waiting = []
    waiting.reserveCapacity(min(capacity, Self.reservedCapacityMax))
    return context
  }

  mutating func confirm(_ context: ReadContext, at index: LogIndex) {
    for position in 0..<rounds.count where rounds[position].context == context {
      rounds[position].index = index
    }
  }

  /// The round's reads begin again, with the next round.
  mutating func retry(_ context: ReadContext) {
    for position in 0..<rounds.count where rounds[position].context == context {
      waiting = rounds[position].reads + waiting
      rounds[position].reads = []
      rounds[position].isFailed = true
    }
    while let oldest = rounds.first, oldest.isFailed { _ = rounds.popFirst() }
  }

  /// Whether `next` would give one.
  func isReady(applied index: LogIndex) -> Bool {
    if !ready.isEmpty || !serving.isEmpty { return true }
    guard let oldest = rounds.first else { return false }
    if oldest.isFailed { return rounds.count > 1 }
    guard let needed = oldest.index else { return false }
    return needed <= index && !oldest.reads.isEmpty
  }

  /// Returns the keys of the next few answerable reads that each ask for one key.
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

  /// The next read that the state, applied up to `index`, answers.
  mutating func next(applied index: LogIndex) -> WaitingRead? {
    if serving.isEmpty, ready.isEmpty { dequeueRound(applied: index) }
    guard let read = serving.isEmpty ? ready.popFirst() : serving.removeLast() else {
      return nil
    }
    count -= 1
    return read
  }

  /// Makes the oldest round's reads answerable, if the state has reached its index.
  private mutating func dequeueRound(applied index: LogIndex) {
    while serving.isEmpty, !rounds.isEmpty {
      guard rounds[0].isFailed || rounds[0].index.map({ $0 <= index }) == true else { return }
      swap(&serving, &rounds[0].reads)
      _ = rounds.popFirst()
    }
    serving.reverse()
  }

  /// Takes out what nobody answered in time.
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
  /// Whether the answer is the same as for the key alone. No limit or order changes one record.
  fileprivate var isPlainGet: Bool {
    rangeEnd.isEmpty && revision == 0 && !keysOnly && !countOnly
      && minModRevision | maxModRevision | minCreateRevision | maxCreateRevision == 0
  }
}
