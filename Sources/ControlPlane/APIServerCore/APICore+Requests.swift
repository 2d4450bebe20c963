import Base
import EtcdAPI
import HTTP
import JSON
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore

extension APICore {
  /// The maximum number of Txn conflicts for one request. Each conflict means that another write
  /// succeeded, so the store as a whole makes progress.
  private static let conflictsMax = 100

  mutating func startRequest(_ id: RequestID, _ request: APIRequest) {
    guard let info = request.info else {
      return respond(id, APIStatus.noSuchPath.response)
    }
    for field in request.fields where field.value.count > 2 * String.combiningMarksMax {
      guard field.value.text.hasTooManyCombiningMarks else { continue }
      return respond(
        id, APIStatus.badRequest("a header has \(String.combiningMarksMessage)").response)
    }
    runRequestHandlers(RequestState(id: id, request: request, info: info, arrived: now))
  }

  /// Removes a request from all tables, and returns its warnings.
  @discardableResult
  mutating func removeRequest(_ id: RequestID) -> [String] {
    if !waiting.isEmpty { waiting[id] = nil }
    if !waitDeadlines.isEmpty { waitDeadlines[id] = nil }
    return exchanges.removeValue(forKey: id)?.warnings ?? []
  }

  mutating func respond(_ id: RequestID, _ response: APIResponse) {
    let warnings = removeRequest(id)
    sendFinalResponse(id, response, warnings)
  }

  /// Sends the response for a request that has already been removed from all tables.
  private mutating func sendFinalResponse(
    _ id: RequestID, _ response: APIResponse, _ warnings: [String]
  ) {
    guard !warnings.isEmpty else { return emit(.respond(id, response)) }
    var response = response
    response.fields.append(warnings: warnings)
    emit(.respond(id, response))
  }

  /// Runs the handlers for the request and performs the action that they return.
  mutating func runRequestHandlers(_ id: RequestID) {
    // Move the state out of the table, because copying it would cost as much as a typical handler.
    guard let exchange = exchanges.removeValue(forKey: id) else { return }
    runRequestHandlers(exchange)
  }

  /// The caller must have removed the request's state from `exchanges`.
  private mutating func runRequestHandlers(_ removed: consuming RequestState) {
    var exchange = removed
    let id = exchange.id
    crashContext.set(exchange.request.method, exchange.info.target.path)
    let verdict: HandlerAction
    do throws(APIStatus) {
      guard let decided = try nextAction(&exchange) else {
        exchanges[id] = exchange
        return
      }
      verdict = decided
    } catch {
      // A rejection may be due to a stale cache, so refresh the cache before it becomes final.
      if exchange.isFresh || RequestRouter.isErrorIndependentOfCache(error) {
        return sendFinalResponse(id, error.response, exchange.warnings)
      }
      verdict = .refresh
    }
    if case .respond(let response) = verdict {
      chargeResponseCost(response, of: exchange)
      return sendFinalResponse(id, response, exchange.warnings)
    }
    exchanges[id] = exchange
    perform(verdict, id)
  }

  /// Returns nil if the request must wait for a flow control seat or a time slice.
  private mutating func nextAction(_ exchange: inout RequestState) throws(APIStatus)
    -> HandlerAction?
  {
    let serving = ServerContext(
      view: cache.view, revision: cache.revision, isReady: isReady,
      settings: configuration.settings, now: now.wall,
      instant: now.instant, access: access, tokens: tokens, issuers: issuers,
      labels: cache.labels, extensions: extensions, unreadable: cache.unreadable,
      applyResults: applyResults)
    defer { audit?.recordAuthorization(exchange, access) }
    if exchange.user == nil {
      if let verdict = try RequestAuthentication.authenticate(&exchange, serving) { return verdict }
    }
    guard acquireSeatAndTimeSlice(&exchange) else { return nil }
    var context = PlanContext(now: now.wall, random: PRNG(seed: random.next()))
    return try RequestRouter.routeRequest(&exchange, serving, &context)
  }

