public import Base

/// Decides which of a node's notices are written as Events, and when.
///
///     idle --notice--> resting --tick--> sending --answer--> resting --tick, empty queue--> idle
///
/// One call is under way at a time, in the order of the notices. A repeated notice raises the count
/// of its Event. A pod that gives one reason too often is still counted, but written seldom.
public struct EventRecorder: Core {
  private let node: String
  private var state = State.idle
  private var series: [PodNotice: EventSeries] = [:]
  /// The keys of `series`, oldest first.
  private var remembered = Deque<PodNotice>()
  private var queue = Deque<PodNotice>()
  private var queued: Set<PodNotice> = []
  /// When each topic may have a whole burst again.
  private var recoveries: [Topic: Instant] = [:]
  /// Further starts put the waiting Events off until then at most.
  private var patienceEnd: Instant?
  private var failures = 0
  private var serial: UInt64 = 0

  public enum Event: CoreEvent {
    case tick
    case noticed(PodNotice)
    /// The HTTP status, or nil if no server answered.
    case answered(status: Int?)
  }

  public enum Effect: Hashable {
    case send(APICall)
    case wake(Instant)
  }

  private enum State {
    case idle
    case resting(until: Instant)
    case sending(PodNotice)
  }

  private struct Topic: Hashable {
    let uid: String
    let reason: String
  }

  /// A pod has started by then, so its Events do not compete with it for processors and the store.
  private static let delay = Duration.milliseconds(500)
  private static let delayMax = Duration.seconds(3)
  /// Keeps the node below the kubelet's 50 writes a second.
  private static let pause = Duration.milliseconds(20)
  private static let retryPause = Duration.seconds(2)
  private static let attemptsMax = 30
  /// A topic gets this many writes at once, and then one for each `refill`.
  private static let burst = 25
  private static let refill = Duration.seconds(60)
  private static let queuedMax = 1000
  private static let rememberedMax = 4096

  public init(node: String) {
    self.node = node
  }

  public mutating func step(_ events: [Event], at moment: Moment, into effects: inout [Effect]) {
    let now = moment.instant
    for event in events {
      switch event {
      case .tick: break
      case .noticed(let notice):
        take(notice, at: moment)
        if notice.reason == "Started" { makeWay(now: now) }
      case .answered(let status): state = .resting(until: now + settle(status))
      }
    }
    if case .idle = state, !queue.isEmpty {
      state = .resting(until: now + Self.delay)
      patienceEnd = now + Self.delayMax
    }
    guard case .resting(let due) = state else { return }
    guard due <= now else { return effects.append(.wake(due)) }
    state = .idle
    while let notice = queue.popFirst() {
      queued.remove(notice)
      guard let call = series[notice]?.call(from: node) else { continue }
      state = .sending(notice)
      return effects.append(.send(call))
    }
  }

  /// One start is often followed by more, as in a rollout.
  private mutating func makeWay(now: Instant) {
    guard case .resting(let due) = state, let patienceEnd else { return }
    state = .resting(until: max(due, min(now + Self.delay, patienceEnd)))
  }

  private mutating func take(_ whole: PodNotice, at moment: Moment) {
    var notice = whole
    notice.message = EventSeries.shortened(whole.message)
    if !queued.contains(notice), queue.count < Self.queuedMax, admits(notice, at: moment.instant) {
      if series[notice] == nil { remember(notice, at: moment.wall) }
      queued.insert(notice)
      queue.append(notice)
    }
    guard let count = series[notice]?.count, count < .max else { return }
    series[notice]?.count = count + 1
    series[notice]?.last = moment.wall
  }

  private mutating func admits(_ notice: PodNotice, at now: Instant) -> Bool {
    let topic = Topic(uid: notice.pod.uid, reason: notice.reason)
    let recovery = max(recoveries[topic] ?? now, now) + Self.refill
    guard recovery - now <= Self.refill * Self.burst else { return false }
    // Forgetting costs no more than another burst from each pod that is still noisy.
    if recoveries.count == Self.rememberedMax { recoveries.removeAll() }
    recoveries[topic] = recovery
    return true
  }

  private mutating func remember(_ notice: PodNotice, at time: WallTime) {
    if remembered.count == Self.rememberedMax, let oldest = remembered.popFirst() {
      series[oldest] = nil
    }
    serial = max(serial + 1, UInt64(clamping: time.milliseconds) &* 1_000_000)
    series[notice] = EventSeries(notice, serial: serial, at: time)
    remembered.append(notice)
  }

  /// Takes in the answer to the call under way, and returns how long to rest.
  private mutating func settle(_ status: Int?) -> Duration {
    guard case .sending(let notice) = state else { preconditionFailure("an answer has a call") }
    let wasStored = series[notice]?.isStored == true
    switch status ?? 503 {
    case 200..<300: series[notice]?.isStored = true
    // The Event has expired, or an earlier call whose answer was lost has made it.
    case 404 where wasStored, 409 where !wasStored:
      series[notice]?.isStored = !wasStored
      retry(notice)
      return Self.pause
    case 429, 500...:
      retry(notice)
      return Self.retryPause
    // A refusal, as from a namespace that is being deleted, would only be repeated.
    default: break
    }
    failures = 0
    return Self.pause
  }

  private mutating func retry(_ notice: PodNotice) {
    failures += 1
    if failures == Self.attemptsMax {
      failures = 0
    } else if queued.insert(notice).inserted {
      queue.prepend(notice)
    }
  }
}
