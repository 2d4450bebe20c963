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

    /// Records that the key was added, and returns whether it must be appended to the queue.
    mutating func recordAddition() -> Bool {
      switch state {
      case .idle:
        state = .queued
        return true
      case .queued: break
      case .planning, .awaitingSync: isDirty = true
      }
      return false
    }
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
  /// The total number of elements in `waiting`.
  private var waitingCount = 0
  private var nextNumber: UInt64 = 0
  /// The time at which `fireDueTimers` must next be called. It may be earlier than necessary.
  public private(set) var nextDue: Instant?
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
    if entries[key, default: TrackedKey()].recordAddition() { appendToReady(key) }
  }

  private mutating func appendToReady(_ key: Key) {
    ready.append(key, to: group(key))
    addCount += 1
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
    guard let index = entries.index(forKey: key), entries.values[index].state == .queued else {
      preconditionFailure("a ready key is queued")
    }
    entries.values[index].state = .planning
    entries.values[index].isDirty = false
    // Cancel the timer, because the new plan sets its own requeue time.
    entries.values[index].timer = nil
    return key
  }

  /// Completes a dequeued key. `requirements` lists its writes that the informers have not yet
  /// observed. The key is not dequeued again before `pause` has passed.
  public mutating func finishProcessing(
    _ key: Key, _ outcome: Outcome, requirements: [RequiredRevision], pause: Duration = .zero,
    now: Instant, random: inout PRNG
  ) {
    guard let index = entries.index(forKey: key), entries.values[index].state == .planning else {
      preconditionFailure("a finished key was taken")
    }
    if pause > .zero {
      let timer = makeTimer(key, now + pause)
      pauses.insert(timer)
    }
    var entry = entries.values[index]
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
    entries.values[index] = entry
    for requirement in requirements {
      waiting[requirement.informer].insert(
        KeyAwaitingRevision(revision: requirement.revision, number: nextSequenceNumber(), key: key))
    }
    waitingCount += requirements.count
    setUnmetRequirements(requirements.count + (pause > .zero ? 1 : 0), of: key, at: index)
  }

  /// Records that an informer has observed all changes up to `revision`.
  public mutating func recordProgress(informer: Int, to revision: Int64) {
    while waitingCount > 0, let first = waiting[informer].first, first.revision <= revision {
      _ = waiting[informer].popFirst()
      waitingCount -= 1
      satisfyRequirement(of: first.key)
    }
  }

  private mutating func satisfyRequirement(of key: Key) {
    guard let index = entries.index(forKey: key),
      case .awaitingSync(let requirements) = entries.values[index].state
    else { preconditionFailure("a key with needs is settling") }
    setUnmetRequirements(requirements - 1, of: key, at: index)
  }

  /// Sets the number of conditions that a finished key waits for. Without any, the key is queued
  /// again if it was added meanwhile.
  private mutating func setUnmetRequirements(
    _ count: Int, of key: Key, at index: Dictionary<Key, TrackedKey>.Index
  ) {
    let entry = entries.values[index]
    if count > 0 {
      entries.values[index].state = .awaitingSync(count)
    } else if entry.isDirty {
      entries.values[index].state = .queued
      appendToReady(key)
    } else if entry.timer == nil, entry.failures == 0 {
      entries.remove(at: index)
    } else {
      entries.values[index].state = .idle
    }
  }

  // MARK: - Timers

  private mutating func setTimer(_ key: Key, _ due: Instant) -> UInt64 {
    let timer = makeTimer(key, due)
    timers.insert(timer)
    return timer.number
  }

  private mutating func makeTimer(_ key: Key, _ due: Instant) -> Timer {
    nextDue = min(nextDue ?? due, due)
    return Timer(due: due, number: nextSequenceNumber(), key: key)
  }

  private mutating func nextSequenceNumber() -> UInt64 {
    nextNumber += 1
    return nextNumber
  }

  public mutating func fireDueTimers(_ now: Instant) {
    guard let due = nextDue, due <= now else { return }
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
    nextDue = timers.first?.due
    if let pause = pauses.first?.due { nextDue = min(nextDue ?? pause, pause) }
  }

  /// Drops all keys, as after a loss of leadership. The counters keep their values.
  public mutating func removeAll() {
    entries = [:]
    ready = RoundRobinQueue()
    timers = Heap()
    pauses = Heap()
    waiting = Array(repeating: Heap(), count: waiting.count)
    (waitingCount, nextDue) = (0, nil)
  }
}
