public import Base
import Informers
public import JSON
public import KubeClientCore
import Objects
public import ReconcilerKit

/// A controller with its cache and its work queue, without any I/O.
///
///     watch event --> cache --> keys --> queue --> reconcile --> writes and queries
public struct ControllerStateMachine<Decisions: Controller> {
  public enum Effect: Equatable, Sendable {
    /// Send the writes in order, and then call `writesFinished` once.
    case write([APIWrite], subject: String, key: WorkKey)
    /// Send the query, and then call `handle(_:to:of:)` once.
    case query(APIQuery, key: WorkKey)
  }

  public var decisions: Decisions
  public private(set) var cache = ControllerCache()
  private var queue = WorkQueue<WorkKey>(informers: 0) { $0.namespace }
  private var schedule = WritePlanScheduler()
  private var openQueries: Set<APIQuery> = []
  private var random: PRNG

  public init(_ decisions: Decisions, seed: UInt64) {
    self.decisions = decisions
    random = PRNG(seed: seed)
    queue.add(.everything)
  }

  public var hasListed: Bool { decisions.collections.allSatisfy(cache.hasListed) }

  public mutating func enqueue(_ key: WorkKey) { queue.add(key) }

  public mutating func handle(_ event: CollectionChange, of collection: WatchedCollection) {
    let wasListed = hasListed
    var changes = cache.apply(event, to: collection)
    guard hasListed else { return }
    // When the last collection is listed, treat all objects as added, because an object's work keys
    // may depend on the other collections.
    if !wasListed {
      changes = decisions.collections.flatMap { cache.view.objects($0.storeKind) }.map { (nil, $0) }
    }
    for (old, new) in changes {
      for key in decisions.keysToReconcile(old: old, new: new, in: cache) { queue.add(key) }
    }
    if case .listed = event { queue.add(.everything) }
  }

  public mutating func recordWrite(result object: JSONValue) { cache.recordWrite(result: object) }

  public mutating func handle(
    _ response: Result<Bytes, APIFailure>, to query: APIQuery, of key: WorkKey
  ) {
    openQueries.remove(query)
    decisions.handle(response, to: query, of: key)
    queue.add(key)
  }

  public mutating func writesFinished(
    for subject: String, of key: WorkKey, failure: APIFailure?, now: Instant
  ) {
    decisions.writesFinished(for: subject, of: key, failure: failure)
    if schedule.endPlan(subject, of: key, hasFailed: failure != nil, now: now, random: &random) {
      queue.add(key)
    }
  }

  /// Returns when `reconcile` must be called next, or nil if there is no work until the next event.
  public func nextReconcileTime(now: Instant) -> Instant? {
    guard hasListed else { return nil }
    return queue.depth > 0 || schedule.hasWaitingKey ? now : queue.nextDue
  }

  /// Reconciles up to 64 keys, so that watches and responses are not kept waiting.
  public mutating func reconcile(at now: ClockReading) -> [Effect] {
    guard hasListed else { return [] }
    queue.fireDueTimers(now.instant)
    var effects: [Effect] = []
    for _ in 0..<64 {
      if let key = schedule.popWaitingKey() { queue.add(key) }
      guard let key = queue.dequeue() else { break }
      effects += reconcile(key, at: now)
    }
    return effects
  }

  private mutating func reconcile(_ key: WorkKey, at now: ClockReading) -> [Effect] {
    let step = decisions.reconcile(key, in: cache, now: now.wall)
    let plans = step.plans.filter { !$0.value.isEmpty }
    let (started, retryTime) = schedule.startDuePlans(Set(plans.keys), of: key, now: now.instant)
    // Wait at most a minute, because the wall clock may be changed during the wait.
    let wait = step.wakeTime.map {
      Duration.milliseconds(min(max($0.milliseconds - now.wall.milliseconds, 1), 60_000))
    }
    let requeueAfter = [wait, retryTime.map { $0 - now.instant }].compactMap(\.self).min()
    queue.finishProcessing(
      key, .done(requeueAfter: requeueAfter), requirements: [], now: now.instant, random: &random)
    return started.map { .write(plans[$0, default: []], subject: $0, key: key) }
      + step.queries.filter { openQueries.insert($0).inserted }.map { .query($0, key: key) }
  }
}
