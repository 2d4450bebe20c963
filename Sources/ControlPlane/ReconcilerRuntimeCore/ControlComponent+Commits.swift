import Base
import EtcdAPI
import Informers
import Objects
import ReconcilerKit
import Registry

/// A transaction under way.
struct Commit: Hashable, Sendable {
  let reconciler: Int
  let term: UInt64
  let key: WorkKey
  /// What it compares of the election; nil without a leader.
  let fence: Fence?
  /// By operation: the informer of what it writes, where one follows it.
  let written: [Int?]
  /// The keys that it compares.
  let compared: [Bytes]
  let ticket: WritePipeline.Ticket
  let sentAt: Instant
}

/// The candidate's key that won, and when it was created.
struct Fence: Hashable, Sendable {
  let lease: Int64
  let created: Int64
}

/// Plans, and their way into the store.
extension ControlComponent {
  /// Etcd's bounds of one request (server/embed: max-txn-ops, max-request-bytes).
  enum Bounds {
    static let operationsMax = 128
    static let requestBytesMax = 1_572_864
    /// Limits the plans in one step, so that renewals and responses do not wait.
    static let plansPerStepMax = 64
    /// A plan counts once more for this many writes. Rejected writes take time, but no commit slot.
    static let writesPerPlan = 8

    /// Returns the pause after a plan that has looked at so many objects.
    ///
    /// Each pod of a large workload queues the workload's key, and each plan looks at all its pods.
    /// A pause in proportion to that keeps the cost of such a key constant per second, and so
    /// linear in the number of pods.
    static func pause(afterVisiting objects: Int) -> Duration {
      objects < 200 ? .zero : min(.microseconds(objects * 50), .seconds(1))
    }

    /// Returns the pause after a write that took so long; see `Reconciler.batchesChanges`.
    ///
    /// A new pod takes about ten writes and watch events to become ready, so a busy cluster skips
    /// the statuses in between. The pause is short if few keys are active, because it would then
    /// only delay their next step.
    static func pause(afterWriteOf duration: Duration, activeKeys: Int) -> Duration {
      min(duration * 10, .milliseconds(10 * activeKeys), .seconds(1))
    }
  }

  mutating func runPlans() {
    var left = Bounds.plansPerStepMax
    for index in hosted.indices {
      let unsent = hosted[index].takeUnsent()
      guard !unsent.isEmpty else { continue }
      for key in unsent { send(index, key) }
      hosted[index].unsent = unsent.filter { hosted[index][run: $0]?.steps.isEmpty == false }
    }
    // The reconcilers take turns, and each round is completed, so that none waits for another.
    var isIdle = false
    while left > 0 && !isIdle {
      isIdle = true
      for index in hosted.indices {
        guard let key = hosted[index].takeKey(commitsMax: configuration.commitsMax) else {
          continue
        }
        left -= 1 + plan(index, key) / Bounds.writesPerPlan
        isIdle = false
      }
    }
  }

  /// Plans a key, starts to send the plan, and returns its number of writes.
  private mutating func plan(_ index: Int, _ key: WorkKey) -> Int {
    var context = PlanContext(now: now.wall, random: random.fork())
    context.manager = hosted[index].fieldManager
    if let recollection = hosted[index].recollections[key] {
      context.memory = recollection.memory
      context.usage = recollection.answer
      context.errandOutcome = recollection.errandOutcome
    }
    context.plantedBug = configuration.plantedBug
    view.reached = hosted[index].informers.map { informers[$0].revision }.min() ?? 0
    // The index is moved, so that the plan changes it in place.
    context.index = hosted[index].viewIndex.take()
    visitCount.with { $0 = 0 }
    let plan = reconcile(index, key, context: &context)
    hosted[index].viewIndex = context.index.take()
    hosted[index].tally.plans += 1
    if let question = plan.asks { ask(question, for: key, of: index) }
    if let errand = plan.errand { begin(errand, for: key, of: index) }
    var run = PlanRun(plan, context: context)
    run.pause = Bounds.pause(afterVisiting: visitCount.with { $0 })
    if let awaited = plan.awaits, awaited > view.reached {
      run.isPlannedAgain = true
      for informer in hosted[index].informers where informers[informer].revision < awaited {
        run.need(informer, awaited)
        want(informer, awaited)
      }
    }
    hosted[index][run: key] = run
    send(index, key)
    if hosted[index][run: key]?.steps.isEmpty == false { hosted[index].unsent.append(key) }
    return plan.steps.count
  }

  private mutating func reconcile(_ index: Int, _ key: WorkKey, context: inout PlanContext) -> Plan
  {
    if isQuarantined(key, in: index) { return Plan(lookAgain: Quarantine.retryDelay) }
    // The reconciler would clean up as if the object had been deleted.
    if case .key(let key) = key, view.isUnreadable(key) { return .nothing }
    beginProcessing(key, in: index)
    return hosted[index].reconciler.reconcile(key, in: view, context: &context)
  }

