public import Base
public import EtcdAPI
public import HTTP
import Objects
import ReconcilerRuntimeCore

/// An API server without I/O: a value that receives requests and store events, and returns effects.
///
///     request --> authenticate --> flow control --> authorize --> handler --> respond | commit
///                                                                    ^ runs again after each wait
///     store --> one informer for /registry/ --> view --> handlers, watches
///
/// All persistent state is in the store, so any number of API servers can run side by side.
/// `APIServer` runs this type on real connections.
public struct APICore: Core, Sendable {
  public struct Configuration: Sendable {
    /// The seed for generated names and UIDs.
    public var entropy: UInt64
    /// The time limit from a request's arrival to its response. Watches and forwarded requests have
    /// their own limits.
    public var requestTimeout = Duration.seconds(60)
    /// How long the client of a watch or a streamed list may read nothing while data is pending.
    public var stallTimeout = Duration.seconds(30)
    /// The number of seats that the priority levels share, at least 1. See `FlowControl`.
    public var seats = 600
    /// Without a policy, nothing is logged.
    public var auditPolicy: AuditPolicy?
    public var settings: APISettings
    /// The limits of the change history that is retained for watches.
    var cacheLimits = WatchCache.Limits()
    /// Whether the server checks extension APIs, and writes the results to their APIServices.
    var checksExtensionAPIs = true

    public init(entropy: UInt64, settings: APISettings = APISettings()) {
      self.entropy = entropy
      self.settings = settings
    }

    /// The configuration of a server that writes only on request, and loads no past changes.
    public static func forOneCommand(entropy: UInt64) -> Self {
      var configuration = Self(entropy: entropy)
      configuration.checksExtensionAPIs = false
      configuration.cacheLimits.pastRevisions = 0
      return configuration
    }
  }

  public enum Event: CoreEvent, Sendable {
    /// Starts the server. It must be the first event, and is sent only once.
    case start
    /// Indirect, because the event is copied several times.
    indirect case request(RequestID, APIRequest)
    /// The client has disconnected or reset the stream, so nothing more can be sent.
    case closed(RequestID)
    /// The request's unsent output has passed the high-water mark. Nothing may be sent until
    /// `writable`.
    case congested(RequestID)
    case writable(RequestID)
    case store(StoreEvent)
    case shellResponded(RequestID, ShellResponse)
    /// The progress of a response that `APIServer` relays from another server.
    case relayed(RequestID, ProxyResponseProgress)
    /// `APIServer` has rejected a request without reading all of it.
    indirect case rejected(APIRequest, APIResponse)
    /// The result of `decodeObjects`.
    case objectsDecoded(DecodedListPage)
    /// The authentication configuration file has changed.
    indirect case authenticationChanged(AuthenticationConfiguration)
    case tick
    /// No more requests will arrive. Watches end, so that clients move to another API server.
    case stop
  }

  public enum Effect: Sendable {
    case store(StoreEffect)
    /// A complete response, which ends the request.
    case respond(RequestID, APIResponse)
    /// A streamed response: a head, then body chunks, the last of which is marked.
    case head(RequestID, StatusCode, HeaderFields)
    case body(RequestID, Bytes, isLast: Bool)
    /// Resets the stream, so that the client sees that the response is incomplete.
    case abort(RequestID)
    /// Requests I/O or a signature. `APIServer` responds exactly once with `shellResponded`, unless
    /// the request is closed first.
    case callShell(RequestID, ShellRequest)
    /// The next effect passes the request to `APIServer`, which adds these fields to its response.
    case handOver(RequestID, HeaderFields)
    case forward(RequestID, NodeAgentRequest)
    case proxy(RequestID, ProxyRequest)
    /// `APIServer` proxies the request to an extension API server.
    case delegate(RequestID, ExtensionServerRequest)
    indirect case page(RequestID, DashboardRequest)
    indirect case history(RequestID, HistoryRequest)
    /// `APIServer` calls `decodeObjects()` on another thread, and responds with `objectsDecoded`.
    case decodeObjects(UndecodedListPage)
    /// Requests a `tick` no later than this time. Each call of `step` repeats this effect.
    case wake(at: Instant)
    case log(LogMessage)
    /// The events are appended to the audit log, in this order.
    case audit([AuditEvent])
    /// Emitted after the `stop` event, once every request has a response.
    case stopped
  }

