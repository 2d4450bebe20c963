import Base
import Objects

/// One framework with its offers and tasks.
struct Framework {
  let id: String
  var info: FrameworkInfo
  var connection: Connection
  var random: PRNG
  /// Whether the ConfigMap that stores the framework has been observed in the cluster.
  var isRecorded = false
  var isSuppressed = false
  /// Whether the framework let an offer expire, and has not responded to any since.
  var isIdle = false
  var offers: [Offer] = []
  var tasks: [String: MesosTask] = [:]
  /// The resources that the framework has declined, by node.
  var filters: [String: (resources: OfferResources, expiry: WallTime)] = [:]
  /// The events to send at the end of the next reconciliation.
  var events: [SchedulerEvent] = []

  enum Connection {
    case connected(Subscription)
    case disconnected(teardownTime: WallTime)
  }

  struct Subscription {
    let call: CallID
    let streamID: String
    var heartbeatTime: WallTime
  }

  var subscription: Subscription? {
    if case .connected(let subscription) = connection { subscription } else { nil }
  }

  /// The framework as an allocation candidate, or nil if it must not get offers.
  var candidate: OfferAllocator.Candidate? {
    guard subscription != nil, isRecorded, !isSuppressed else { return nil }
    let used = tasks.values.filter { !$0.status.isTerminal }.map(\.resources)
    let offered = offers.filter(\.isOutstanding).map(\.resources)
    return OfferAllocator.Candidate(
      id: id, allocated: (used + offered).reduce(.zero, +),
      declined: filters.mapValues(\.resources), isIdle: isIdle)
  }

  /// The times at which the framework must be reconciled, even if nothing else happens.
  var dueTimes: [WallTime] {
    var times = offers.map(\.expiry) + filters.values.map(\.expiry)
    times += tasks.values.filter { $0.status.state == .staging }.map(\.placementDeadline)
    switch connection {
    case .disconnected(let teardownTime): return times + [teardownTime]
    case .connected(let subscription):
      return times + [subscription.heartbeatTime] + tasks.values.compactMap(\.update?.sendTime)
    }
  }

  /// Starts a new event stream. Only the unacknowledged status updates are carried over from the
  /// previous stream.
  mutating func connect(_ subscription: Subscription, now: WallTime) {
    disconnect(now: now)
    connection = .connected(subscription)
    events = [.subscribed]
    for id in tasks.keys.sorted() { tasks[id]?.update?.sendTime = now }
  }

  mutating func disconnect(now: WallTime) {
    connection = .disconnected(teardownTime: now.adding(seconds: info.failoverSeconds))
    offers.removeAll(where: \.isOutstanding)
    filters = [:]
    isIdle = false
  }

  /// Returns the events to send now. No event is sent before the framework is stored in the
  /// cluster.
  mutating func takeDueEvents(now: WallTime) -> [SchedulerEvent] {
    guard var subscription, isRecorded else { return [] }
    for id in tasks.keys.sorted() {
      if let update = tasks[id]?.takeDueStatusUpdate(now: now, random: &random) {
        events.append(update)
      }
    }
    guard !events.isEmpty || subscription.heartbeatTime <= now else { return [] }
    subscription.heartbeatTime = now.adding(seconds: OfferLimits.heartbeatSeconds)
    connection = .connected(subscription)
    // End with a heartbeat, because a client that reads by lines, such as `mesoshttp`, sees a
    // record only when the next one starts.
    return exchange(&events, with: []) + [.heartbeat]
  }
}
