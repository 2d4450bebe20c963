public import Base

/// Decides which of a node's pod events are written as core/v1 Events, and when.
///
///     idle --event--> waiting --tick--> sending --response--> waiting --tick, empty queue--> idle
///
/// Events are sent in order, one call at a time. A repeated event increments the count of its
/// Event. If a pod reports one reason too often, the events are still counted, but the writes are
/// rate-limited.
public struct EventRecorder: Core {
  private let node: String
  private var state = State.idle
  private var series: [PodEventRecord: EventSeries] = [:]
  /// The keys of `series`, oldest first.
  private var seriesOrder = Deque<PodEventRecord>()
  private var queue = Deque<PodEventRecord>()
  private var queued: Set<PodEventRecord> = []
  /// The time at which the rate limiter of each key allows a full burst again.
  private var burstRefillTimes: [RateLimitKey: Instant] = [:]
  /// The latest time to which further container starts can postpone the queued Events.
  private var delayDeadline: Instant?
  private var failures = 0
  private var serial: UInt64 = 0

  public enum Event: CoreEvent {
    case tick
    case record(PodEventRecord)
    /// The HTTP status, or nil if no server responded.
    case responseReceived(status: Int?)
  }

  public enum Effect: Hashable {
    case send(APIServerRequest)
    case wake(Instant)
  }

  private enum State {
    case idle
    case waiting(until: Instant)
    case sending(PodEventRecord)
  }

  private struct RateLimitKey: Hashable {
    let uid: String
    let reason: String
  }

  /// The delay before sending, so that Events do not compete with a pod's start for CPU and store.
  private static let delay = Duration.milliseconds(500)
  private static let delayMax = Duration.seconds(3)
  /// The pause between requests, to stay below the kubelet's limit of 50 writes per second.
  private static let pause = Duration.milliseconds(20)
  private static let retryPause = Duration.seconds(2)
  private static let attemptsMax = 30
  /// A pod may write this many Events with one reason in a burst, and then one per `refill`.
  private static let burst = 25
  private static let refill = Duration.seconds(60)
  private static let queuedMax = 1000
  private static let cacheEntriesMax = 4096

  public init(node: String) {
    self.node = node
  }

  public mutating func step(
    _ events: [Event], at moment: ClockReading, into effects: inout [Effect]
  ) {
    let now = moment.instant
    for event in events {
      switch event {
      case .tick: break
      case .record(let podEvent):
        enqueue(podEvent, at: moment)
        if podEvent.reason == "Started" { postponeSending(now: now) }
      case .responseReceived(let status): state = .waiting(until: now + handleResponse(status))
      }
    }
    if case .idle = state, !queue.isEmpty {
      state = .waiting(until: now + Self.delay)
      delayDeadline = now + Self.delayMax
    }
    guard case .waiting(let due) = state else { return }
    guard due <= now else { return effects.append(.wake(due)) }
    state = .idle
    while let podEvent = queue.popFirst() {
      queued.remove(podEvent)
      guard let call = series[podEvent]?.makeWriteCall(from: node) else { continue }
      state = .sending(podEvent)
      return effects.append(.send(call))
    }
  }

  /// Postpones sending, because one container start is often followed by more, as in a rollout.
  private mutating func postponeSending(now: Instant) {
    guard case .waiting(let due) = state, let delayDeadline else { return }
    state = .waiting(until: max(due, min(now + Self.delay, delayDeadline)))
  }

  private mutating func enqueue(_ original: PodEventRecord, at moment: ClockReading) {
    var podEvent = original
    podEvent.message = EventSeries.truncatedMessage(original.message)
    if !queued.contains(podEvent), queue.count < Self.queuedMax,
      consumeRateLimit(podEvent, at: moment.instant)
    {
      if series[podEvent] == nil { startSeries(podEvent, at: moment.wall) }
      queued.insert(podEvent)
      queue.append(podEvent)
    }
    guard let count = series[podEvent]?.count, count < .max else { return }
    series[podEvent]?.count = count + 1
    series[podEvent]?.last = moment.wall
  }

  private mutating func consumeRateLimit(_ podEvent: PodEventRecord, at now: Instant) -> Bool {
    let key = RateLimitKey(uid: podEvent.pod.uid, reason: podEvent.reason)
    let refillTime = max(burstRefillTimes[key] ?? now, now) + Self.refill
    guard refillTime - now <= Self.refill * Self.burst else { return false }
    // Clearing the rate limiters is harmless: it only allows one more burst for each pod that still
    // emits many events.
    if burstRefillTimes.count == Self.cacheEntriesMax { burstRefillTimes.removeAll() }
    burstRefillTimes[key] = refillTime
    return true
  }

  private mutating func startSeries(_ podEvent: PodEventRecord, at time: WallTime) {
    if seriesOrder.count == Self.cacheEntriesMax, let oldest = seriesOrder.popFirst() {
      series[oldest] = nil
    }
    serial = max(serial + 1, UInt64(clamping: time.milliseconds) &* 1_000_000)
    series[podEvent] = EventSeries(podEvent, serial: serial, at: time)
    seriesOrder.append(podEvent)
  }

  /// Handles the response to the call in progress, and returns the delay before the next one.
  private mutating func handleResponse(_ status: Int?) -> Duration {
    guard case .sending(let podEvent) = state else { preconditionFailure("a response has a call") }
    let wasStored = series[podEvent]?.isStored == true
    switch status ?? 503 {
    case 200..<300: series[podEvent]?.isStored = true
    // The Event has expired, or was created by an earlier call whose response was lost.
    case 404 where wasStored, 409 where !wasStored:
      series[podEvent]?.isStored = !wasStored
      requeueForRetry(podEvent)
      return Self.pause
    case 429, 500...:
      requeueForRetry(podEvent)
      return Self.retryPause
    // A rejection, such as in a terminating namespace, is not retried, because it would recur.
    default: break
    }
    failures = 0
    return Self.pause
  }

  private mutating func requeueForRetry(_ podEvent: PodEventRecord) {
    failures += 1
    if failures == Self.attemptsMax {
      failures = 0
    } else if queued.insert(podEvent).inserted {
      queue.prepend(podEvent)
    }
  }
}