  public enum ProxyResponseProgress: Sendable {
    case started(StatusCode)
    case ended
  }

  enum StoreCallPurpose: Sendable {
    case list
    case freshness([RequestID])
    case commit(RequestID, PendingCommit, SharedKeyWritePipeline.TransactionHandle)
    case read(RequestID)
    case eventLease
  }

  /// The request or key that is being processed, for the log if the process crashes.
  public let crashContext = CrashContext()
  var configuration: Configuration
  var cache: WatchCache
  var access = RBACIndex()
  var tokens = TokenCache()
  var issuers: [OIDCKeyCache]
  var extensions = ExtensionAPIs()
  var audit: AuditTrail?
  var flows: FlowControl
  /// The requests that flow control rejected in this call of `step` and that need a response.
  var rejectedByFlowControl = Deque<RequestID>()
  var sharing = FairWorkScheduler()
  var writeBudgets = NamespaceWriteBudgets()
  /// The request that `FairWorkScheduler` has just selected for a time slice.
  var timeSliceHolder: RequestID?
  var internalRequests: [RequestID: InternalRequest] = [:]
  var internalIDCount: UInt64 = 0
  var watchDispatcher = WatchDispatcher()
  var lists = ListStreams()
  let applyResults = Guarded(ApplyResultCache())
  private var stalled = StalledResponses()
  var exchanges: [RequestID: RequestState] = [:]
  /// Requests that wait until the cache has reached a revision.
  var waiting: [RequestID: Int64] = [:]
  /// The deadlines of the requests in `waiting` that wait only for a limited time.
  var waitDeadlines: [RequestID: Instant] = [:]
  /// The request deadlines, in order of arrival. Some of the requests have already finished.
  private var deadlines = Deque<(id: RequestID, at: Instant)>()
  /// The requests that wait for the next linearizable read while one is in flight.
  var awaitingFreshness: [RequestID] = []
  var isFreshnessReadInFlight = false
  /// The requests that learned the store's revision in this call of `step`, while the cache is
  /// behind that revision.
  var briefWaiters: [RequestID] = []
  /// The watches that resume from a revision whose changes are still being loaded.
  var awaitingWatchHistory: [RequestID] = []
  /// When to load the changes from before startup, even if no watch needs them. Nil once started.
  private var watchHistoryLoadDue: Instant?
  /// How long to wait before loading past changes, so that the first requests after startup have
  /// priority.
  private static let watchHistoryLoadDelay = Duration.seconds(1)
  /// The commits that write an Event and wait for a lease, in order of arrival.
  var awaitingEventLease: [(RequestID, PendingCommit)] = []
  var eventLease = EventLease()
  /// Queues of requests that contend for a key. The first in each commits; the others wait until
  /// it has its response.
  var writeQueues: [Bytes: Deque<RequestID>] = [:]
  var pipeline = SharedKeyWritePipeline()
  var purposes: [StoreCallID: StoreCallPurpose] = [:]
  var random: PRNG
  var now = ClockReading(instant: Instant(nanoseconds: 0), wall: WallTime(milliseconds: 0))
  var isStopping = false
  private var nextNumber: UInt64 = 0
  private var outgoing: [Effect] = []

  public init(_ configuration: Configuration) {
    self.configuration = configuration
    cache = WatchCache(limits: configuration.cacheLimits, crashContext: crashContext)
    random = PRNG(seed: configuration.entropy)
    issuers = configuration.settings.authentication.issuers.map(OIDCKeyCache.init)
    audit = configuration.auditPolicy.map { AuditTrail($0, entropy: ~configuration.entropy) }
    // Limit the wait, so that a request still has most of its timeout left after it gets a seat.
    flows = FlowControl(seats: configuration.seats, waitMax: configuration.requestTimeout / 4)
  }

