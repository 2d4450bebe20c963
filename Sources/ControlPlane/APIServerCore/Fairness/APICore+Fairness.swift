import Base
import HTTP
import Objects

/// These steps stand between a request whose user is known and its handler: a seat, and for costly
/// work a slice of the server's time.
extension APICore {
  /// A body of more bytes takes long enough to read that it waits for a slice.
  private static let lightBodyBytesMax = 16 << 10
  /// Asking a handler costs this much of a slice, whatever it then does.
  private static let handlerCost = 4

  /// Returns false for a request that cannot go on now. It is asked again when it can.
  mutating func acquireSeatAndSlice(_ exchange: inout Exchange) -> Bool {
    if !exchange.isClassified, let user = exchange.user {
      exchange.isClassified = true
      switch flows.admit(exchange.id, of: user, exchange.info, now: now.instant) {
      case .seated: break
      case .queued: return false
      case .rejected:
        rejectedByFlowControl.append(exchange.id)
        return false
      }
    }
    guard Self.isExpensive(exchange) else { return true }
    let claim = flows.claim(of: exchange.id)
    guard sliceHolder.take() == exchange.id || sharing.isFree else {
      sharing.add(exchange.id, claim)
      return false
    }
    sharing.charge(Self.handlerCost + exchange.request.body.count >> 10, to: claim)
    return true
  }

  /// A whole answer of a costly request is paid for by its length.
  mutating func charge(_ response: APIResponse, of exchange: Exchange) {
    guard response.body.count > Self.lightBodyBytesMax, Self.isExpensive(exchange) else { return }
    sharing.charge(response.body.count >> 10, to: flows.claim(of: exchange.id))
  }

  private static func isExpensive(_ exchange: Exchange) -> Bool {
    switch exchange.info.verb {
    case .list, .watch, .deletecollection: true
    case .get, .head: exchange.info.resource == nil && exchange.info.target.parts.first == "openapi"
    case .create, .update, .patch, .delete, .post, .put, .options:
      exchange.request.body.count > lightBodyBytesMax
    }
  }

  /// The list has looked at one slice of its candidates, and waits for the next.
  mutating func requeue(selecting selection: ListSelection, _ id: RequestID) {
    cache.labels.requestIndex(selection.scope, now: now.instant)
    exchanges[id]?.selection = selection
    let claim = flows.claim(of: id)
    sharing.add(id, claim)
    sharing.charge(TimeSharing.sliceCost, to: claim)
  }

  /// Sends one slice of a list or of a watch's initial objects. The next waits behind others'.
  mutating func sendSlice(of id: RequestID) {
    let claim = flows.claim(of: id)
    if let effects = hub.slice(of: id, now, in: cache) {
      sharing.charge(TimeSharing.sliceCost, to: claim)
      return emit(effects)
    }
    if let kind = lists.kind(of: id) { crashContext.set("LIST", kind.directory) }
    guard let slice = lists.slice(id) else { return }
    if slice.hasMore { sharing.add(id, claim) }
    sharing.charge(slice.cost, to: claim)
    emit(slice.effects)
  }

  /// Refuses those who got no seat, hands out the seats that are free, and uses up the turn.
  mutating func dispatchQueued() {
    while true {
      resumeQueuedWriters()
      if let id = rejectedByFlowControl.popFirst() ?? flows.nextOverdue(now: now.instant) {
        if isOpen(id) { respond(id, FlowControl.tooManyRequests) }
      } else if let id = flows.nextSeated(now: now.instant) {
        advance(id)
      } else if let id = lists.unblocked.popFirst() {
        sharing.add(id, flows.claim(of: id))
      } else if let id = sharing.next() {
        sliceHolder = id
        if isOpen(id) { advance(id) } else { sendSlice(of: id) }
        sliceHolder = nil
      } else {
        return
      }
    }
  }

  /// The metrics of flow control are in Prometheus' text format.
  public var flowControlMetrics: String { flows.metricsText }
}

extension HandlerAction {
  /// The request now waits for as long as somebody outside the control plane likes. With its seat
  /// it could starve the very webhook that it waits for.
  var releasesSeat: Bool {
    switch self {
    case .callShell(.call), .callShell(.usage), .callShell(.callAgents), .waitUntil, .watch,
      .forward, .proxy, .delegate,
      .page, .history, .awaitKeys:
      true
    case .respond, .refresh, .wait, .commit, .read, .callShell, .list, .select: false
    }
  }
}
