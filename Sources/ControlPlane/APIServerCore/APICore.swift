public import Base
public import EtcdAPI
public import HTTP
import Objects
import ReconcilerRuntimeCore

/// One API server minus its sockets: a value that takes requests and the store's events, and
/// answers with effects.
///
///     request --> who asks --> a seat --> may they --> handler --verdict--> respond | commit | ...
///                                           ^ asked again when what it waited for has come
///     store --> one informer of /registry/ --> view --> handlers, watches
///
/// Stateless over the store: any number run beside each other. `APIServer` runs it on real
/// connections.
public struct APICore: Core, Sendable {
  public struct Configuration: Sendable {
    /// Seeds names and uids of what is created.
    public var entropy: UInt64
    /// From a request's arrival to its answer; watches and forwarded requests have their own times.
    public var requestTimeout = Duration.seconds(60)
    /// How long a client of a watch or a long list may take nothing while more is held for it.
    public var stallTimeout = Duration.seconds(30)
    /// The priority levels share this many seats, see `FlowControl`. It is at least 1.
    public var seats = 600
    /// Without a policy, nothing is logged.
    public var auditPolicy: AuditPolicy?
    public var settings: APISettings
    /// What is kept of past changes for watches.
    var cacheLimits = WatchCache.Limits()

    public init(entropy: UInt64, settings: APISettings = APISettings()) {
      self.entropy = entropy
      self.settings = settings
    }
  }

  public enum Event: CoreEvent, Sendable {
    /// First and once.
    case start
    /// Behind a reference, as it is handed on some times.
    indirect case request(RequestID, APIRequest)
    /// The client is gone, or its stream was reset: nothing can be sent on it any more.
    case closed(RequestID)
    /// The unsent output of a request passed its high mark: nothing is to be sent before
    /// `writable`.
    case congested(RequestID)
    case writable(RequestID)
    case store(StoreEvent)
    case shellResponded(RequestID, ShellResponse)
    /// The shell tells how far it is with the answer to a request that was handed over to it.
    case relayed(RequestID, RelayProgress)
    /// The shell has answered a request that it would not read to its end.
    indirect case rejected(APIRequest, APIResponse)
    /// The answer to `decodeObjects`.
    case objectsDecoded(PageObjects)
    case tick
    /// No further requests come; watches end, so that clients go to another API server.
    case stop
  }

  public enum Effect: Sendable {
    case store(StoreEffect)
    /// A whole answer: the request's end.
    case respond(RequestID, APIResponse)
    /// An answer in parts: a head, bodies, the last of them marked.
    case head(RequestID, StatusCode, HeaderFields)
    case body(RequestID, Bytes, isLast: Bool)
    /// The answer is not completed: its stream is reset, so that the client sees that.
    case abort(RequestID)
    /// Answered exactly once by `answered`, unless the request is closed before.
    case callShell(RequestID, ShellRequest)
    /// The next effect gives the request to the shell, which adds these fields to its answer.
    case handOver(RequestID, HeaderFields)
    /// The request is the shell's from now on.
    case forward(RequestID, AgentRequest)
    /// The request is the shell's from now on, and a pod answers it.
    case proxy(RequestID, ProxyRequest)
    /// The request is the shell's from now on, and the server of an extension API answers it.
    case delegate(RequestID, ExtensionCall)
    /// The request is the shell's from now on, and the page answers it.
    indirect case page(RequestID, DashboardRequest)
    /// The shell responds to the request from the cluster history.
    indirect case history(RequestID, HistoryRequest)
    /// `objects()` is to be called on another thread, and answered by `objectsDecoded`.
    case decodeObjects(ListedPage)
    /// A `tick` is wanted, at this time at the latest; each step asks anew.
    case wake(at: Instant)
    case log(LogMessage)
    /// The events are appended to the audit log, in this order.
    case audit([AuditEvent])
    /// After `stop`: every request has had its answer.
    case stopped
  }

  public enum RelayProgress: Sendable {
    case started(StatusCode)
    case ended
  }

  /// What one answer of the store is for.
  enum CallPurpose: Sendable {
    case list
    case freshness([RequestID])
    case commit(RequestID, PendingCommit, WritePipeline.Ticket)
    case read(RequestID)
    case eventLease
  }

  private struct Deadline: Sendable {
    let at: Instant
    let id: RequestID
  }