  /// The number of unfinished requests, including watches.
  public var requestCount: Int { exchanges.count + watchDispatcher.count + lists.count }

  /// The revision of the cache, or 0 before the initial list.
  public var revision: Int64 { cache.revision }

  /// The number of keys under `/registry/` that cannot be decoded.
  public var unreadableKeyCount: Int { cache.unreadable.count }

  public var watchCount: Int { watchDispatcher.count }

  /// Whether the cache is populated, so that requests can be served.
  public var isReady: Bool { cache.isReady }

  public mutating func step(
    _ events: [Event], at moment: ClockReading, into effects: inout [Effect]
  ) {
    now = moment
    tokens.removeExpired(now.instant)
    if events.contains(where: \.startsIteration) {
      sharing.beginIteration()
      cache.fillLabelIndex()
    }
    defer { crashContext.clear() }
    for event in events {
      handle(event)
      crashContext.clear()
    }
    resumeBrieflyWaitingRequests()
    processDeadlines()
    effects += outgoing
    outgoing.removeAll(keepingCapacity: true)
  }

  private mutating func handle(_ event: Event) {
    switch event {
    case .start: perform(cache.beginListing())
    case .request(let id, let request): receiveRequest(id, request)
    case .closed(let id):
      removeRequest(id)
      closeStream(id)
      finishRequest(id)
    case .congested(let id):
      stalled.markStalled(id, until: now.instant + configuration.stallTimeout)
      watchDispatcher.markCongested(id)
      lists.markCongested(id)
      flows.releaseSeat(id)
    case .writable(let id):
      stalled.stopTracking(id)
      watchDispatcher.markWritable(id)
      if lists.markWritable(id) { sharing.enqueue(id, flows.flowIdentity(of: id)) }
    case .store(.completed(let call, let result)): handleStoreResult(call, result)
    case .store(.delivered(let watch, let delivery)):
      if watch == cache.historyLoadWatch {
        handleWatchHistoryDelivery(delivery)
      } else if watch == cache.watch {
        // Only the current watch is handled. Late deliveries from cancelled watches are ignored.
        perform(cache.handle(delivery, now: now.instant, random: &random))
      }
    case .relayed(let id, let progress): auditProxyProgress(id, progress)
    case .rejected(let request, let response): auditRejected(request, response)
    case .shellResponded(let id, let result):
      if watchDispatcher.contains(id) {
        emit(watchDispatcher.handleConversionResponse(id, result))
      } else {
        handleResponse(id, result)
      }
    case .objectsDecoded(let objects): if let update = cache.addPage(objects) { startWatch(update) }
    case .authenticationChanged(let new): reconfigureAuthentication(new)
    case .tick: break
    case .stop:
      isStopping = true
      emit(watchDispatcher.endAllWatches())
    }
  }

  mutating func receiveRequest(_ id: RequestID, _ request: APIRequest) {
    // The query is left out because it can contain secrets, such as the arguments of `exec`.
    crashContext.set(request.method, request.info?.target.path ?? "")
    deadlines.append((id, now.instant + configuration.requestTimeout))
    audit?.recordArrival(id, request, at: now.wall)
    startRequest(id, request)
  }

  /// Whether the request has no response yet. Checks only the key, to avoid copying its state.
  func isAwaitingResponse(_ id: RequestID) -> Bool { exchanges.keys.contains(id) }

  private mutating func closeStream(_ id: RequestID) {
    stalled.stopTracking(id)
    watchDispatcher.removeWatch(id)
    lists.close(id)
  }

  // MARK: - Effects

  mutating func emit(_ effect: Effect) { outgoing.append(finalizeResponse(effect)) }

  mutating func emit(_ effects: [Effect]) {
    for effect in effects { emit(effect) }
  }