  /// Sends what may be sent of a plan; ends it where nothing is left.
  private mutating func send(_ index: Int, _ key: WorkKey) {
    while hosted[index].inFlight < configuration.commitsMax, var run = hosted[index][run: key],
      run.maySend, let step = run.steps.first
    {
      var lease: Int64 = 0
      if step.event != nil {
        guard let ready = eventLease.use(now: now.instant) else { return needEventLease() }
        lease = ready
      }
      run.steps.removeFirst()
      if case .bind(let pod, _)? = step.intents.first {
        beginProcessing(.key(pod.key), in: index)
      } else {
        beginProcessing(key, in: index)
      }
      do throws(Rejection) {
        let transaction = try lower(step, &run, of: index)
        hosted[index][run: key] = run
        if !transaction.writes.isEmpty { commit(index, key, transaction, eventLease: lease) }
      } catch {
        if case .needsAPIServer = error {
          hosted[index][run: key] = run
          delegate(step, for: key, of: index)
        } else {
          reject(error, in: &run, of: index)
          hosted[index][run: key] = run
        }
      }
    }
    if explainRejection(index, key) { return send(index, key) }
    finishIfDone(index, key)
  }

  mutating func reject(_ rejection: Rejection, in run: inout PlanRun, of index: Int) {
    hosted[index].tally.rejections += 1
    // One of many alike is enough for people to read.
    if !run.hasFailed {
      note("write rejected", [["reconciler", hosted[index].name], ["reason", "\(rejection)"]])
    }
    run.fail(with: rejection)
  }

  /// Asks the reconciler what to write about a step that was refused; false where there is nothing.
  private mutating func explainRejection(_ index: Int, _ key: WorkKey) -> Bool {
    guard var run = hosted[index][run: key], let rejection = run.takeRejection() else {
      return false
    }
    view.reached = hosted[index].informers.map { informers[$0].revision }.min() ?? 0
    beginProcessing(key, in: index)
    let plan = hosted[index].reconciler.explain(
      rejection, of: key, in: view, context: &run.context)
    run.explain(with: plan)
    hosted[index][run: key] = run
    if !plan.steps.isEmpty { hosted[index].unsent.append(key) }
    return !plan.steps.isEmpty
  }

  private func lower(
    _ step: Step, _ run: inout PlanRun, of index: Int
  ) throws(Rejection) -> ObjectTransaction {
    let registry = hosted[index].registry
    // Nobody reads a reconciler's warnings, and a long plan would gather them.
    run.context.admission = AdmissionContext()
    run.context.admission.heldKinds = view.paramKinds.filter { kind in
      informerOfCollection[.objects(kind)].map { informers[$0].isListed } ?? false
    }
    var transaction = try registry.transaction(for: step, in: view, context: &run.context)
    if configuration.plantedBug.is(.twoPodsInOneTxn), run.order == .independent,
      let next = run.steps.popFirst()
    {
      let other = try registry.transaction(for: next, in: view, context: &run.context)
      transaction.compares += other.compares
      transaction.writes += other.writes
    }
    try checkReadable(step, transaction)
    return transaction
  }

  private mutating func commit(
    _ index: Int, _ key: WorkKey, _ transaction: ObjectTransaction, eventLease: Int64
  ) {
    let fence = fence(of: index)
    var request = request(index, transaction, fence: fence, eventLease: eventLease)
    let operations = max(request.compare.count, request.success.count)
    let bytes = request.encodedLength
    guard operations <= Bounds.operationsMax, bytes <= Bounds.requestBytesMax else {
      note(
        "write too large for one transaction",
        [
          ["reconciler", hosted[index].name], ["operations", "\(operations)"],
          ["bytes", "\(bytes)"],
        ])
      if case .key(let key) = key, let object = view.source(of: key) {
        warn(
          about: object, "TransactionTooLarge",
          "The \(hosted[index].name) reconciler needs over \(Bounds.operationsMax) operations or "
            + "\(Bounds.requestBytesMax) bytes in one transaction. Split the object or make it smaller."
        )
      }
      hosted[index].tally.rejections += 1
      hosted[index][run: key]?.fail()
      return
    }
    hosted[index].inFlight += 1
    hosted[index][run: key]?.inFlight += 1
    let ticket = pipeline.rebase(&request, of: transaction, in: view)
    let commit = Commit(
      reconciler: index, term: hosted[index].term, key: key, fence: fence,
      written: transaction.writes.map { informerOfCollection[$0.key.collection] },
      compared: transaction.compares.map(\.key), ticket: ticket, sentAt: now.instant)
    call(.txn(request), for: .commit(commit))
  }

  private func request(
    _ index: Int, _ transaction: ObjectTransaction, fence: Fence?, eventLease: Int64
  ) -> TxnRequest {
    var request = TxnRequest()
    if let fence {
      request.compare = compares(of: fence, hosted[index].name)
      request.failure = [ElectionKeys(hosted[index].name).readCandidates]
    }
    let plain = transaction.request(eventLease: eventLease)
    request.compare += plain.compare
    request.success = plain.success
    request.client = hosted[index].client
    return request
  }

  private func fence(of index: Int) -> Fence? {
    guard let candidacy = hosted[index].candidacy else { return nil }
    guard let created = candidacy.fence, let lease = session.id else {
      preconditionFailure("who writes leads")
    }
    return Fence(lease: lease, created: created)
  }