  /// The request or key that is being processed, for the log if the process crashes.
  public let crashContext = CrashContext()
  let configuration: Configuration
  var cache: WatchCache
  var access = AccessRules()
  var tokens = TokenCache()
  var issuerKeys: IssuerKeys?

  /// The problems with the OIDC issuer, or nil if none is configured.
  public var issuerProblems: [Problem]? { issuerKeys?.problems }

  var extensions = ExtensionAPIs()
  var audit: AuditTrail?
  var flows: FlowControl
  /// These requests got no seat in this step, and are still to be told so.
  var rejectedByFlowControl = Deque<RequestID>()
  var sharing = TimeSharing()
  /// This request has just been given a slice of the server's time.
  var sliceHolder: RequestID?
  var internalRequests: [RequestID: InternalRequest] = [:]
  var internalIDCount: UInt64 = 0
  var hub = APIWatchHub()
  /// Long lists on their way.
  var lists = ListStreams()
  private var stalled = StalledResponses()
  var exchanges: [RequestID: Exchange] = [:]
  /// Requests that wait until the view has reached a revision.
  var waiting: [RequestID: Int64] = [:]
  /// Of those, the ones that wait no longer than until a time.
  var waitDeadlines: [RequestID: Instant] = [:]
  /// When requests have taken too long, in the order of their arrival; some are answered already.
  private var deadlines = Deque<Deadline>()
  /// Requests for which the next linearizable read is made, while one is under way.
  var awaitingFreshness: [RequestID] = []
  var isFreshnessReadInFlight = false
  /// Requests that know the store's revision in this step, and whose view lies behind it.
  var briefWaiters: [RequestID] = []
  /// Watches that go on from a revision whose changes are still read.
  var awaitingBackfill: [RequestID] = []
  /// When the past is read although nobody waits for it; nil once it is being read.
  private var backfillDue: Instant?
  /// The first requests after a start go first.
  private static let backfillDelay = Duration.seconds(1)
  /// Commits with an event that wait for a lease, in the order of their arrival.
  var awaitingEventLease: [(RequestID, PendingCommit)] = []
  var eventLease = EventLease()
  /// Queues of requests that contend for a key. The first in each commits; the others wait until
  /// it has its response.
  var writeQueues: [Bytes: Deque<RequestID>] = [:]
  var pipeline = WritePipeline()
  var purposes: [StoreCallID: CallPurpose] = [:]
  var random: PRNG
  /// The moment of the step under way.
  var now = Moment(instant: Instant(nanoseconds: 0), wall: WallTime(milliseconds: 0))
  var isStopping = false
  private var nextNumber: UInt64 = 0
  private var outgoing: [Effect] = []

  public init(_ configuration: Configuration) {
    self.configuration = configuration
    cache = WatchCache(limits: configuration.cacheLimits, crashContext: crashContext)
    random = PRNG(seed: configuration.entropy)
    issuerKeys = configuration.settings.oidc.map(IssuerKeys.init)
    audit = configuration.auditPolicy.map { AuditTrail($0, entropy: ~configuration.entropy) }
    // A request that gets its seat late still has most of its time left.
    flows = FlowControl(seats: configuration.seats, waitMax: configuration.requestTimeout / 4)
  }

  /// Requests without an answer yet, watches among them.
  public var requestCount: Int { exchanges.count + hub.count + lists.count }

  /// Everything up to it is in the view; 0 before it is filled.
  public var revision: Int64 { cache.revision }

  /// The number of keys under `/registry/` that cannot be decoded.
  public var unreadableKeyCount: Int { cache.unreadable.count }

  /// Watches that are open.
  public var watchCount: Int { hub.count }

  /// The view is filled: requests can be answered.
  public var isReady: Bool { cache.isReady }

  public mutating func step(_ events: [Event], at moment: Moment, into effects: inout [Effect]) {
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
    resumeBriefWaiters()
    sweep()
    effects += outgoing
    outgoing.removeAll(keepingCapacity: true)
  }

