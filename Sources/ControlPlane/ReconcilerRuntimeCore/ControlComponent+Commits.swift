import Base
import EtcdAPI
import Informers
import Objects
import ReconcilerKit
import Registry

/// A transaction in flight.
struct InFlightCommit: Hashable, Sendable {
  let reconciler: Int
  let term: UInt64
  let key: WorkKey
  /// The election key that the transaction compares, or nil without leader election.
  let fence: LeaderFence?
  /// For each write, the index of the informer that watches its key, if any.
  let writtenInformers: [Int?]
  let comparedKeys: [Bytes]
  let transactionHandle: SharedKeyWritePipeline.TransactionHandle
  let sentAt: Instant
}

/// The lease and create revision of the leader's election key. Every write compares them.
struct LeaderFence: Hashable, Sendable {
  let lease: Int64
  let created: Int64
}

/// Runs reconcilers, and commits their plans to the store.
extension ControlComponent {
  /// Limits on requests and plans. The request limits are etcd's (server/embed: max-txn-ops,
  /// max-request-bytes).
  enum Limits {
    static let operationsMax = 128
    static let requestBytesMax = 1_572_864
    /// Limits the plans per call of `step`, so that lease renewals and responses are not delayed.
    static let plansPerStepMax = 64
    /// The number of writes that count as one additional plan toward `plansPerStepMax`. Rejected
    /// writes take time, but do not count toward `commitsMax`.
    static let writesPerPlan = 8
    /// Limits the objects whose keys one call of `step` queues after an election or a relist. All
    /// objects of a large cluster would take longer than the lease TTL.
    static let queuedObjectsPerStepMax = 2048

    /// Returns the delay before a key's next plan, after a plan that visited this many objects.
    ///
    /// A change to any pod of a large workload queues the workload's key, and each plan visits all
    /// its pods. A proportional delay keeps the cost per second of such a key constant, so the
    /// total cost is linear in the number of pods.
    static func pauseDuration(afterVisiting objects: Int) -> Duration {
      objects < 200 ? .zero : min(.microseconds(objects * 50), .seconds(1))
    }

    /// Returns the delay before a key's next plan, after a write that took this long; see
    /// `Reconciler.batchesChanges`.
    ///
    /// A new pod takes about ten writes and watch events to become ready, so the delay lets a busy
    /// cluster skip intermediate status updates. It is short if few keys are active, because it
    /// would then only slow those keys down.
    static func pauseDuration(afterWriteOf duration: Duration, activeKeys: Int) -> Duration {
      min(duration * 10, .milliseconds(10 * activeKeys), .seconds(1))
    }
  }

  mutating func reconcileQueuedKeys(of busyRunners: [Int]) {
    var remaining = Limits.plansPerStepMax
    for index in busyRunners {
      let unsent = runners[index].drainKeysWithUnsentSteps()
      guard !unsent.isEmpty else { continue }
      for key in unsent {
        guard var run = runners[index].runs.removeValue(forKey: key) else { continue }
        continuePlan(&run, index, key)
      }
      runners[index].restoreKeysWithUnsentSteps(from: unsent)
    }
    // Reconcilers run round-robin, and each round is completed, so that none is starved.
    var isIdle = false
    while remaining > 0 && !isIdle {
      isIdle = true
      for index in busyRunners {
        guard let key = runners[index].dequeueKey(commitsMax: configuration.commitsMax) else {
          continue
        }
        remaining -= 1 + reconcileAndStartPlan(index, key) / Limits.writesPerPlan
        isIdle = false
      }
    }
  }

  /// Reconciles a key, starts sending the plan, and returns its number of steps.
  private mutating func reconcileAndStartPlan(_ index: Int, _ key: WorkKey) -> Int {
    var context = PlanContext(now: now.wall, random: random.fork())
    context.manager = runners[index].fieldManager
    if let keyState = runners[index].keyStates[key] {
      context.savedState = keyState.savedState
      context.podMetrics = keyState.podMetricsResponse
      context.externalCallOutcome = keyState.externalCallOutcome
    }
    context.plantedBug = configuration.plantedBug
    updateSyncedRevision(for: index)
    // The index is moved out, so that the reconciler mutates it without a copy.
    context.index = runners[index].viewIndex.take()
    scannedObjectCount.withLock { $0 = 0 }
    let plan = reconcile(index, key, context: &context)
    runners[index].viewIndex = context.index.take()
    runners[index].counters.plans += 1
    recordProblem(of: plan, for: key, in: index)
    if let usageRequest = plan.podMetricsRequest {
      requestPodMetrics(usageRequest, for: key, of: index)
    }
    if let externalCall = plan.externalCall { startExternalCall(externalCall, for: key, of: index) }
    var run = PlanExecution(plan, context: context)
    run.pause = Limits.pauseDuration(afterVisiting: scannedObjectCount.withLock { $0 })
    if let awaited = plan.awaitedRevision, awaited > view.syncedRevision {
      run.shouldRequeue = true
      for informer in runners[index].informers where informers[informer].revision < awaited {
        run.awaitRevision(informer, awaited)
        requireInformerRevision(informer, awaited)
      }
    }
    continuePlan(&run, index, key)
    if !run.steps.isEmpty { runners[index].unsent.append(key) }
    return plan.steps.count
  }

