public import Base
public import EtcdAPI
import Informers
import JSON
import Objects
public import ReconcilerKit
public import Registry

/// The state machine of a control plane component, without I/O: the informers, work queues, leader
/// elections and fenced commits of its reconcilers.
///
///     watch events --> informers --> cache --> keys --> queue --> reconcile --> steps --> commits
///     responses    --> election, catch-up, commits ------------------^
///
/// `ReconcilerRuntime` runs it with real connections, and the simulator with simulated ones.
public struct ControlComponent: Core, Sendable {
  public struct Configuration: Sendable {
    /// The identity of this process in leader elections, such as `controller-manager-17`.
    public var identity: String
    public var reconcilers: [any Reconciler]
    /// The seed for the names and uids of new objects.
    public var entropy: UInt64
    /// The TTL of the election lease. Without a renewal, the store then deletes the election keys.
    public var leaseSeconds: Int64 = 10
    /// The lease of a previous process that is known to be dead. It is revoked at startup, so that
    /// other candidates need not wait for it to expire.
    public var previousLease: Int64?
    /// The maximum number of transactions in flight per reconciler.
    public var commitsMax = 64
    /// How long a standby delays reconcilers without leader election: long enough for the leader's
    /// process to finish the work, but short compared to the lease TTL.
    public var standbyDelay = Duration.seconds(1)
    /// Whether the process watches only the elections until it wins one. It then costs almost
    /// nothing as a standby, but must list all objects before it can take over.
    public var isColdStandby = false
    /// The number of pods from which the cache spends CPU time to hold further ones in less memory;
    /// see `PodStorageSharing` and `ObjectTreeCache`.
    public var largeClusterPodCount = 1000
    /// Whether new pods must use an existing service account; see `ObjectRegistry`.
    public var hasServiceAccounts = false
    /// Whether writes pass through the cluster's admission webhooks and policies; see
    /// `ObjectRegistry`.
    public var hasAdmissionRules = false
    /// Records the reconciler and key that are being processed, for the log if the process crashes.
    public var crashContext: CrashContext?
    /// The crashes of earlier processes, oldest first.
    public var crashes: [CrashRecord] = []
    public var plantedBug: PlantedBug?

    public init(identity: String, reconcilers: [any Reconciler], entropy: UInt64) {
      self.identity = identity
      self.reconcilers = reconcilers
      self.entropy = entropy
    }
  }

  public enum Event: CoreEvent, Sendable {
    /// The first event. Sent once.
    case start
    case store(StoreEvent)
    case usage(WaitingReconcileID, PodMetricsResponse.Outcome)
    case externalCallFinished(WaitingReconcileID, ExternalProgramCall.Outcome)
    case admitted(RemoteAdmissionRequestID, DelegatedAdmissionRequest.AdmissionOutcome)
    case tick
    /// Requests a shutdown. The process leaves its elections, so that a standby takes over
    /// immediately.
    case stop
  }

  public enum Effect: Hashable, Sendable {
    case store(StoreEffect)
    /// Persist the lease ID for the next process. Emitted before any election key uses the lease.
    case saveLease(Int64)
    /// The runtime responds exactly once, with `usage`.
    case requestUsage(WaitingReconcileID, PodMetricsRequest)
    /// The runtime responds exactly once, with `externalCallFinished`.
    case runExternalCall(WaitingReconcileID, ExternalProgramCall)
    /// Send the step to an API server for admission. The runtime responds exactly once, with
    /// `admitted`.
    case delegate(RemoteAdmissionRequestID, DelegatedAdmissionRequest)
    /// Deliver a `tick` no later than this time.
    case wake(at: Instant)
    case note(LogMessage)
    /// Replace the problems that `keelson status` reports for this process.
    case setProblems([OperationalProblem])
    /// The shutdown that `stop` requested is complete.
    case stopped
  }