  mutating func callStore(_ call: StoreCall, for purpose: StoreCallPurpose) {
    nextNumber += 1
    let id = StoreCallID(nextNumber)
    purposes[id] = purpose
    emit(.store(.call(id, call)))
  }

  mutating func nextWatchID() -> StoreWatchID {
    nextNumber += 1
    return StoreWatchID(nextNumber)
  }

  // MARK: - Time

  /// Ends requests that have timed out, retries failed calls, and schedules the next wake-up.
  private mutating func processDeadlines() {
    if let watchHistoryLoadDue, watchHistoryLoadDue <= now.instant || !awaitingWatchHistory.isEmpty
    {
      startWatchHistoryLoad()
    }
    expireRequests()
    abortStalledStreams()
    for next in cache.dueActions(now.instant) { perform(next) }
    startInternalRequests()
    for id in lists.resumeDueLists(now: now.instant) {
      sharing.enqueue(id, flows.flowIdentity(of: id))
    }
    dispatchQueued()
    renewEventLease()
    emit(watchDispatcher.servePendingWatches(now, in: cache))
    while let id = watchDispatcher.newlyListing.popFirst() {
      sharing.enqueue(id, flows.flowIdentity(of: id))
    }
    watchDispatcher.messages.removeExpired(now.instant)
    if let due = nextDue { emit(.wake(at: due)) }
    let hasStopped = isStopping && requestCount == 0
    if hasStopped { audit?.endAllRecords(at: now.wall) }
    if let events = audit?.events, !events.isEmpty {
      audit?.events = []
      emit(.audit(events))
    }
    if hasStopped { emit(.stopped) }
  }

  private var nextDue: Instant? {
    if watchDispatcher.isDue || sharing.isDue || cache.labels.isDue { return now.instant }
    var earliest = cache.nextDue
    func updateEarliestDeadline(_ due: Instant?) {
      if let due, earliest.map({ due < $0 }) ?? true { earliest = due }
    }
    updateEarliestDeadline(watchHistoryLoadDue)
    updateEarliestDeadline(watchDispatcher.nextDue)
    updateEarliestDeadline(watchDispatcher.messages.expiry)
    updateEarliestDeadline(eventLease.nextDeadline)
    updateEarliestDeadline(deadlines.first?.at)
    updateEarliestDeadline(stalled.nextDue)
    updateEarliestDeadline(lists.nextDue)
    updateEarliestDeadline(flows.nextDue)
    if !isStopping {
      for issuer in issuers { updateEarliestDeadline(issuer.nextDue) }
      updateEarliestDeadline(extensions.nextDue)
    }
    if !waitDeadlines.isEmpty { updateEarliestDeadline(waitDeadlines.values.min()) }
    return earliest
  }

  private mutating func expireRequests() {
    while let first = deadlines.first, !isAwaitingResponse(first.id) || first.at <= now.instant {
      _ = deadlines.popFirst()
      guard isAwaitingResponse(first.id) else { continue }
      respond(
        first.id, APIStatus.timeout("request did not complete within requested timeout").response)
    }
    guard !waitDeadlines.isEmpty else { return }
    for id in waitDeadlines.filter({ $0.value <= now.instant }).keys.sorted() {
      waitDeadlines[id] = nil
      waiting[id] = nil
      runRequestHandlers(id)
    }
  }

  /// Aborts the responses whose clients have stopped reading. Those clients can resume from where
  /// they stopped.
  private mutating func abortStalledStreams() {
    for id in stalled.removeExpired(now.instant)
    where watchDispatcher.contains(id) || lists.contains(id) {
      closeStream(id)
      emit(.abort(id))
    }
  }

  // MARK: - The cache