  /// Sets the cache's `syncedRevision` to the lowest revision among a reconciler's informers.
  private mutating func updateSyncedRevision(for index: Int) {
    var lowest: Int64?
    for informer in runners[index].informers {
      lowest = min(lowest ?? .max, informers[informer].revision)
    }
    view.syncedRevision = lowest ?? 0
  }

  private mutating func reconcile(_ index: Int, _ key: WorkKey, context: inout PlanContext)
    -> ReconcilePlan
  {
    if isQuarantined(key, in: index) {
      return ReconcilePlan(requeueAfter: KeyQuarantine.retryDelay)
    }
    // Skip an unreadable key. Otherwise the reconciler would clean up as if the object had been
    // deleted.
    if case .key(let key) = key, view.isUnreadable(key) { return .nothing }
    recordCrashAttribution(key, in: index)
    return runners[index].reconciler.reconcile(key, in: view, context: &context)
  }

  /// Sends the steps of a plan that may be sent now, and then finishes the plan or stores it in
  /// the runner. Most plans have no steps, and are never stored.
  private mutating func continuePlan(_ run: inout PlanExecution, _ index: Int, _ key: WorkKey) {
    repeat { sendReadySteps(&run, index, key) } while reportRejection(&run, index, key)
    if run.isFinished { finishPlan(run, index, key) } else { runners[index].runs[key] = run }
  }

  private mutating func sendReadySteps(_ run: inout PlanExecution, _ index: Int, _ key: WorkKey) {
    while runners[index].inFlight < configuration.commitsMax, run.maySend,
      let step = run.steps.first
    {
      var lease: Int64 = 0
      if step.event != nil {
        guard let leaseID = eventLease.takeLeaseID(now: now.instant) else {
          return requestEventLease()
        }
        lease = leaseID
      }
      run.steps.removeFirst()
      // An empty slice would retain all steps until the last response arrives.
      if run.steps.isEmpty { run.steps = [] }
      if case .bind(let pod, _)? = step.intents.first {
        recordCrashAttribution(.key(pod.key), in: index)
      } else {
        recordCrashAttribution(key, in: index)
      }
      do throws(WriteRejection) {
        let transaction = try buildTransaction(step, &run, of: index)
        if transaction.writes.isEmpty { continue }
        commit(transaction, in: &run, index, key, eventLease: lease)
      } catch {
        if case .needsAPIServer = error {
          delegateAdmission(step, in: &run, for: key, of: index)
        } else {
          recordRejection(error, in: &run, of: index)
        }
      }
    }
  }

  mutating func recordRejection(
    _ rejection: WriteRejection, in run: inout PlanExecution, of index: Int
  ) {
    runners[index].counters.rejections += 1
    // Only the first rejection of a plan is logged.
    if !run.hasFailed {
      log("write rejected", [["reconciler", runners[index].name], ["reason", "\(rejection)"]])
    }
    run.recordStepFailure(with: rejection)
  }

  /// Lets the reconciler report a rejected write. Returns false if there is nothing to write.
  private mutating func reportRejection(
    _ run: inout PlanExecution, _ index: Int, _ key: WorkKey
  ) -> Bool {
    guard let rejection = run.nextUnreportedRejection() else { return false }
    updateSyncedRevision(for: index)
    recordCrashAttribution(key, in: index)
    let plan = runners[index].reconciler.reportRejection(
      rejection, of: key, in: view, context: &run.context)
    run.startRejectionReport(with: plan)
    if !plan.steps.isEmpty { runners[index].unsent.append(key) }
    return !plan.steps.isEmpty
  }

