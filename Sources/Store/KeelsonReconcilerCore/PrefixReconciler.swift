public import Base
public import EtcdAPI
import Informers

/// The state machine of a reconciler that maps each key of an input prefix (`--desired`) to a key
/// of an output prefix (`--actual`). The first event starts it.
///
///     lease --> campaign --> oldest candidate --> list and watch --> process keys
///       ^                          ^                                      |
///       +------ lease expired -----+------- lease not renewed in time ----+
///
/// Only the leader caches the prefixes. It lists them after it has won the election, so it sees
/// every write of the previous leader.
public struct PrefixReconciler: Core {
  public struct Configuration: Sendable {
    public let keys: ReconcilerPrefixes
    /// The value of this process's election key.
    public let identity: String
    public let entropy: UInt64
    public var concurrency = 8
    public var timeout = Duration.seconds(60)
    /// The time that the user's code has to finish after it is cancelled.
    public var gracePeriod = Duration.seconds(1)
    /// The TTL of the lease, at least twice the grace period.
    public var leaseSeconds: Int64 = 10
    /// Whether output keys that this reconciler did not write may be overwritten and deleted.
    public var adoptsKeys = false
    /// Whether most of the keys may be deleted at once.
    public var allowsMassDeletion = false
    /// Whether a run is cancelled when its desired key changes.
    public var cancelsSupersededRuns = false
    /// In batch mode, how long the input keys must be unchanged before they are reconciled.
    public var debounce = Duration.milliseconds(250)
    public var runsOnce = false
    /// The interval at which unchanged keys are run again, or nil for never.
    public var resync: Duration?

    public init(keys: ReconcilerPrefixes, identity: String, entropy: UInt64) {
      self.keys = keys
      self.identity = identity
      self.entropy = entropy
    }
  }

  /// One call of the user's code. A key has at most one run at a time, so the key identifies it.
  public struct Run: Equatable, Sendable {
    /// The key without its prefix. It is valid UTF-8, not empty, and contains no NUL.
    public let key: Bytes
    /// The desired value, or nil for a deletion.
    public let value: Bytes?
    /// The revision of the desired value. For a deletion, a revision at which the key did not
    /// exist.
    public let revision: Int64
    /// A number that is larger for each later leader.
    public let fencingToken: Int64
    /// The desired value of the last successful run.
    public let previousValue: Bytes?
    /// The current actual value.
    public let previousOutput: Bytes?
  }

  public enum RunResult: Equatable, Sendable {
    /// The output is the new actual value. A deletion's output and delay are ignored.
    case succeeded(output: Bytes, requeueAfter: Duration? = nil)
    case failed(reason: String)
  }

  public enum Event: CoreEvent, Sendable {
    case tick
    /// Cancels all runs, gives up leadership and ends with the effect `stopped`.
    case stop
    case store(StoreEvent)
    /// Every started run reports this exactly once, even if it was cancelled.
    case finished(key: Bytes, RunResult)
  }

  public enum Effect: Equatable, Sendable {
    case store(StoreEffect)
    case start(Run)
    /// Cancels the user's code for this key, which must end within the grace period.
    case cancel(key: Bytes)
    case wake(Instant)
    case note(LogMessage)
    /// The reconciler has stopped, and no effect follows. `error` is nil if a `stop` event was the
    /// cause.
    case stopped(error: FatalFailure?)
  }

  /// The maximum size of an actual value. It leaves room for the rest of a transaction within the
  /// store's default request limit.
  public static let outputBytesMax = 1 << 20

  /// The watched prefixes. The raw value is the informer's index in the work queue.
  enum WatchedPrefix: Int, CaseIterable {
    case desired, actual, markers, candidates

    /// The prefixes that only the leader watches.
    static let leaderOnly: [WatchedPrefix] = [.desired, .actual, .markers]
  }