  private mutating func handle(_ event: Event) {
    switch event {
    case .start: perform(cache.beginListing())
    case .request(let id, let request): receive(id, request)
    case .closed(let id):
      removeRequest(id)
      close(id)
      finishRequest(id)
    case .congested(let id):
      stalled.begin(id, until: now.instant + configuration.stallTimeout)
      hub.congested(id)
      lists.congested(id)
      flows.release(id)
    case .writable(let id):
      stalled.end(id)
      hub.writable(id)
      if lists.resume(id) { sharing.add(id, flows.claim(of: id)) }
    case .store(.completed(let call, let result)): handleStoreResult(call, result)
    case .store(.delivered(let watch, let delivery)):
      if watch == cache.backfillWatch {
        handleBackfillDelivery(delivery)
      } else if watch == cache.watch {
        // Another one was cancelled, and its last deliveries are of no use.
        perform(cache.handle(delivery, now: now.instant, random: &random))
      }
    case .relayed(let id, let progress): auditRelayProgress(id, progress)
    case .rejected(let request, let response): auditRejected(request, response)
    case .shellResponded(let id, let result):
      if hub.contains(id) {
        emit(hub.handleConversionResponse(id, result))
      } else {
        handleResponse(id, result)
      }
    case .objectsDecoded(let objects): if let update = cache.handle(objects) { startWatch(update) }
    case .tick: break
    case .stop:
      isStopping = true
      emit(hub.stop())
    }
  }

  mutating func receive(_ id: RequestID, _ request: APIRequest) {
    // The query is left out because it can contain secrets, such as the arguments of `exec`.
    crashContext.set(request.method, request.info?.target.path ?? "")
    deadlines.append(Deadline(at: now.instant + configuration.requestTimeout, id: id))
    audit?.recordArrival(id, request, at: now.wall)
    startRequest(id, request)
  }

  /// The request has no answer yet. By the key alone: the exchange itself is not copied.
  func isOpen(_ id: RequestID) -> Bool { exchanges.keys.contains(id) }

  /// What is kept of an answer in parts is dropped.
  private mutating func close(_ id: RequestID) {
    stalled.end(id)
    hub.close(id)
    lists.close(id)
  }

  // MARK: - Effects

  mutating func emit(_ effect: Effect) { outgoing.append(finalizeResponse(effect)) }

  mutating func emit(_ effects: [Effect]) {
    for effect in effects { emit(effect) }
  }

  mutating func call(_ call: StoreCall, for purpose: CallPurpose) {
    nextNumber += 1
    let id = StoreCallID(nextNumber)
    purposes[id] = purpose
    emit(.store(.call(id, call)))
  }

  mutating func watchID() -> StoreWatchID {
    nextNumber += 1
    return StoreWatchID(nextNumber)
  }

  // MARK: - Time

  /// Ends what took too long, repeats what was refused, and asks to be woken for the rest.
  private mutating func sweep() {
    if let backfillDue, backfillDue <= now.instant || !awaitingBackfill.isEmpty { startBackfill() }
    expireRequests()
    abortStalled()
    for next in cache.due(now.instant) { perform(next) }
    startInternalRequests()
    dispatchQueued()
    renewEventLease()
    emit(hub.tick(now, in: cache))
    while let id = hub.newlyListing.popFirst() { sharing.add(id, flows.claim(of: id)) }
    if let due = nextDue { emit(.wake(at: due)) }
    let hasStopped = isStopping && requestCount == 0
    if hasStopped { audit?.endAll(at: now.wall) }
    if let events = audit?.events, !events.isEmpty {
      audit?.events = []
      emit(.audit(events))
    }
    if hasStopped { emit(.stopped) }
  }

  private var nextDue: Instant? {
    if hub.isDue || sharing.isDue || cache.labels.isDue { return now.instant }
    var earliest = cache.nextDue
    func consider(_ due: Instant?) {
      if let due, earliest.map({ due < $0 }) ?? true { earliest = due }
    }
    consider(backfillDue)
    consider(hub.nextDue)
    consider(eventLease.nextDeadline)
    consider(deadlines.first?.at)
    consider(stalled.nextDue)
    consider(flows.nextDue)
    if !isStopping {
      consider(issuerKeys?.nextDue)
      consider(extensions.nextDue)
    }
    if !waitDeadlines.isEmpty { consider(waitDeadlines.values.min()) }
    return earliest
  }

  private mutating func expireRequests() {
    while let first = deadlines.first, !isOpen(first.id) || first.at <= now.instant {
      _ = deadlines.popFirst()
      guard isOpen(first.id) else { continue }
      respond(
        first.id, APIStatus.timeout("request did not complete within requested timeout").response)
    }
    guard !waitDeadlines.isEmpty else { return }
    for id in waitDeadlines.filter({ $0.value <= now.instant }).keys.sorted() {
      waitDeadlines[id] = nil
      waiting[id] = nil
      advance(id)
    }
  }