  private func compares(of fence: Fence, _ name: String) -> [Compare] {
    let compares = ElectionKeys(name).fence(lease: fence.lease, created: fence.created)
    if configuration.plantedBug.is(.noFence) { return [] }
    if configuration.plantedBug.is(.fenceWithoutRange) { return [compares[0]] }
    return compares
  }

  // MARK: - Answers

  mutating func committed(_ commit: Commit, _ answer: StoreResult) {
    pipeline.complete(commit.ticket, with: answer)
    let index = commit.reconciler
    let isFenced = isRefusedByFence(commit, answer)
    count(answer, isFenced: isFenced, for: index)
    // What an earlier term sent is settled by its fence.
    guard commit.term == hosted[index].term, var run = hosted[index][run: commit.key] else {
      return
    }
    hosted[index].inFlight -= 1
    run.inFlight -= 1
    switch answer {
    case .txn(let response) where response.succeeded:
      noteWrites(commit, response, in: &run)
      if hosted[index].reconciler.batchesChanges {
        let pause = Bounds.pause(
          afterWriteOf: now.instant - commit.sentAt, activeKeys: hosted[index].queue.count)
        run.pause = max(run.pause, pause)
      }
    case .txn(let response):
      if isFenced, let fence = commit.fence { return fenceLost(index, created: fence.created) }
      if isStandby { lastStandbyConflict = now.instant }
      run.fail()
      // A conflict on a shared key says nothing about this plan, so it does not back off.
      if commit.ticket.isShared { run.isPlannedAgain = true }
      // Planned again with what the store has now.
      let revision = response.header?.revision ?? 0
      for informer in informers.indices where informers[informer].revision < revision {
        let prefix = informers[informer].prefix
        guard commit.compared.contains(where: { $0.hasPrefix(prefix) }) else { continue }
        run.need(informer, revision)
        want(informer, revision)
      }
    case .refused(let status):
      if status == .leaseNotFound { eventLease.lost() }
      note(
        "transaction rejected by the store",
        [["reconciler", hosted[index].name], ["status", status.text]])
      run.giveUp()
    case .unknown, .range, .leaseGrant, .leaseKeepAlive, .leaseRevoke:
      if let fence = commit.fence { return giveUp(index, created: fence.created) }
      run.giveUp()
    }
    hosted[index][run: commit.key] = run
    send(index, commit.key)
  }

  private mutating func count(_ answer: StoreResult, isFenced: Bool, for index: Int) {
    switch answer {
    case .txn(let response) where response.succeeded: hosted[index].tally.commits += 1
    case .txn where isFenced: hosted[index].tally.fenceRefusals += 1
    case .txn: hosted[index].tally.conflicts += 1
    case .refused: hosted[index].tally.refusals += 1
    case .unknown, .range, .leaseGrant, .leaseKeepAlive, .leaseRevoke:
      hosted[index].tally.unknownOutcomes += 1
    }
  }

  private func isRefusedByFence(_ commit: Commit, _ answer: StoreResult) -> Bool {
    guard case .txn(let response) = answer, !response.succeeded, let fence = commit.fence else {
      return false
    }
    let election = ElectionKeys(hosted[commit.reconciler].name)
    return !election.fenceHeld(in: response, lease: fence.lease, created: fence.created)
  }

  /// The key is planned again only when the informers have seen these writes.
  private func noteWrites(_ commit: Commit, _ response: TxnResponse, in run: inout PlanRun) {
    if configuration.plantedBug.is(.planBeforeOwnCommit) { return }
    let revision = response.header?.revision ?? 0
    for (place, informer) in commit.written.enumerated() {
      guard let informer, informers[informer].revision < revision else { continue }
      // A deletion that found nothing brings no event.
      if place < response.responses.count,
        case .deleteRange(let deletion)? = response.responses[place].response,
        deletion.deleted == 0
      {
        continue
      }
      run.need(informer, revision)
    }
  }

  private mutating func finishIfDone(_ index: Int, _ key: WorkKey) {
    guard let run = hosted[index][run: key], run.isFinished else { return }
    beginProcessing(key, in: index)
    hosted[index][run: key] = nil
    if !run.hasFailed { hosted[index].remember(run.context, for: key) }
    // By now an informer may be there.
    let needs = run.needs.filter { informers[$0.informer].revision < $0.revision }
    if run.isPlannedAgain { hosted[index].queue.add(key) }
    hosted[index].queue.finish(
      key, run.hasFailed ? .failed : .done(lookAgain: run.lookAgain), needs: needs,
      pause: run.pause,
      now: now.instant, random: &random)
  }

  // MARK: - Events' lease

  mutating func needEventLease() {
    needsEventLease = true
    if let grant = eventLease.callDue(now: now.instant) { call(grant, for: .eventLease) }
  }

  mutating func eventLeaseGranted(_ answer: StoreResult) {
    guard case .leaseGrant(let response) = answer, response.id != 0 else {
      return eventLease.notGranted(now: now.instant, random: &random)
    }
    eventLease.granted(response.id, now: now.instant)
    needsEventLease = false
  }
}
