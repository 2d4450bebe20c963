public import Base
public import EtcdAPI

/// The store's client as a value: it chooses the member to ask, repeats what may be repeated, keeps
/// every deadline, renews leases, and lets watches go on where a lost connection left them.
///
///     call, watch --> core --call, open--> connection to the member in use
///         ^                                          |
///         +-- tell -- core <--answered, received, ended
///
/// All calls and watches use one member at a time. When it fails one of them, the next member is
/// asked from then on; what is under way on the old connection may still be answered there.
public struct ClientCore: Core {
  public struct Configuration: Sendable {
    /// How many endpoints there are; effects name one by its place in the list.
    public var endpointCount: Int
    /// The first one to use. Clients that start together spread over the members by it.
    public var initialEndpoint: Int
    /// For a call, all attempts together.
    public var requestTimeout: Duration
    /// The user and password with which the client obtains its tokens.
    public var login: AuthenticateRequest?
    /// A token that was issued elsewhere, such as a JWT. It is never renewed.
    public var token: String?
    public var plantedBug: ClientPlantedBug?

    public init(
      endpointCount: Int, initialEndpoint: Int = 0, requestTimeout: Duration = .seconds(5)
    ) {
      precondition(endpointCount > 0 && initialEndpoint >= 0, "a client needs an endpoint")
      self.endpointCount = endpointCount
      self.initialEndpoint = initialEndpoint
      self.requestTimeout = requestTimeout
    }
  }

  /// One attempt at a call or a watch: a stream of some connection.
  public struct Stream: Hashable, Sendable {
    public enum Owner: Hashable, Sendable {
      case call(StoreCallID)
      case watch(StoreWatchID)
    }

    public let owner: Owner
    /// Counts the owner's attempts from 1 on.
    public let attempt: UInt32
  }

  public enum Event: CoreEvent, Sendable {
    /// Ends with one `answered` report.
    case call(StoreCallID, UnaryRequest)
    /// Renews a lease at once and then each third of its time to live. Each renewal is reported as
    /// answered, until it fails, its time to live is over without one, or the call is cancelled.
    case keepAlive(StoreCallID, lease: Int64)
    /// Nothing more is reported of it.
    case cancelCall(StoreCallID)
    /// From the request's start revision on, without gap or repetition, until a report ends it.
    case watch(StoreWatchID, WatchCreateRequest)
    /// Wants a delivery without events as soon as the watch has delivered everything up to the
    /// store's present revision.
    case requestProgress(StoreWatchID)
    case cancelWatch(StoreWatchID)
    /// How an effect `call` ended.
    case responded(Stream, Result<Bytes, CallFailure>)
    /// A message on an open stream.
    case received(Stream, Bytes)
    /// The end of an open stream; nil where the member ended it with status OK.
    case ended(Stream, CallFailure?)
    case tick
    /// Cancels everything; further calls and watches end at once.
    case close
  }

  public enum Effect: Sendable {
    /// Sends one request on a connection to this endpoint; `answered` must follow, at the latest
    /// with `.deadline` after the timeout, which includes connecting.
    case call(Stream, endpoint: Int, MethodPath, Bytes, timeout: Duration)
    /// Opens a stream both ways and sends its first message.
    case open(Stream, endpoint: Int, MethodPath, Bytes)
    case send(Stream, Bytes)
    /// Ends a call or a stream: nothing is heard of it any more.
    case cancel(Stream)
    case report(Report)
    case wake(at: Instant)
  }

  /// What whoever uses the client hears.
  public enum Report: Hashable, Sendable {
    case responded(StoreCallID, MethodPath, Result<Bytes, StoreError>)
    /// A failure is the watch's end.
    case delivered(StoreWatchID, Result<WatchBatch, StoreError>)
  }