  /// Its client goes on from where it is, once it reads again.
  private mutating func abortStalled() {
    for id in stalled.removeExpired(now.instant) where hub.contains(id) || lists.contains(id) {
      close(id)
      emit(.abort(id))
    }
  }

  // MARK: - The view

  private mutating func handleStoreResult(_ id: StoreCallID, _ result: StoreResult) {
    guard let purpose = purposes.removeValue(forKey: id) else { return }
    switch purpose {
    case .list: perform(cache.handle(list: result, now: now.instant, random: &random))
    case .freshness(let ids): handleStoreRevision(ids, result)
    case .commit(let id, let commit, let ticket):
      pipeline.complete(ticket, with: result)
      handleCommitResult(id, commit, result)
    case .read(let id): handleReadResult(id, result)
    case .eventLease: handleEventLeaseResult(result)
    }
  }

  /// Does what the cache needs, and tells others what it has come to.
  private mutating func perform(_ next: WatchCache.Action?) {
    switch next {
    case .list(let request, let page):
      call(.range(request), for: .list)
      if let page { emit(.decodeObjects(page)) }
    case .decodeObjects(let page): emit(.decodeObjects(page))
    case .listed(let update): startWatch(update)
    case .changed(let update): handleViewUpdate(update)
    case .requestProgress(let watch): emit(.store(.requestProgress(watch)))
    case nil: break
    }
  }

  /// The view was listed as a whole: from now on the store tells what changes.
  private mutating func startWatch(_ update: WatchCache.Update) {
    let watch = watchID()
    emit(.store(.watch(watch, cache.startWatch(watch))))
    // First: a watch that goes on now may need it.
    scheduleBackfill()
    handleViewUpdate(update)
  }

  private mutating func scheduleBackfill() {
    if let watch = cache.backfillWatch { emit(.store(.cancelWatch(watch))) }
    cache.prepareBackfill()
    backfillDue = now.instant + Self.backfillDelay
  }

  private mutating func startBackfill() {
    backfillDue = nil
    let watch = watchID()
    if let request = cache.startBackfill(watch) { emit(.store(.watch(watch, request))) }
    resumeAfterBackfill()
  }

  private mutating func handleBackfillDelivery(_ delivery: StoreDelivery) {
    let (old, next) = (cache.backfillWatch, watchID())
    if let request = cache.handle(past: delivery, watch: next, now: now.instant) {
      emit(.store(.watch(next, request)))
    } else if let old, case .events = delivery, !cache.isBackfilling {
      emit(.store(.cancelWatch(old)))
    }
    resumeAfterBackfill()
  }

  /// Watches that waited for the past are told it, or that it is gone.
  private mutating func resumeAfterBackfill() {
    guard !cache.isBackfilling else { return }
    let ids = awaitingBackfill
    awaitingBackfill = []
    for id in ids where isOpen(id) { advance(id) }
  }

  /// The view has reached another revision: watches and waiting requests go on.
  private mutating func handleViewUpdate(_ update: WatchCache.Update) {
    for entry in cache.drainNewlyUnreadable() {
      let fields = [["key", entry.key.text], ["reason", entry.reason]]
      emit(.log(LogMessage(isWarning: true, text: "unreadable key in the store", fields: fields)))
    }
    access.apply(update.changes)
    flows.apply(update.changes, in: cache.view)
    updateExtensions(update.changes)
    emit(hub.apply(update, in: cache, now: now))
    guard !waiting.isEmpty else { return }
    let reached = waiting.filter { $0.value <= cache.revision }.keys.sorted()
    for id in reached {
      waiting[id] = nil
      waitDeadlines[id] = nil
      advance(id)
    }
  }
}

extension APICore.Event {
  /// The loop has looked at its sockets before such an event. Others may follow at once from an
  /// effect, and one slice after the other would then be sent within one turn.
  fileprivate var startsIteration: Bool {
    switch self {
    case .tick, .request, .store: true
    case .start, .closed, .congested, .writable, .shellResponded, .relayed, .rejected,
      .objectsDecoded, .stop:
      false
    }
  }
}
