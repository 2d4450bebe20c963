public import Base

/// The keys that one reconciler has to process. Groups of keys are served round-robin, and each
/// group is FIFO.
///
///     idle --add--> queued --dequeue--> planning --finish--> awaitingSync --informers--> idle
///                     ^                     (added meanwhile: queued again)  |
///                     +------------------------------------------------------+
///
/// A key is reconciled ("planned") by one caller at a time, and only after the informers have seen
/// the writes of its last plan. If it is added meanwhile, however often, it is planned once more.
public struct WorkQueue<Key: Hashable & Sendable>: Sendable {
  /// A revision that an informer must reach before a key is planned again.
  public struct RequiredRevision: Equatable, Sendable {
    public let informer: Int
    public var revision: Int64

    public init(informer: Int, revision: Int64) {
      self.informer = informer
      self.revision = revision
    }
  }

  public enum Outcome: Hashable, Sendable {
    case done(requeueAfter: Duration?)
    case failed
  }

  private enum KeyState: Hashable {
    case idle, queued, planning
    /// The key is waiting for this many conditions: informers to catch up, or a pause to end.
    case awaitingSync(Int)
  }

  private struct TrackedKey {
    var state = KeyState.idle
    /// Whether the key was added again since its planning started.
    var isDirty = false
    var failures = 0
    /// The number of the key's current timer. Older timers in the heap are ignored.
    var timer: UInt64?
  }

  private struct Timer: Comparable {
    let due: Instant
    let number: UInt64
    let key: Key

    static func < (left: Timer, right: Timer) -> Bool {
      (left.due, left.number) < (right.due, right.number)
    }

    static func == (left: Timer, right: Timer) -> Bool { left.number == right.number }
  }

  private struct KeyAwaitingRevision: Comparable {
    let revision: Int64
    let number: UInt64
    let key: Key

    static func < (left: KeyAwaitingRevision, right: KeyAwaitingRevision) -> Bool {
      (left.revision, left.number) < (right.revision, right.number)
    }

    static func == (left: KeyAwaitingRevision, right: KeyAwaitingRevision) -> Bool {
      left.number == right.number
    }
  }

  private let backoff: Backoff
  private var entries: [Key: TrackedKey] = [:]
  private let group: @Sendable (Key) -> String
  private var ready = RoundRobinQueue<Key>()
  private var timers = Heap<Timer>()
  /// The times until which finished keys must not be dequeued again.
  private var pauses = Heap<Timer>()
  /// For each informer, the revisions that keys are waiting for it to reach.
  private var waiting: [Heap<KeyAwaitingRevision>]
  private var nextNumber: UInt64 = 0
  /// The total number of times that a key was queued, and the total number of failed plans.
  public private(set) var addCount: UInt64 = 0
  public private(set) var retryCount: UInt64 = 0

  /// The default backoff has the same initial delay as client-go's workqueue, and a 30 s limit.
  public init(
    informers: Int, backoff: Backoff = Backoff(first: .milliseconds(5), longest: .seconds(30)),
    group: @escaping @Sendable (Key) -> String = { _ in "" }
  ) {
    (self.backoff, self.group) = (backoff, group)
    waiting = Array(repeating: Heap(), count: informers)
  }

  public mutating func addInformer() { waiting.append(Heap()) }

  public var depth: Int { ready.count }

  /// The number of keys in any state, including backoff.
  public var count: Int { entries.count }

  public mutating func add(_ key: Key) {
    var entry = entries[key] ?? TrackedKey()
    switch entry.state {
    case .idle:
      entry.state = .queued
      ready.append(key, to: group(key))
      addCount += 1
    case .queued: return
    case .planning, .awaitingSync: entry.isDirty = true
    }
    entries[key] = entry
  }

  /// Queues an idle key at `due`, unless it is already queued or has a timer. A key that is in
  /// progress is marked to be planned again.
  public mutating func add(_ key: Key, at due: Instant) {
    var entry = entries[key] ?? TrackedKey()
    switch entry.state {
    case .idle where entry.timer == nil:
      entry.timer = setTimer(key, due)
      entries[key] = entry
    case .idle, .queued: return
    case .planning, .awaitingSync: add(key)
    }
  }

