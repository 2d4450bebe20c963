import Base
import EtcdAPI
import HTTP
import Objects

/// Flow control between authentication and the handler: a request acquires an API Priority and
/// Fairness seat and, for expensive work, a time slice from `FairWorkScheduler`.
extension APICore {
  /// The largest request body that is parsed without waiting for a time slice.
  private static let lightBodyBytesMax = 16 << 10
  private static let handlerCost = 4

  /// Returns false if the request must wait. It is resumed when it can proceed.
  mutating func acquireSeatAndTimeSlice(_ exchange: inout RequestState) -> Bool {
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
    let claim = flows.flowIdentity(of: exchange.id)
    guard timeSliceHolder.take() == exchange.id || sharing.isFree else {
      sharing.enqueue(exchange.id, claim)
      return false
    }
    sharing.chargeCost(Self.handlerCost + exchange.request.body.count >> 10, to: claim)
    return true
  }

  /// Charges an expensive request for the size of its complete response.
  mutating func chargeResponseCost(_ response: APIResponse, of exchange: RequestState) {
    guard response.body.count > Self.lightBodyBytesMax, Self.isExpensive(exchange) else { return }
    sharing.chargeCost(response.body.count >> 10, to: flows.flowIdentity(of: exchange.id))
  }

  /// Charges the request's namespace for a transaction. Returns the response if it cannot pay.
  mutating func chargeWriteBudget(for transaction: TxnRequest, of id: RequestID) -> APIResponse? {
    guard let namespace = exchanges[id]?.info.resource?.namespace, !namespace.isEmpty,
      exchanges[id]?.user?.groups.contains("system:masters") == false
    else { return nil }
    var bytes = 0
    for operation in transaction.success {
      if case .put(let put)? = operation.request { bytes += put.value.count }
    }
    if writeBudgets.charge(bytes: bytes, to: namespace, at: now.instant) { return nil }
    var details = APIStatus.Details()
    details.retryAfterSeconds = 1
    let message =
      "the namespace \(namespace) writes more than \(NamespaceWriteBudgets.bytesPerSecond >> 20) "
      + "MiB per second; write smaller objects, or less often"
    return APIStatus(429, "TooManyRequests", message, details).response
  }

  private static func isExpensive(_ exchange: RequestState) -> Bool {
    switch exchange.info.verb {
    case .list, .watch, .deletecollection: true
    case .get, .head: exchange.info.resource == nil && exchange.info.target.parts.first == "openapi"
    case .create, .update, .patch, .delete, .post, .put, .options:
      exchange.request.body.count > lightBodyBytesMax
    }
  }

  /// Queues a partly scanned list request for its next time slice.
  mutating func requeue(selecting selection: IncrementalListScan, _ id: RequestID) {
    cache.labels.requestIndex(selection.scope, now: now.instant)
    exchanges[id]?.listScan = selection
    let claim = flows.flowIdentity(of: id)
    sharing.enqueue(id, claim)
    sharing.chargeCost(FairWorkScheduler.timeSliceCost, to: claim)
  }

  /// Sends one slice of a list or of a watch's initial objects. The next slice queues behind other
  /// requests.
  mutating func sendNextResponseBatch(of id: RequestID) {
    let claim = flows.flowIdentity(of: id)
    if let effects = watchDispatcher.sendInitialObjectBatch(of: id, now, in: cache) {
      sharing.chargeCost(FairWorkScheduler.timeSliceCost, to: claim)
      return emit(effects)
    }
    // A request needs several loop iterations, and the store may need this processor. So a list
    // that takes seconds must not use every iteration while requests wait for the store.
    if !purposes.isEmpty, lists.pauseIfLong(id, now: now.instant) { return }
    if let kind = lists.kind(of: id) { crashContext.set("LIST", kind.directory) }
    guard let slice = lists.encodeNextBatch(id, &watchDispatcher.messages, now: now.instant) else {
      return
    }
    if slice.hasMore { sharing.enqueue(id, claim) }
    sharing.chargeCost(slice.cost, to: claim)
    emit(slice.effects)
  }

  /// Rejects requests that got no seat, assigns free seats, and runs queued work until this
  /// iteration's budget is used.
  mutating func dispatchQueued() {
    while true {
      resumeQueuedWriters()
      if let id = rejectedByFlowControl.popFirst() ?? flows.removeNextTimedOut(now: now.instant) {
        if isAwaitingResponse(id) { respond(id, FlowControl.tooManyRequests) }
      } else if let id = flows.dispatchNextRequest(now: now.instant) {
        runRequestHandlers(id)
      } else if let id = sharing.nextRequest() {
        timeSliceHolder = id
        if isAwaitingResponse(id) { runRequestHandlers(id) } else { sendNextResponseBatch(of: id) }
        timeSliceHolder = nil
      } else {
        return
      }
    }
  }

  public var flowControlMetrics: String { flows.metricsText }
}

extension HandlerAction {
  /// Whether the request now waits for an external party, for an unbounded time. Holding its seat
  /// could starve the webhook that it waits for.
  var releasesSeat: Bool {
    switch self {
    case .callShell(.call), .callShell(.usage), .callShell(.callAgents), .waitUntil, .watch,
      .forward, .proxy, .delegate, .page, .history, .awaitKeys:
      true
    case .respond, .refresh, .wait, .commit, .read, .callShell, .list, .select: false
    }
  }
}