  /// The purpose of a store call, which determines how its response is handled.
  enum CallPurpose: Hashable, Sendable {
    case list(Int)
    case leaseGrant
    case leaseKeepAlive(Int64)
    case leaseRevoke
    case previousLease
    case campaign(Int, lease: Int64)
    case storeRevision(Int, created: Int64)
    case resignation(Int, created: Int64)
    case commit(InFlightCommit)
    case eventLease
    case warning
  }

  enum Lifecycle: Hashable, Sendable {
    case notStarted, running, stopping, stopped
  }

  let configuration: Configuration
  /// Whether any reconciler elects a leader.
  let hasElections: Bool
  var lifecycle = Lifecycle.notStarted
  var view = ClusterView()
  /// The number of objects that the current plan has visited.
  let scannedObjectCount = Guarded(0)
  var isInColdStandby: Bool
  var bufferedEvents = StandbyEventBuffer()
  /// When a write of this process last conflicted with another one while it was a standby.
  var lastStandbyConflict: Instant?
  /// The subtrees that the cache's objects share.
  var subtrees = SubtreeInterner.forAPIObjects
  var podStorageSharing = PodStorageSharing()
  let podTrees = ObjectTreeCache(sharing: .forAPIObjects)
  /// The number of objects whose keys the current call of `step` may still queue.
  var remainingObjectsToQueue = 0
  /// The collections that reconcilers or admission read, parallel to `informers`. Those of custom
  /// groups come last, and change with the CRDs.
  var collections: [KeyCollection]
  var informers: [Informer]
  /// One runner per reconciler, in configuration order.
  var runners: [ReconcilerRunner]
  /// For each informer, the indexes of the reconcilers that read it.
  var readers: [[Int]]
  var informerOfCollection: [KeyCollection: Int]
  /// The indexes of informers whose groups were deleted, available for reuse.
  var freeInformers: [Int] = []
  var session: SessionLease
  var eventLease = EventLease()
  var pipeline = SharedKeyWritePipeline()
  var quarantine: KeyQuarantine
  var ignoredObjects = IgnoredObjects()
  var warnings: [PendingWarningEvent] = []
  var needsEventLease = false
  var pendingCalls: [StoreCallID: CallPurpose] = [:]
  var random: PRNG
  var now = ClockReading(instant: Instant(nanoseconds: 0), wall: WallTime(milliseconds: 0))
  var storeRevision: Int64 = 0
  private var lastID: UInt64 = 0
  private var wakeAt: Instant?
  private var pendingEffects: [Effect] = []

  /// Reconciler names must be unique.
  public init(_ configuration: Configuration) {
    let reconcilers = configuration.reconcilers
    precondition(
      Set(reconcilers.map(\.name)).count == reconcilers.count, "a reconciler's name is its own")
    self.configuration = configuration
    let hasElections = reconcilers.contains(where: \.electsLeader)
    self.hasElections = hasElections
    isInColdStandby = configuration.isColdStandby && hasElections
    session = SessionLease(seconds: configuration.leaseSeconds)
    quarantine = KeyQuarantine(after: configuration.crashes)
    random = PRNG(seed: configuration.entropy)
    var registry = ObjectRegistry(writer: "")
    registry.hasServiceAccounts = configuration.hasServiceAccounts
    registry.hasAdmissionRules = configuration.hasAdmissionRules
    let admission = registry.admissionCollections
    var collections = Set(reconcilers.flatMap(\.collections) + admission)
    if hasElections { collections.insert(.candidates) }
    collections.remove(.customObjects)
    let sorted = collections.sorted()
    self.collections = sorted
    informers = sorted.map { Informer($0.prefix) }
    informerOfCollection = Dictionary(uniqueKeysWithValues: sorted.enumerated().map { ($1, $0) })
    readers = sorted.map { collection in
      reconcilers.indices.filter { reconcilers[$0].collections.contains(collection) }
    }
    runners = reconcilers.map { reconciler in
      var read = Set(reconciler.collections + admission)
      if reconciler.electsLeader { read.insert(.candidates) }
      registry.writer = reconciler.eventSource
      return ReconcilerRunner(
        reconciler, registry: registry,
        informers: sorted.indices.filter { read.contains(sorted[$0]) }, informerCount: sorted.count)
    }
    view.scannedObjectCount = scannedObjectCount
    for index in runners.indices { runners[index].registry.plantedBug = configuration.plantedBug }
  }