  private mutating func perform(_ verdict: HandlerAction, _ id: RequestID) {
    if verdict.releasesSeat { flows.releaseSeat(id) }
    switch verdict {
    case .respond(let response): respond(id, response)
    case .refresh:
      awaitingFreshness.append(id)
      requestStoreRevision()
    case .wait(let revision): waitForRevision(id, for: revision)
    case .waitUntil(let revision, let until):
      waiting[id] = revision
      waitDeadlines[id] = until
    case .commit(let commit): if acquireWriteSlot(id, commit) { sendCommit(commit, id) }
    case .read(let request): callStore(.range(request), for: .read(id))
    case .callShell(let shellRequest):
      exchanges[id]?.pendingShellRequest = shellRequest
      exchanges[id]?.lastResult = nil
      emit(.callShell(id, shellRequest))
    case .awaitKeys(let issuer):
      if let index = issuers.index(ofIssuer: issuer) { issuers[index].addWaiter(id) }
    case .select(let selection): requeue(selecting: selection, id)
    case .watch(let plan)
    where cache.isLoadingHistory && !watchDispatcher.canStart(plan, in: cache):
      awaitingWatchHistory.append(id)
    case .watch(var plan):
      plan.warnings = removeRequest(id)
      emit(watchDispatcher.openWatch(id, plan, in: cache, now: now))
      // A server that is shutting down has already stopped its other watches.
      if isStopping { emit(watchDispatcher.endAllWatches()) }
    case .list(var stream):
      stream.warnings = removeRequest(id)
      lists.open(id, stream)
      sendNextResponseBatch(of: id)
    case .forward(let request):
      handOverToShell(id)
      emit(.forward(id, request))
    case .proxy(let request):
      handOverToShell(id)
      emit(.proxy(id, request))
    case .delegate(let call): proxyToExtension(id, call)
    case .page(let request):
      handOverToShell(id, adding: HeaderFields())
      emit(.page(id, request))
    case .history(let request):
      handOverToShell(id, adding: ["cache-control": "no-store"])
      emit(.history(id, request))
    }
  }

  private mutating func waitForRevision(_ id: RequestID, for revision: Int64) {
    guard revision > cache.revision else { return runRequestHandlers(id) }
    waiting[id] = revision
    cache.requestRevision(revision)
  }

  mutating func handleResponse(_ id: RequestID, _ result: ShellResponse) {
    if let internalRequest = internalRequests.removeValue(forKey: id) {
      return handleResponse(internalRequest, result)
    }
    guard let pending = exchanges[id]?.pendingShellRequest else { return }
    if case .verify(let token) = pending, case .verified(let claims?) = result {
      tokens.put(token, claims: claims, now: now.instant)
    }
    if case .check(let token, let keys) = pending, case .verified(let claims?) = result {
      cacheOIDCToken(token, claims: claims, signedByOneOf: keys)
    }
    exchanges[id]?.lastResult = .shell(result)
    runRequestHandlers(id)
  }

  // MARK: - Freshness

  /// A linearizable read that returns the store's revision and shows that the store is available.
  /// The key does not have to exist.
  static let probe = RangeRequest(key: "/registry/health", limit: 1)

  /// Starts one linearizable read for all requests that are waiting. At most one is in flight.
  private mutating func requestStoreRevision() {
    guard !isFreshnessReadInFlight, !awaitingFreshness.isEmpty else { return }
    isFreshnessReadInFlight = true
    callStore(.range(Self.probe), for: .freshness(awaitingFreshness))
    awaitingFreshness.removeAll()
  }

  mutating func handleStoreRevision(_ ids: [RequestID], _ result: StoreResult) {
    isFreshnessReadInFlight = false
    switch result {
    case .range(let response):
      for id in ids { setStoreRevision(response.header?.revision ?? 0, id) }
    case .rejected(let status):
      for id in ids where isAwaitingResponse(id) {
        respond(id, Self.apiStatus(of: status).response)
      }
    case .unknown:
      // Retrying a read is safe. The request's own timeout limits the retries.
      awaitingFreshness += ids.filter(isAwaitingResponse)
    case .txn, .leaseGrant, .leaseKeepAlive, .leaseRevoke:
      preconditionFailure("a Range request has a Range response")
    }
    requestStoreRevision()
  }

  private mutating func setStoreRevision(_ revision: Int64, _ id: RequestID) {
    guard var exchange = exchanges.removeValue(forKey: id) else { return }
    exchange.storeRevision = revision
    if revision <= cache.revision {
      exchange.isFresh = true
      return runRequestHandlers(exchange)
    }
    let waitsBriefly = exchange.waitsBriefly
    if waitsBriefly { exchange.waitsBriefly = false } else { exchange.isFresh = true }
    exchanges[id] = exchange
    guard waitsBriefly else { return waitForRevision(id, for: revision) }
    waiting[id] = revision
    briefWaiters.append(id)
  }

  /// Resumes the requests in `briefWaiters`, even if the cache has not yet reached the revision
  /// that they wait for.
  mutating func resumeBrieflyWaitingRequests() {
    guard !briefWaiters.isEmpty else { return }
    let ids = exchange(&briefWaiters, with: [])
    for id in ids where waiting.removeValue(forKey: id) != nil { runRequestHandlers(id) }
  }

  mutating func handleReadResult(_ id: RequestID, _ result: StoreResult) {
    switch result {
    case .range(let response):
      exchanges[id]?.lastResult = .range(response)
      runRequestHandlers(id)
    case .rejected(.compacted):
      exchanges[id]?.lastResult = .compacted
      runRequestHandlers(id)
    case .rejected(let status): handleReadFailure(id, status.text, Self.apiStatus(of: status))
    case .unknown:
      let text = "the store did not respond"
      handleReadFailure(id, text, APIStatus.timeout(text))
    case .txn, .leaseGrant, .leaseKeepAlive, .leaseRevoke:
      preconditionFailure("a Range request has a Range response")
    }
  }

