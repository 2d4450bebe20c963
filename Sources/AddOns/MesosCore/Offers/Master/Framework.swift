import Base
import Objects

/// One framework with its offers and tasks.
struct Framework {
  let id: String
  var info: FrameworkInfo
  var connection: Connection
  var random: PRNG
  /// Its record has been seen in the cluster.
  var isRecorded = false
  var isSuppressed = false
  /// It has let an offer expire, and has answered none since.
  var isIdle = false
  var offers: [Offer] = []
  var tasks: [String: MesosTask] = [:]
  /// It has declined these resources, by node.
  var filters: [String: (resources: Resources, expiry: WallTime)] = [:]
  /// These events are sent at the end of the next decision.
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
    guard case .connected(let subscription) = connection else { return nil }
    return subscription
  }

  /// This is nil if the framework wants no offers.
  var candidate: Allocator.Candidate? {
    guard subscription != nil, isRecorded, !isSuppressed else { return nil }
    let used = tasks.values.filter { !$0.status.isTerminal }.map(\.resources)
    let offered = offers.filter(\.isOutstanding).map(\.resources)
    return Allocator.Candidate(
      id: id, allocated: (used + offered).reduce(.zero, +),
      declined: filters.mapValues(\.resources), isIdle: isIdle)
  }

  /// Something is due at each of these times, even if nothing else happens.
  var dueTimes: [WallTime] {
    var times = offers.map(\.expiry) + filters.values.map(\.expiry)
    times += tasks.values.filter { $0.status.state == .staging }.map(\.placementDeadline)
    switch connection {
    case .disconnected(let teardownTime): return times + [teardownTime]
    case .connected(let subscription):
      return times + [subscription.heartbeatTime] + tasks.values.compactMap(\.update?.sendTime)
    }
  }

  /// Begins a new stream, which inherits only the updates that were not acknowledged.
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

  /// Returns the events that are to be sent now. None is sent before the framework is recorded.
  mutating func dueEvents(now: WallTime) -> [SchedulerEvent] {
    guard var subscription, isRecorded else { return [] }
    for id in tasks.keys.sorted() {
      if let update = tasks[id]?.dueUpdate(now: now, random: &random) { events.append(update) }
    }
    guard !events.isEmpty || subscription.heartbeatTime <= now else { return [] }
    subscription.heartbeatTime = now.adding(seconds: OfferLimits.heartbeatSeconds)
    connection = .connected(subscription)
    defer { events = [] }
    // A client that reads by lines, as `mesoshttp` does, sees a record only when the next begins.
    return events + [.heartbeat]
  }
}