  // MARK: - Steps

  /// Handles a batch of events in order, and then runs the reconcilers.
  ///
  /// The caller must perform `effects` in order.
  public mutating func step(
    _ events: [Event], at moment: ClockReading, into effects: inout [Effect]
  ) {
    now = moment
    podTrees.advance(to: now.instant)
    remainingObjectsToQueue = Limits.queuedObjectsPerStepMax
    for event in events {
      handle(event)
      configuration.crashContext?.clear()
    }
    if lifecycle == .running {
      if !mayBufferEvents() { applyBufferedEvents() }
      runTimers()
      // A reconciler affects the others only through the store, so idle ones stay idle.
      var busy: [Int] = []
      for index in runners.indices where runners[index].prepareWork(at: moment.instant) {
        busy.append(index)
      }
      for index in busy { continueQueueingAllKeys(index) }
      reconcileQueuedKeys(of: busy)
      configuration.crashContext?.clear()
      sendWarnings()
      emitChangedProblems()
      releaseExpiredPodTrees()
    }
    scheduleWakeup()
    effects += pendingEffects
    pendingEffects.removeAll(keepingCapacity: true)
  }

  private mutating func handle(_ event: Event) {
    switch (lifecycle, event) {
    case (.notStarted, .start): start()
    case (.running, .store(.completed(let id, let result))),
      (.stopping, .store(.completed(let id, let result))):
      handleStoreResult(id, result)
    case (.running, .store(.delivered(let id, let delivery))): handleWatchDelivery(id, delivery)
    case (.running, .usage(let ticket, let outcome)): handlePodMetricsResponse(ticket, outcome)
    case (.running, .externalCallFinished(let ticket, let outcome)):
      handleExternalCallOutcome(ticket, outcome)
    case (.running, .admitted(let ticket, let outcome)): handleAdmissionResult(ticket, outcome)
    case (.running, .stop): stop()
    case (.notStarted, .stop), (.stopping, .stop): finishStop()
    // Before it returns, `step` schedules the next wakeup, if one is needed.
    case (.running, .tick): wakeAt = nil
    case (_, .tick), (_, .start), (_, .usage), (_, .externalCallFinished), (_, .admitted),
      (.notStarted, .store), (.stopping, .store), (.stopped, .store), (.stopped, .stop):
      break
    }
  }

  private mutating func start() {
    lifecycle = .running
    // Any write that the dead process had in flight commits before the revoke, or fails its fence.
    if let lease = configuration.previousLease {
      sendStoreCall(.leaseRevoke(id: lease), for: .previousLease)
    }
    for index in informers.indices where shouldWatch(collections[index]) {
      performInformerAction(index, informers[index].startListing())
    }
  }

  private mutating func handleStoreResult(_ id: StoreCallID, _ result: StoreResult) {
    guard let purpose = pendingCalls.removeValue(forKey: id) else { return }
    recordRevision(of: result)
    if lifecycle == .stopping {
      if purpose == .leaseRevoke { finishStop() }
      return
    }
    switch purpose {
    case .list(let index): handleListResult(index, result)
    case .leaseGrant: handleSessionGrant(result)
    case .leaseKeepAlive(let lease): handleSessionRenewal(lease, result)
    // The result does not matter: if the revoke fails, the lease expires.
    case .leaseRevoke, .previousLease: break
    case .campaign(let index, let lease): handleCampaignResult(index, lease: lease, result)
    case .storeRevision(let index, let created):
      handleStoreRevision(index, created: created, result)
    case .resignation(let index, let created): handleResignResult(index, created: created, result)
    case .commit(let commit): handleCommitResult(commit, result)
    case .eventLease: handleEventLeaseGrant(result)
    case .warning: break
    }
  }