  /// Returns the next key to plan. It stays in progress until `finishProcessing`.
  public mutating func dequeue() -> Key? {
    guard let key = ready.popFirst() else { return nil }
    guard var entry = entries[key], entry.state == .queued else {
      preconditionFailure("a ready key is queued")
    }
    entry.state = .planning
    entry.isDirty = false
    // Cancel the timer, because the new plan sets its own requeue time.
    entry.timer = nil
    entries[key] = entry
    return key
  }

  /// Completes a dequeued key. `requirements` lists its writes that the informers have not yet
  /// observed. The key is not dequeued again before `pause` has passed.
  public mutating func finishProcessing(
    _ key: Key, _ outcome: Outcome, requirements: [RequiredRevision], pause: Duration = .zero,
    now: Instant, random: inout PRNG
  ) {
    guard var entry = entries[key], entry.state == .planning else {
      preconditionFailure("a finished key was taken")
    }
    if pause > .zero {
      pauses.insert(Timer(due: now + pause, number: nextSequenceNumber(), key: key))
    }
    let unmet = requirements.count + (pause > .zero ? 1 : 0)
    entry.state = .awaitingSync(unmet)
    switch outcome {
    case .done(let requeueAfter):
      entry.failures = 0
      if let requeueAfter { entry.timer = setTimer(key, now + max(.zero, requeueAfter)) }
    case .failed:
      entry.failures += 1
      retryCount += 1
      let delay = backoff.delay(afterFailures: entry.failures, random: &random)
      entry.timer = setTimer(key, now + delay)
    }
    entries[key] = entry
    for requirement in requirements {
      waiting[requirement.informer].insert(
        KeyAwaitingRevision(revision: requirement.revision, number: nextSequenceNumber(), key: key))
    }
    if unmet == 0 { markSynced(key) }
  }

  /// Records that an informer has observed all changes up to `revision`.
  public mutating func recordProgress(informer: Int, to revision: Int64) {
    while let first = waiting[informer].first, first.revision <= revision {
      _ = waiting[informer].popFirst()
      satisfyRequirement(of: first.key)
    }
  }

  private mutating func satisfyRequirement(of key: Key) {
    guard case .awaitingSync(let requirements)? = entries[key]?.state else {
      preconditionFailure("a key with needs is settling")
    }
    entries[key]?.state = .awaitingSync(requirements - 1)
    if requirements == 1 { markSynced(key) }
  }

  private mutating func markSynced(_ key: Key) {
    guard var entry = entries[key] else { return }
    entry.state = .idle
    let isDirty = entry.isDirty
    entry.isDirty = false
    entries[key] = entry
    if isDirty {
      add(key)
    } else if entry.timer == nil, entry.failures == 0 {
      entries[key] = nil
    }
  }

  // MARK: - Timers

  private mutating func setTimer(_ key: Key, _ due: Instant) -> UInt64 {
    let timer = Timer(due: due, number: nextSequenceNumber(), key: key)
    timers.insert(timer)
    return timer.number
  }

  private mutating func nextSequenceNumber() -> UInt64 {
    nextNumber += 1
    return nextNumber
  }

  /// The time at which `fireDueTimers` must next be called. It may be earlier than necessary.
  public var nextDue: Instant? {
    guard let pause = pauses.first?.due else { return timers.first?.due }
    return min(pause, timers.first?.due ?? pause)
  }

  public mutating func fireDueTimers(_ now: Instant) {
    while let first = pauses.first, first.due <= now {
      _ = pauses.popFirst()
      satisfyRequirement(of: first.key)
    }
    while let first = timers.first, first.due <= now {
      _ = timers.popFirst()
      guard entries[first.key]?.timer == first.number else { continue }
      entries[first.key]?.timer = nil
      add(first.key)
    }
  }

  /// Drops all keys, as after a loss of leadership. The counters keep their values.
  public mutating func removeAll() {
    entries = [:]
    ready = RoundRobinQueue()
    timers = Heap()
    pauses = Heap()
    waiting = Array(repeating: Heap(), count: waiting.count)
  }
}