  enum RequestPurpose: Equatable {
    case grant(sentAt: Instant)
    case keepAlive(lease: Int64, sentAt: Instant)
    case overlapQuery
    case campaign(lease: Int64)
    /// A read that only shows the store's revision.
    case revisionQuery
    case report
    case list(WatchedPrefix)
    /// The transaction of the key's job.
    case write(key: Bytes)
    case revoke
  }

  private enum Phase: Equatable {
    case running
    case cancelling(until: Instant)
    case revoking
    case stopped
  }

  let configuration: Configuration
  let election: ElectionKeys
  var random: PRNG
  var clock = ClockReading(instant: Instant(nanoseconds: 0), wall: WallTime(milliseconds: 0))
  var counters = PrefixReconcilerStatus.Counters()

  var lease: SessionLease
  /// The time until which runs may continue without another lease renewal.
  var leaseDeadline: Instant?
  var candidacy = CandidacyState.none(retryAt: nil)
  var isOverlapChecked = false
  var leadership = LeadershipState.standby
  /// The other replica that was last logged as the leader.
  var reportedLeader: Bytes?
  var caches: [WatchedPrefix: PrefixCache] = [:]

  var queue = WorkQueue<Bytes>(
    informers: WatchedPrefix.leaderOnly.count,
    backoff: Backoff(first: .milliseconds(100), longest: .seconds(30)))
  /// The unchanged keys that a new leader still has to run.
  var backlog = LowPriorityKeyQueue()
  /// The failing keys that were dequeued and are waiting for a free slot.
  var retries = LowPriorityKeyQueue()
  var batch = BatchModeState()
  var singlePass = SinglePassState()
  var report = ReportState()
  var safeguards = SafeguardState()
  var jobs: [Bytes: KeyJob] = [:]
  /// The actual values that this process wrote and has not yet seen in its watch.
  var ownWrites: [Bytes: Bytes] = [:]
  /// The keys whose status key may still be deleted by a transaction with an unknown outcome.
  var uncertainStatusKeys: Set<Bytes> = []
  /// The keys whose last run under the current leadership succeeded, each with the time, if any, at
  /// which it must run again even if it is unchanged.
  var convergedKeys: [Bytes: Instant?] = [:]
  /// The keys whose last run failed, with the desired revision of that run.
  var failingKeys: [Bytes: (revision: Int64, error: String, attempts: Int)] = [:]
  var skippedKeys: Set<Bytes> = []
  /// The output keys that this reconciler did not write, and leaves unchanged.
  var foreignKeys: Set<Bytes> = []

  /// The calls in progress, each with the highest revision that was known when it was sent.
  var requests: [StoreCallID: (purpose: RequestPurpose, knownRevision: Int64)] = [:]
  private var lastID: UInt64 = 0
  private var phase = Phase.running
  private var fatalFailure: FatalFailure?
  private var pendingEffects: [Effect] = []

  public init(_ configuration: Configuration) {
    precondition(configuration.concurrency > 0, "at least one key is processed at a time")
    self.configuration = configuration
    election = ElectionKeys(prefix: configuration.keys.election)
    random = PRNG(seed: configuration.entropy)
    lease = SessionLease(seconds: configuration.leaseSeconds)
  }

  var isRunning: Bool { phase == .running }
  var now: Instant { clock.instant }

  public mutating func step(
    _ events: [Event], at moment: ClockReading, into effects: inout [Effect]
  ) {
    guard phase != .stopped else { return }
    clock = moment
    // Check the lease first, because leadership may have been lost while the process was suspended
    // and these events were waiting.
    updateLeadership()
    for event in events where phase != .stopped {
      switch event {
      case .tick: break
      case .stop: stop(error: configuration.runsOnce ? .incomplete("it was stopped") : nil)
      case .store(.completed(let id, let result)): handle(result, of: id)
      case .store(.delivered(let watch, let delivery)): handle(delivery, of: watch)
      case .finished(let key, let result): handleRunResult(key, result)
      }
    }
    if isRunning {
      sendDueElectionRequests()
      performDueInformerActions()
      updateLeadership()
      cancelTimedOutRuns()
      queueBatchIfDue()
      stopIfMostKeysAreDeleted()
      startJobs()
      if configuration.runsOnce { checkSinglePassProgress() }
    }
    publishReportIfDue()
    continueStopping()
    if let nextDue { emit(.wake(nextDue)) }
    effects += pendingEffects
    pendingEffects.removeAll(keepingCapacity: true)
  }