  private mutating func recordRevision(of result: StoreResult) {
    let header: ResponseHeader? =
      switch result {
      case .range(let response): response.header
      case .txn(let response): response.header
      case .leaseGrant(let response): response.header
      case .leaseKeepAlive, .leaseRevoke, .rejected, .unknown: nil
      }
    storeRevision = max(storeRevision, header?.revision ?? 0)
  }

  // MARK: - Shutdown

  /// Revokes the lease, which deletes the election keys, so that a standby takes over immediately.
  /// A transaction in flight commits before the revoke, or fails its fence.
  private mutating func stop() {
    for watch in informers.compactMap(\.watch) { emit(.store(.cancelWatch(watch))) }
    for index in runners.indices { runners[index].shutDown() }
    lifecycle = .stopping
    if let lease = session.id {
      sendStoreCall(.leaseRevoke(id: lease), for: .leaseRevoke)
    } else {
      finishStop()
    }
  }

  private mutating func finishStop() {
    lifecycle = .stopped
    emit(.stopped)
  }

  // MARK: - Effects

  mutating func emit(_ effect: Effect) { pendingEffects.append(effect) }

  mutating func sendStoreCall(_ call: StoreCall, for purpose: CallPurpose) {
    lastID += 1
    let id = StoreCallID(lastID)
    pendingCalls[id] = purpose
    emit(.store(.call(id, call)))
  }

  mutating func nextWatchID() -> StoreWatchID {
    lastID += 1
    return StoreWatchID(lastID)
  }

  mutating func log(_ text: String, warning: Bool = true, _ fields: [[String]]) {
    emit(.note(LogMessage(isWarning: warning, text: text, fields: fields)))
  }

  // MARK: - Time

  private mutating func runTimers() {
    for index in informers.indices {
      guard let action = informers[index].dueAction(now: now.instant) else { continue }
      performInformerAction(index, action)
    }
    runElectionTimers()
    if needsEventLease, let grant = eventLease.nextGrantCall(now: now.instant) {
      sendStoreCall(grant, for: .eventLease)
    }
  }

  /// Requests a wakeup for the earliest deadline, unless an earlier one is already scheduled.
  private mutating func scheduleWakeup() {
    guard lifecycle == .running else { return }
    var due: [Instant] = informers.compactMap(\.nextDue)
    for index in runners.indices {
      runners[index].appendDeadlines(
        to: &due, now: now.instant, commitsMax: configuration.commitsMax)
    }
    if hasElections, let at = session.nextDue { due.append(at) }
    if !bufferedEvents.isEmpty { due.append(bufferedEvents.flushTime) }
    if needsEventLease, let at = eventLease.nextDeadline { due.append(at) }
    if let at = podTreeReleaseTime { due.append(at) }
    if let wakeAt, wakeAt <= now.instant { self.wakeAt = nil }
    guard let earliest = due.min() else { return }
    if let wakeAt, wakeAt <= earliest { return }
    wakeAt = earliest
    emit(.wake(at: earliest))
  }

  // MARK: - Status

  public var status: ComponentStatus {
    ComponentStatus(
      reconcilers: runners.map(\.status),
      informers: zip(collections, informers).filter { !$0.0.isGroup }.map { collection, informer in
        InformerStatus(
          collection: collection, isWatched: shouldWatch(collection), hasSynced: informer.isListed,
          revision: informer.revision, lastMessageTime: informer.lastResponseAt,
          lists: informer.listCount, objects: view.count(in: collection))
      }, lease: session.id, storeRevision: storeRevision, unreadableKeys: view.unreadable.count,
      quarantinedKeys: quarantine.skippedKeyCount(in: view))
  }
}