  private mutating func handleReadFailure(_ id: RequestID, _ reason: String, _ status: APIStatus) {
    guard let exchange = exchanges[id] else { return }
    guard exchange.probesStore else { return respond(id, status.response) }
    exchanges[id]?.lastResult = .storeFailed(reason)
    runRequestHandlers(id)
  }

  // MARK: - Commits

  /// Queues the request behind other writers of the same key. Returns false if it must wait; it is
  /// resumed when it reaches the front.
  private mutating func acquireWriteSlot(_ id: RequestID, _ commit: PendingCommit) -> Bool {
    var contended = commit.contendedKey
    // Queue the request after repeated conflicts, which show that many requests write the object.
    if contended == nil, case .respond = commit.then, exchanges[id]?.conflictCount ?? 0 >= 2 {
      contended = commit.transaction.writes.first?.key
    }
    guard let key = contended?.bytes else { return true }
    if writeQueues[key]?.first != id { writeQueues[key, default: Deque()].append(id) }
    return writeQueues[key]?.first == id
  }

  /// Resumes the next request in each per-key write queue whose first request has finished.
  mutating func resumeQueuedWriters() {
    guard !writeQueues.isEmpty else { return }
    for key in writeQueues.filter({ $0.value.first.map(isAwaitingResponse) != true }).keys.sorted()
    {
      while let first = writeQueues[key]?.first, !isAwaitingResponse(first) {
        _ = writeQueues[key]?.popFirst()
        if let next = writeQueues[key]?.first { runRequestHandlers(next) }
      }
      if writeQueues[key]?.isEmpty == true { writeQueues[key] = nil }
    }
  }

  private mutating func sendCommit(_ commit: PendingCommit, _ id: RequestID) {
    let needsLease = commit.transaction.writes.contains { write in
      if case .putEvent = write { true } else { false }
    }
    var lease: Int64 = 0
    if needsLease {
      guard let held = eventLease.takeLeaseID(now: now.instant) else {
        awaitingEventLease.append((id, commit))
        return
      }
      lease = held
    }
    var request = commit.transaction.txnRequest(eventLease: lease)
    if let rejection = chargeWriteBudget(for: request, of: id) { return respond(id, rejection) }
    (request.apiUser, request.client) =
      exchanges[id].map { (Bytes($0.user?.name ?? ""), $0.clientName) } ?? (Bytes(), Bytes())
    let ticket = pipeline.rebaseSharedUpdates(&request, of: commit.transaction, in: cache.view)
    callStore(.txn(request), for: .commit(id, commit, ticket))
  }

  mutating func handleCommitResult(_ id: RequestID, _ commit: PendingCommit, _ result: StoreResult)
  {
    guard let exchange = exchanges[id] else { return }
    crashContext.set(exchange.request.method, exchange.info.target.path)
    switch result {
    case .txn(let response):
      let revision = response.header?.revision ?? 0
      guard response.succeeded else {
        exchanges[id]?.conflictCount += 1
        // Every write in a namespace may update the same quota, so quota writes are retried until
        // the request times out.
        let writesQuota = commit.transaction.writtenObjects.contains {
          $0.key.kind == .resourceQuota
        }
        guard exchange.conflictCount < Self.conflictsMax || writesQuota else {
          return respond(
            id, APIStatus.timeout("too many concurrent updates to the object").response)
        }
        return waitForRevision(id, for: revision)
      }
      switch commit.then {
      case .respond(let make): respond(id, make(revision))
      case .rerunHandler:
        exchanges[id]?.lastResult = .committed(revision)
        exchanges[id]?.conflictCount = 0
        waitForRevision(id, for: revision)
      }
    case .rejected(let status): respond(id, Self.apiStatus(of: status).response)
    case .unknown:
      let text = "the store did not respond; the write may or may not have been applied"
      respond(id, APIStatus.timeout(text).response)
    case .range, .leaseGrant, .leaseKeepAlive, .leaseRevoke:
      preconditionFailure("a Txn request has a Txn response")
    }
  }

  mutating func renewEventLease() {
    guard !awaitingEventLease.isEmpty, let due = eventLease.nextGrantCall(now: now.instant) else {
      return
    }
    callStore(due, for: .eventLease)
  }

  mutating func handleEventLeaseResult(_ result: StoreResult) {
    if case .leaseGrant(let granted) = result {
      eventLease.recordGrant(granted.id, now: now.instant)
    } else {
      eventLease.recordGrantFailure(now: now.instant, random: &random)
    }
    let commits = exchange(&awaitingEventLease, with: [])
    for (id, commit) in commits where exchanges[id] != nil { sendCommit(commit, id) }
  }

  /// Converts a definite rejection by the store to a status for the client.
  private static func apiStatus(of status: EtcdStatus) -> APIStatus {
    if status.isRequestTooLarge {
      return APIStatus(
        413, "RequestEntityTooLarge", "Request entity too large for the store: \(status.text)")
    }
    return status == .compacted
      ? APIStatus(410, "Expired", "The provided resource version is too old.")
      : .internalError(status.text)
  }
}