  private mutating func handleStoreResult(_ id: StoreCallID, _ result: StoreResult) {
    guard let purpose = purposes.removeValue(forKey: id) else { return }
    switch purpose {
    case .list: perform(cache.handle(list: result, now: now.instant, random: &random))
    case .freshness(let ids): handleStoreRevision(ids, result)
    case .commit(let id, let commit, let ticket):
      pipeline.completeTransaction(ticket, with: result)
      handleCommitResult(id, commit, result)
    case .read(let id): handleReadResult(id, result)
    case .eventLease: handleEventLeaseResult(result)
    }
  }

  private mutating func perform(_ next: WatchCache.Action?) {
    switch next {
    case .list(let request, let page):
      callStore(.range(request), for: .list)
      if let page { emit(.decodeObjects(page)) }
    case .decodeObjects(let page): emit(.decodeObjects(page))
    case .listed(let update): startWatch(update)
    case .changed(let update): handleCacheUpdate(update)
    case .requestProgress(let watch): emit(.store(.requestProgress(watch)))
    case nil: break
    }
  }

  /// Starts watching the store after a complete list.
  private mutating func startWatch(_ update: WatchCache.Update) {
    let watch = nextWatchID()
    emit(.store(.watch(watch, cache.startWatch(watch))))
    // Schedule the backfill first, because a watch that resumes now may need the past changes.
    scheduleWatchHistoryLoad()
    handleCacheUpdate(update)
  }

  private mutating func scheduleWatchHistoryLoad() {
    if let watch = cache.historyLoadWatch { emit(.store(.cancelWatch(watch))) }
    cache.prepareHistoryLoad()
    watchHistoryLoadDue = now.instant + Self.watchHistoryLoadDelay
  }

  private mutating func startWatchHistoryLoad() {
    watchHistoryLoadDue = nil
    let watch = nextWatchID()
    if let request = cache.startHistoryLoad(watch) { emit(.store(.watch(watch, request))) }
    resumeAfterWatchHistoryLoad()
  }

  private mutating func handleWatchHistoryDelivery(_ delivery: StoreWatchDelivery) {
    let (old, next) = (cache.historyLoadWatch, nextWatchID())
    if let request = cache.handle(past: delivery, watch: next, now: now.instant) {
      emit(.store(.watch(next, request)))
    } else if let old, case .events = delivery, !cache.isLoadingHistory {
      emit(.store(.cancelWatch(old)))
    }
    resumeAfterWatchHistoryLoad()
  }

  /// Resumes the watches that waited for past changes, which are now loaded or compacted.
  private mutating func resumeAfterWatchHistoryLoad() {
    guard !cache.isLoadingHistory else { return }
    let ids = exchange(&awaitingWatchHistory, with: [])
    for id in ids where isAwaitingResponse(id) { runRequestHandlers(id) }
  }

  /// Resumes watches and waiting requests after the cache has reached a new revision.
  private mutating func handleCacheUpdate(_ update: WatchCache.Update) {
    for entry in cache.drainNewlyUnreadable() {
      let fields = [["key", entry.key.text], ["reason", entry.reason]]
      emit(.log(LogMessage(isWarning: true, text: "unreadable key in the store", fields: fields)))
    }
    access.apply(update.changes)
    flows.apply(update.changes, in: cache.view)
    if configuration.checksExtensionAPIs { updateExtensionAPIs(update.changes) }
    emit(watchDispatcher.apply(update, in: cache, now: now))
    guard !waiting.isEmpty else { return }
    for id in waiting.filter({ $0.value <= cache.revision }).keys.sorted() {
      waiting[id] = nil
      waitDeadlines[id] = nil
      runRequestHandlers(id)
    }
  }
}

extension APICore.Event {
  /// Whether this event starts a new loop iteration, which means that the loop has polled its
  /// sockets before it. Other events can result directly from an effect; counting them would allow
  /// several time slices in one iteration.
  fileprivate var startsIteration: Bool {
    switch self {
    case .tick, .request, .store: true
    case .start, .closed, .congested, .writable, .shellResponded, .relayed, .rejected,
      .objectsDecoded, .authenticationChanged, .stop:
      false
    }
  }
}
