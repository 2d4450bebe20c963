public import Base
import Objects

extension MesosMaster {
  /// Frameworks recognize these two errors by the exact Mesos message.
  static let removed = "Framework has been removed"
  private static let failedOver = "Framework failed over"

  /// Handles the body of a POST and its header `Mesos-Stream-Id`. The caller must reconcile
  /// afterwards.
  public mutating func receive(
    _ body: Bytes, as call: CallID, from user: String, streamID: String?, now: WallTime
  ) {
    let deadline = now.adding(seconds: OfferLimits.replySeconds)
    do throws(SchedulerCallError) {
      guard hasRecovered else {
        throw SchedulerCallError(
          "the Mesos scheduler API is still starting; try again", status: 503)
      }
      switch try SchedulerCall(parsing: body, from: user) {
      case .subscribe(let info, let known, let isSuppressed):
        let id = if let known { known } else { try register(info, now: now) }
        try subscribe(id, with: info, on: call, now: now)
        frameworks[id]?.isSuppressed = isSuppressed
      case .teardown(let id):
        effects.append(.endStream(try subscriberStream(of: id, named: streamID, for: user)))
        frameworks[id] = nil
        pendingCalls.append((call, id, deadline))
      case .act(let action, let id):
        _ = try subscriberStream(of: id, named: streamID, for: user)
        frameworks[id]?.perform(action, now: now)
        pendingCalls.append((call, id, deadline))
      }
    } catch {
      effects.append(.respond(call, status: error.status, message: error.message))
    }
  }

  /// Disconnects the framework whose stream has closed. The caller must then call `reconcile`.
  public mutating func handleConnectionClosed(_ call: CallID, now: WallTime) {
    pendingCalls.removeAll { $0.call == call }
    guard let id = frameworks.first(where: { $1.subscription?.call == call })?.key else { return }
    frameworks[id]?.disconnect(now: now)
  }

  /// Ends a stream with an ERROR event.
  mutating func failStream(_ stream: CallID, of id: String, _ message: String, now: WallTime) {
    let event = SchedulerEvent.error(message).json(for: id, at: now)
    effects += [.send(stream, events: [event]), .endStream(stream)]
  }

  private mutating func register(_ info: FrameworkInfo, now: WallTime) throws(SchedulerCallError)
    -> String
  {
    guard frameworks.count < OfferLimits.frameworksMax else {
      throw SchedulerCallError(
        "the limit of \(frameworks.count) frameworks has been reached; remove one with TEARDOWN",
        status: 429)
    }
    let id = random.uniqueDNSLabel(after: info.name)
    frameworks[id] = Framework(
      id: id, info: info, connection: .disconnected(teardownTime: now), random: random.fork())
    return id
  }

  private mutating func subscribe(
    _ id: String, with info: FrameworkInfo, on call: CallID, now: WallTime
  ) throws(SchedulerCallError) {
    let known = try framework(id, for: info.user)
    let streamID = random.uniqueDNSLabel(after: "stream")
    effects.append(.beginStream(call, streamID: streamID))
    guard let known else { return failStream(call, of: id, Self.removed, now: now) }
    if let former = known.subscription {
      failStream(former.call, of: id, Self.failedOver, now: now)
    }
    frameworks[id]?.info = info
    frameworks[id]?.connect(.init(call: call, streamID: streamID, heartbeatTime: now), now: now)
  }

  /// Returns the framework's stream, and throws unless the caller is its subscriber.
  private func subscriberStream(of id: String, named streamID: String?, for user: String)
    throws(SchedulerCallError) -> CallID
  {
    guard let subscription = try framework(id, for: user)?.subscription else {
      throw SchedulerCallError(
        "the framework \(id) is not subscribed; call SUBSCRIBE first", status: 403)
    }
    guard subscription.streamID == streamID else {
      throw SchedulerCallError(
        "the Mesos-Stream-Id header must match the latest SUBSCRIBE response")
    }
    return subscription.call
  }

  private func framework(_ id: String, for user: String) throws(SchedulerCallError) -> Framework? {
    guard let framework = frameworks[id] else { return nil }
    guard framework.info.user == user else {
      throw SchedulerCallError("the framework \(id) belongs to another user", status: 403)
    }
    return framework
  }
}
