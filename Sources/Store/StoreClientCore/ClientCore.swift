public import Base
public import EtcdAPI

/// The state machine of the store client, without I/O. It selects the member, retries requests when
/// that is safe, enforces deadlines, renews leases and resumes watches after a lost connection.
///
///     call, watch --> core --call, open--> connection to the member in use
///         ^                                          |
///         +- report - core <--responded, received, ended
///
/// All calls and watches use one member at a time. After a failure, new attempts go to the next
/// member. Calls in progress on the old connection may still complete there.
public struct ClientCore: Core {
  public struct Configuration: Sendable {
    public var endpointCount: Int
    /// The index of the first endpoint to use. It spreads clients over the members.
    public var initialEndpoint: Int
    /// The timeout of a call, including all attempts.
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

  /// Identifies one attempt of a call or watch, which is one stream on a connection.
  public struct StreamID: Hashable, Sendable {
    /// The call or watch that an attempt belongs to.
    public enum Owner: Hashable, Sendable {
      case call(StoreCallID)
      case watch(StoreWatchID)
    }

    public let owner: Owner
    /// The number of the attempt, starting at 1.
    public let attempt: UInt32
  }

  public enum Event: CoreEvent, Sendable {
    /// Starts a call, which ends with one `CallerNotification.responded`.
    case call(StoreCallID, UnaryRequest)
    /// Renews a lease immediately and then every third of its TTL. Each renewal is reported as a
    /// response, until one fails, the lease expires or the call is cancelled.
    case keepAlive(StoreCallID, lease: Int64)
    /// Cancels a call. The caller receives no further notification.
    case cancelCall(StoreCallID)
    /// Watches from the request's start revision, without gaps or duplicates, until a failure is
    /// reported.
    case watch(StoreWatchID, WatchCreateRequest)
    /// Requests an empty batch once the watch has delivered all events up to the store's current
    /// revision.
    case requestProgress(StoreWatchID)
    case cancelWatch(StoreWatchID)
    /// The result of a `call` effect.
    case responded(StreamID, Result<Bytes, CallFailure>)
    case received(StreamID, Bytes)
    /// The end of an open stream. The failure is nil if the member ended it with status OK.
    case ended(StreamID, CallFailure?)
    case tick
    /// Cancels everything. Later calls and watches fail immediately.
    case close
  }

  public enum Effect: Sendable {
    /// Sends one request to this endpoint. A `responded` event must follow, at the latest with
    /// `.deadline` after the timeout, which includes connecting.
    case call(StreamID, endpoint: Int, MethodPath, Bytes, timeout: Duration)
    /// Opens a bidirectional stream and sends its first message.
    case open(StreamID, endpoint: Int, MethodPath, Bytes)
    case send(StreamID, Bytes)
    /// Cancels a call or stream, which then produces no more events.
    case cancel(StreamID)
    case report(CallerNotification)
    case wake(at: Instant)
  }

  /// A result for the code that started a call or watch.
  public enum CallerNotification: Hashable, Sendable {
    case responded(StoreCallID, MethodPath, Result<Bytes, StoreError>)
    /// A batch of watch events, or the failure that ends the watch.
    case delivered(StoreWatchID, Result<WatchBatch, StoreError>)
  }

  let configuration: Configuration
  var calls: [StoreCallID: OpenCall] = [:]
  var watches: [StoreWatchID: OpenWatch] = [:]
  var authentication: ClientAuthState
  /// Incremented at each failover. The index of the endpoint in use is this value modulo the number
  /// of endpoints.
  private(set) var endpointCounter: Int
  /// The endpoint at which a call last timed out. It is cleared when a later call succeeds.
  var timedOutEndpoint: Int?
  /// How long a lease renewal waits for a member before it tries the next one.
  var renewalTimeout = ClientCore.renewalTimeouts.lowerBound
  /// The retries that are waiting for their delay. The connections enforce the deadlines of running
  /// attempts.
  private var scheduledRetries = Heap<ScheduledRetry>()
  private var retryCount: UInt64 = 0
  private var wakeAt: Instant?
  private var isClosed = false
  var now = Instant(nanoseconds: 0)
  private var pendingEffects: [Effect] = []

  private struct ScheduledRetry: Comparable {
    let until: Instant
    let order: UInt64
    /// The previous attempt. The retry is ignored if a newer attempt exists or the call or watch
    /// has ended.
    let stream: StreamID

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

  public var isIdle: Bool { calls.isEmpty && watches.isEmpty }

  // MARK: - Steps

  public mutating func step(
    _ events: [Event], at moment: ClockReading, into effects: inout [Effect]
  ) {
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

  /// Emits `report` and returns true if the client is closed.
  mutating func rejectIfClosed(_ report: CallerNotification) -> Bool {
    if isClosed { emit(.report(report)) }
    return isClosed
  }

  mutating func emit(_ effect: Effect) { pendingEffects.append(effect) }

  // MARK: - Members

  var endpoint: Int { endpointCounter % configuration.endpointCount }

  /// Switches to the next member after a failure, unless that has already happened since the
  /// attempt was sent at `endpointCounter`.
  mutating func failOverIfNeeded(_ failure: CallFailure, since endpointCounter: Int) {
    if failure.requiresFailover, endpointCounter == self.endpointCounter {
      self.endpointCounter += 1
    }
  }

  // MARK: - Time

  mutating func scheduleRetry(_ stream: StreamID, _ delay: Duration) {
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