  private func buildTransaction(
    _ step: WriteStep, _ run: inout PlanExecution, of index: Int
  ) throws(WriteRejection) -> ObjectTransaction {
    let registry = runners[index].registry
    // Resets the admission warnings, which would otherwise accumulate unread during a long plan.
    run.context.admission = AdmissionContext()
    for kind in view.paramKinds {
      guard let informer = informerOfCollection[.objects(kind)], informers[informer].isListed else {
        continue
      }
      run.context.admission.cachedKinds.insert(kind)
    }
    var transaction = try registry.transaction(for: step, in: view, context: &run.context)
    if configuration.plantedBug.is(.twoPodsInOneTxn), run.order == .independent,
      let next = run.steps.popFirst()
    {
      let other = try registry.transaction(for: next, in: view, context: &run.context)
      transaction.compares += other.compares
      transaction.writes += other.writes
    }
    try checkKeysAreReadable(step, transaction)
    return transaction
  }

  private mutating func commit(
    _ transaction: ObjectTransaction, in run: inout PlanExecution, _ index: Int, _ key: WorkKey,
    eventLease: Int64
  ) {
    let fence = leaderFence(of: index)
    var request = makeTxnRequest(index, transaction, fence: fence, eventLease: eventLease)
    let operations = max(request.compare.count, request.success.count)
    let bytes = request.encodedLength
    guard operations <= Limits.operationsMax, bytes <= Limits.requestBytesMax else {
      log(
        "write too large for one transaction",
        [
          ["reconciler", runners[index].name], ["operations", "\(operations)"],
          ["bytes", "\(bytes)"],
        ])
      if case .key(let key) = key, let object = view.sourceObjectKey(of: key) {
        queueWarningEvent(
          about: object, "TransactionTooLarge",
          "The \(runners[index].name) reconciler needs over \(Limits.operationsMax) operations or "
            + "\(Limits.requestBytesMax) bytes in one transaction. Split the object or make it smaller."
        )
      }
      runners[index].counters.rejections += 1
      run.recordStepFailure()
      return
    }
    runners[index].inFlight += 1
    run.inFlight += 1
    let ticket = pipeline.rebaseSharedUpdates(&request, of: transaction, in: view)
    let commit = InFlightCommit(
      reconciler: index, term: runners[index].term, key: key, fence: fence,
      writtenInformers: transaction.writes.map { informerOfCollection[$0.key.collection] },
      comparedKeys: transaction.compares.map(\.key), transactionHandle: ticket, sentAt: now.instant)
    sendStoreCall(.txn(request), for: .commit(commit))
  }

  private mutating func makeTxnRequest(
    _ index: Int, _ transaction: ObjectTransaction, fence: LeaderFence?, eventLease: Int64
  ) -> TxnRequest {
    var request = TxnRequest()
    if let fence, let cached = runners[index].fencedRequest, cached.fence == fence {
      request = cached.request
    } else if let fence {
      request.compare = fenceCompares(of: fence, runners[index].name)
      request.failure = [ElectionKeys(runners[index].name).readCandidates]
      runners[index].fencedRequest = (fence, request)
    }
    let plain = transaction.txnRequest(eventLease: eventLease)
    request.compare += plain.compare
    request.success = plain.success
    request.client = runners[index].client
    return request
  }

  private func leaderFence(of index: Int) -> LeaderFence? {
    guard let election = runners[index].election else { return nil }
    guard let created = election.fence, let lease = session.id else {
      preconditionFailure("only the leader writes")
    }
    return LeaderFence(lease: lease, created: created)
  }

  private func fenceCompares(of fence: LeaderFence, _ name: String) -> [Compare] {
    let compares = ElectionKeys(name).leadershipCompares(lease: fence.lease, created: fence.created)
    if configuration.plantedBug.is(.noFence) { return [] }
    if configuration.plantedBug.is(.fenceWithoutRange) { return [compares[0]] }
    return compares
  }

  // MARK: - Responses