  let configuration: Configuration
  var calls: [StoreCallID: OpenCall] = [:]
  var watches: [StoreWatchID: OpenWatch] = [:]
  var authentication: ClientAuthState
  /// Counts up with each member that failed; the remainder is the endpoint in use.
  private(set) var endpointCounter: Int
  /// The endpoint at which a call last timed out, until another call has succeeded.
  var timedOutEndpoint: Int?
  /// How long a lease renewal waits for a member before it tries the next one.
  var renewalTimeout = ClientCore.renewalTimeouts.lowerBound
  /// Attempts that wait for their time. Those under way have their deadlines with the connection.
  private var scheduledRetries = Heap<ScheduledRetry>()
  private var retryCount: UInt64 = 0
  private var wakeAt: Instant?
  private var isClosed = false
  /// The time of the step under way.
  var now = Instant(nanoseconds: 0)
  private var pendingEffects: [Effect] = []

  private struct ScheduledRetry: Comparable {
    let until: Instant
    let order: UInt64
    /// The attempt that failed; stale where another one has begun or the owner is gone.
    let stream: Stream

    static func < (left: ScheduledRetry, right: ScheduledRetry) -> Bool {
      (left.until, left.order) < (right.until, right.order)
    }
  }

  public init(_ configuration: Configuration) {
    self.configuration = configuration
    endpointCounter = configuration.initialEndpoint
    authentication = ClientAuthState(
      token: configuration.token, needsToken: configuration.login != nil)
  }

  /// Nothing is under way.
  public var isIdle: Bool { calls.isEmpty && watches.isEmpty }

  // MARK: - Steps

  public mutating func step(_ events: [Event], at moment: Moment, into effects: inout [Effect]) {
    now = moment.instant
    swap(&effects, &pendingEffects)
    for event in events { handle(event) }
    runDueRetries()
    swap(&effects, &pendingEffects)
  }

  private mutating func handle(_ event: Event) {
    switch event {
    case .call(let id, let request): startCall(id, request, renewing: nil)
    case .keepAlive(let id, let lease):
      startCall(id, .leaseKeepAlive(LeaseKeepAliveRequest(id: lease)), renewing: lease)
    case .cancelCall(let id): cancel(id)
    case .watch(let id, let request): startWatch(id, request)
    case .requestProgress(let id): requestProgress(id)
    case .cancelWatch(let id): cancel(id)
    case .responded(let stream, let result): handleResponse(stream, result)
    case .received(let stream, let message): handleMessage(stream, message)
    case .ended(let stream, let failure): handleStreamEnd(stream, failure)
    case .tick: wakeAt = nil
    case .close: close()
    }
  }

  private mutating func close() {
    isClosed = true
    cancel(Self.authenticationID)
    for id in calls.keys.sorted() {
      guard let method = calls[id]?.request.method else { continue }
      cancel(id)
      emit(.report(.responded(id, method, .failure(.cancelled))))
    }
    for id in watches.keys.sorted() {
      cancel(id)
      emit(.report(.delivered(id, .failure(.cancelled))))
    }
  }

  /// Where a closed client is asked for something, says so.
  mutating func rejectIfClosed(_ report: Report) -> Bool {
    if isClosed { emit(.report(report)) }
    return isClosed
  }

  mutating func emit(_ effect: Effect) { pendingEffects.append(effect) }

  // MARK: - Members

  /// The endpoint in use.
  var endpoint: Int { endpointCounter % configuration.endpointCount }

  /// A member failed an attempt that was made in `endpointCounter`: the next one is asked from now on. Where
  /// others have complained before, that is done already.
  mutating func failOverIfNeeded(_ failure: CallFailure, since endpointCounter: Int) {
    if failure.requiresFailover, endpointCounter == self.endpointCounter {
      self.endpointCounter += 1
    }
  }

  // MARK: - Time

  /// The stream's owner begins its next attempt after `delay`.
  mutating func scheduleRetry(_ stream: Stream, _ delay: Duration) {
    retryCount += 1
    scheduledRetries.insert(ScheduledRetry(until: now + delay, order: retryCount, stream: stream))
  }

  private mutating func runDueRetries() {
    while let next = scheduledRetries.first, next.until <= now {
      _ = scheduledRetries.popFirst()
      switch next.stream.owner {
      case .call(let id): retry(id, after: next.stream)
      case .watch(let id): openStream(id, after: next.stream)
      }
    }
    guard let due = scheduledRetries.first?.until else { return }
    if let wakeAt, wakeAt <= due { return }
    wakeAt = due
    emit(.wake(at: due))
  }
}