  private var nextDue: Instant? {
    switch phase {
    case .running:
      var times = [lease.nextDue, queue.nextDue, leadership == .standby ? nil : leaseDeadline]
      times += [batch.due, leadership == .active ? nil : singlePass.startDeadline]
      if report.sent == nil { times.append(report.due) }
      if case .none(let retryAt) = candidacy, lease.id != nil { times.append(retryAt) }
      times += caches.values.map(\.informer.nextDue) + jobs.values.map(deadline)
      return times.compactMap(\.self).min()
    case .cancelling(let until): return until
    case .revoking, .stopped: return nil
    }
  }

  private mutating func handle(_ result: StoreResult, of id: StoreCallID) {
    // A rollback drops the requests of the leader, including this one.
    if let request = requests[id] { checkRevision(of: result, isAtLeast: request.knownRevision) }
    switch requests.removeValue(forKey: id)?.purpose {
    case .grant(let sentAt): handleLeaseGrant(result, sentAt: sentAt)
    case .keepAlive(let lease, let sentAt): handleLeaseRenewal(lease, result, sentAt: sentAt)
    case .overlapQuery: handlePrefixOverlapCheck(result)
    case .campaign(let lease): handleCampaignResult(result, lease: lease)
    case .list(let source): handleListPage(result, of: source)
    case .write(let key): handleWriteResult(key, result)
    case .report: handleReportResult(result)
    case .revoke: finishStopping()
    case .revisionQuery, nil: break
    }
  }

  // MARK: - Stopping

  mutating func stop(error: FatalFailure?) {
    guard isRunning else { return }
    fatalFailure = error
    prepareLastReport(for: error)
    phase = .cancelling(until: now + configuration.gracePeriod + .seconds(2))
    stepDown(because: "shutting down")
    dropCache(.candidates)
  }

  /// Revokes the lease after the runs have ended, so that the next leader's runs do not overlap.
  private mutating func continueStopping() {
    guard case .cancelling(let until) = phase, jobs.isEmpty && !report.isWritingLast || until <= now
    else { return }
    guard let id = lease.id else { return finishStopping() }
    phase = .revoking
    send(.leaseRevoke(id: id), for: .revoke)
  }

  private mutating func finishStopping() {
    phase = .stopped
    emit(.stopped(error: fatalFailure))
  }

  /// Stops if the store denied access. A replica that cannot work must not remain the leader.
  mutating func stopIfDenied(_ status: EtcdStatus?, to action: FatalFailure.Access, _ prefix: Bytes)
  {
    if let status, status == .userNameEmpty || status == .authenticationFailed {
      return stop(error: .notAuthenticated(status))
    }
    guard status?.code == EtcdStatus.permissionDenied.code else { return }
    stop(error: .permissionDenied(action, prefix: prefix))
  }

  // MARK: - Effects

  mutating func emit(_ effect: Effect) { pendingEffects.append(effect) }

  mutating func warn(_ text: String, _ fields: [[String]]) {
    emit(.note(LogMessage(isWarning: true, text: text, fields: fields)))
  }

  mutating func nextID() -> UInt64 {
    lastID += 1
    return lastID
  }

  mutating func send(_ call: StoreCall, for request: RequestPurpose) {
    let id = StoreCallID(nextID())
    requests[id] = (request, safeguards.highestRevision)
    emit(.store(.call(id, call)))
  }
}

extension StoreResult {
  var rejection: EtcdStatus? {
    if case .rejected(let status) = self { status } else { nil }
  }

  var failureReason: String { rejection?.text ?? "no response from the store" }
}