  mutating func handleCommitResult(_ commit: InFlightCommit, _ result: StoreResult) {
    pipeline.completeTransaction(commit.transactionHandle, with: result)
    let index = commit.reconciler
    let isFenced = isRejectedByFence(commit, result)
    updateCounters(result, isFenced: isFenced, for: index)
    // Ignore a commit from an earlier leadership term, because it compared the old election key.
    guard commit.term == runners[index].term,
      var run = runners[index].runs.removeValue(forKey: commit.key)
    else { return }
    runners[index].inFlight -= 1
    run.inFlight -= 1
    switch result {
    case .txn(let response) where response.succeeded:
      awaitWrites(commit, response, in: &run)
      if runners[index].reconciler.batchesChanges {
        let pause = Limits.pauseDuration(
          afterWriteOf: now.instant - commit.sentAt, activeKeys: runners[index].queue.count)
        run.pause = max(run.pause, pause)
      }
    case .txn(let response):
      if isFenced, let fence = commit.fence {
        return handleFenceFailure(index, created: fence.created)
      }
      if isStandby { lastStandbyConflict = now.instant }
      run.recordStepFailure()
      // Conflicts on a quota or other shared key are expected, so retry without backoff.
      if commit.transactionHandle.isShared { run.shouldRequeue = true }
      // Retry only after the informers have caught up with the store.
      let revision = response.header?.revision ?? 0
      for informer in informers.indices where informers[informer].revision < revision {
        let prefix = informers[informer].prefix
        guard commit.comparedKeys.contains(where: { $0.hasPrefix(prefix) }) else { continue }
        run.awaitRevision(informer, revision)
        requireInformerRevision(informer, revision)
      }
    case .rejected(let status):
      if status == .leaseNotFound { eventLease.discardLostLease() }
      log(
        "transaction rejected by the store",
        [["reconciler", runners[index].name], ["status", status.text]])
      run.abort()
    case .unknown, .range, .leaseGrant, .leaseKeepAlive, .leaseRevoke:
      if let fence = commit.fence { return stepDown(index, created: fence.created) }
      run.abort()
    }
    continuePlan(&run, index, commit.key)
  }

  private mutating func updateCounters(_ result: StoreResult, isFenced: Bool, for index: Int) {
    switch result {
    case .txn(let response) where response.succeeded: runners[index].counters.commits += 1
    case .txn where isFenced: runners[index].counters.fenceFailures += 1
    case .txn: runners[index].counters.conflicts += 1
    case .rejected: runners[index].counters.storeErrors += 1
    case .unknown, .range, .leaseGrant, .leaseKeepAlive, .leaseRevoke:
      runners[index].counters.unknownOutcomes += 1
    }
  }

  private func isRejectedByFence(_ commit: InFlightCommit, _ result: StoreResult) -> Bool {
    guard case .txn(let response) = result, !response.succeeded, let fence = commit.fence else {
      return false
    }
    let election = ElectionKeys(runners[commit.reconciler].name)
    return !election.wasLeader(in: response, lease: fence.lease, created: fence.created)
  }

  /// Delays the key's next plan until the informers have seen these writes.
  private func awaitWrites(
    _ commit: InFlightCommit, _ response: TxnResponse, in run: inout PlanExecution
  ) {
    if configuration.plantedBug.is(.planBeforeOwnCommit) { return }
    let revision = response.header?.revision ?? 0
    for (position, informer) in commit.writtenInformers.enumerated() {
      guard let informer, informers[informer].revision < revision else { continue }
      // Deleting a missing key produces no watch event.
      if position < response.responses.count,
        case .deleteRange(let deletion)? = response.responses[position].response,
        deletion.deleted == 0
      {
        continue
      }
      run.awaitRevision(informer, revision)
    }
  }

  private mutating func finishPlan(_ run: PlanExecution, _ index: Int, _ key: WorkKey) {
    // The delay is the only value from the reconciler that could cause a crash here.
    if run.requeueAfter != nil { recordCrashAttribution(key, in: index) }
    if !run.hasFailed { runners[index].saveState(run.context, for: key) }
    // An informer may already have reached the revision.
    let needs = run.awaitedRevisions.filter { informers[$0.informer].revision < $0.revision }
    if run.shouldRequeue { runners[index].queue.add(key) }
    runners[index].queue.finishProcessing(
      key, run.hasFailed ? .failed : .done(requeueAfter: run.requeueAfter), requirements: needs,
      pause: run.pause,
      now: now.instant, random: &random)
  }

  // MARK: - Event lease

  mutating func requestEventLease() {
    needsEventLease = true
    if let grant = eventLease.nextGrantCall(now: now.instant) {
      sendStoreCall(grant, for: .eventLease)
    }
  }

  mutating func handleEventLeaseGrant(_ result: StoreResult) {
    guard case .leaseGrant(let response) = result, response.id != 0 else {
      return eventLease.recordGrantFailure(now: now.instant, random: &random)
    }
    eventLease.recordGrant(response.id, now: now.instant)
    needsEventLease = false
  }
}
