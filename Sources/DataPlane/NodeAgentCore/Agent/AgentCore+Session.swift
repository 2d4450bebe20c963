import Base
import EtcdAPI
import Informers
import JSON

/// The node's session with the store: maintains the heartbeat, reads the desired state and writes
/// status reports.
extension AgentCore {
  // MARK: - Heartbeat

  /// Starts a session by writing the heartbeat key with this agent's lease. The key's mod revision
  /// is the fencing token of every write, so an agent whose heartbeat has expired can write
  /// nothing. The previous agent's lease is reused while it is valid; the key is then rewritten,
  /// which fences off that agent's delayed writes.
  mutating func openSession(_ context: inout StepContext) {
    if let lease = session.lease {
      let id = sendStoreCall(.leaseKeepAlive(id: lease), &context)
      session.heartbeat = .checkingLease(id, lease: lease)
    } else {
      grantLease(&context)
    }
  }

  private mutating func grantLease(_ context: inout StepContext) {
    session.lease = nil
    let id = sendStoreCall(.leaseGrant(ttlSeconds: configuration.leaseSeconds), &context)
    session.heartbeat = .grantingLease(id)
  }

  private mutating func createHeartbeat(_ lease: Int64, _ context: inout StepContext) {
    let key = keys.heartbeat
    let request = TxnRequest(
      compare: [Compare(target: .create, key: key, targetUnion: .createRevision(0))],
      success: [RequestOp(request: .put(PutRequest(key: key, lease: lease)))],
      failure: [RequestOp(request: .range(RangeRequest(key: key)))])
    session.heartbeat = .creating(sendStoreCall(.txn(request), &context), lease: lease)
  }

  private mutating func replaceHeartbeat(
    _ found: KeyValue, under lease: Int64, _ context: inout StepContext
  ) {
    let request = TxnRequest(
      compare: [
        Compare(target: .mod, key: found.key, targetUnion: .modRevision(found.modRevision))
      ], success: [RequestOp(request: .put(PutRequest(key: found.key, lease: lease)))])
    session.heartbeat = .replacing(sendStoreCall(.txn(request), &context), lease: lease)
  }

  mutating func handleStoreResponse(
    _ id: StoreCallID, _ result: StoreResult, _ context: inout StepContext
  ) {
    switch session.heartbeat {
    case .checkingLease(id, let lease): handleLeaseCheck(lease, result, &context)
    case .grantingLease(id): handleLeaseGrant(result, &context)
    case .creating(id, let lease): handleHeartbeatCreation(lease, result, &context)
    case .replacing(id, let lease):
      if case .txn(let response) = result, response.succeeded {
        establishSession(lease, fence: response.header?.revision ?? 0, &context)
      } else {
        retrySession("failed to replace the node's heartbeat key in the store", result, &context)
      }
    case .established(let active) where active.renewal == .inFlight(id):
      handleLeaseRenewal(active, result, &context)
    case .disconnected, .checkingLease, .grantingLease, .creating, .replacing, .established:
      if session.pendingList == id {
        performInformerAction(
          session.informer?.handle(result, now: context.now, random: &random), &context)
      } else if let write = session.writes.removeValue(forKey: id) {
        handleWriteResponse(write, result, &context)
      } else {
        handleConfigSourceResponse(id, result, &context)
        handleServicesResponse(id, result, &context)
      }
    }
  }

  private mutating func handleLeaseCheck(
    _ lease: Int64, _ result: StoreResult, _ context: inout StepContext
  ) {
    switch result {
    case .leaseKeepAlive(let ttl) where ttl > 0: createHeartbeat(lease, &context)
    case .leaseKeepAlive, .rejected(.leaseNotFound): grantLease(&context)
    case .rejected, .unknown, .range, .txn, .leaseGrant, .leaseRevoke:
      retrySession("failed to establish a session with the store", result, &context)
    }
  }

  private mutating func handleLeaseGrant(_ result: StoreResult, _ context: inout StepContext) {
    guard case .leaseGrant(let response) = result else {
      return retrySession("failed to establish a session with the store", result, &context)
    }
    session.lease = response.id
    context.effects.append(.saveLease(response.id))
    createHeartbeat(response.id, &context)
  }

  private mutating func handleHeartbeatCreation(
    _ lease: Int64, _ result: StoreResult, _ context: inout StepContext
  ) {
    guard case .txn(let response) = result else {
      return retrySession("failed to establish a session with the store", result, &context)
    }
    if response.succeeded {
      return establishSession(lease, fence: response.header?.revision ?? 0, &context)
    }
    guard case .range(let range)? = response.responses.first?.response,
      let found = range.kvs.first
    else { return createHeartbeat(lease, &context) }
    switch found.lease {
    case lease, 0: replaceHeartbeat(found, under: lease, &context)
    default:
      context.log(
        "another node agent with this node name holds the heartbeat key in the store; "
          + "waiting for its lease to expire")
      // Retry often enough to keep this agent's lease alive and to take over promptly.
      session.heartbeat = .disconnected(until: context.now + .seconds(1))
    }
  }

  private mutating func retrySession(
    _ message: String, _ result: StoreResult, _ context: inout StepContext
  ) {
    let delay = retryDelay(after: result)
    context.log(message, [["cause", Self.failureDescription(result)], ["again_in", "\(delay)"]])
    session.heartbeat = .disconnected(until: context.now + delay)
  }

  /// Returns the delay before the next session request. The store extends a lease only briefly
  /// after an outage, so the backoff after a timeout must not use up that time.
  private mutating func retryDelay(after result: StoreResult) -> Duration {
    let delay = session.nextRetryDelay(&random)
    guard case .unknown = result, session.lease != nil else { return delay }
    return min(delay, .seconds(configuration.leaseSeconds) / 10)
  }

  static func failureDescription(_ result: StoreResult) -> String {
    switch result {
    case .rejected(let status): status.text
    case .unknown: "no response"
    case .range, .txn, .leaseGrant, .leaseKeepAlive, .leaseRevoke: "unexpected response"
    }
  }

  private mutating func establishSession(_ lease: Int64, fence: Int64, _ context: inout StepContext)
  {
    session.resetBackoff()
    session.heartbeat = .established(
      AgentStoreSession.ActiveHeartbeat(
        lease: lease, fence: fence, renewal: .due(context.now + renewalInterval)))
    // List the desired state and the reports at one revision, then watch only the desired state.
    session.informer = Informer(
      keys.prefix, watching: keys.desired, backoff: AgentStoreSession.backoff)
    performInformerAction(session.informer?.startListing(), &context)
  }

  private var renewalInterval: Duration { .milliseconds(configuration.leaseSeconds * 1000 / 3) }

  private mutating func handleLeaseRenewal(
    _ active: AgentStoreSession.ActiveHeartbeat, _ result: StoreResult, _ context: inout StepContext
  ) {
    var active = active
    switch result {
    case .leaseKeepAlive(let ttl) where ttl > 0:
      session.resetBackoff()
      active.renewal = .due(context.now + renewalInterval)
      session.heartbeat = .established(active)
      publishSessionState(hasSession: session.canWrite, &context)
    case .leaseKeepAlive, .rejected(.leaseNotFound):
      handleLostHeartbeat(&context)
      // The store is responding again, so the backoff from the outage no longer applies.
      session.resetBackoff()
      grantLease(&context)
    case .rejected, .unknown, .range, .txn, .leaseGrant, .leaseRevoke:
      let delay = retryDelay(after: result)
      context.log(
        "failed to renew the node's heartbeat lease",
        [["cause", Self.failureDescription(result)], ["again_in", "\(delay)"]])
      active.renewal = .due(context.now + delay)
      session.heartbeat = .established(active)
      publishSessionState(hasSession: false, &context)
    }
  }

  /// Handles the loss of the heartbeat key, to another agent or because its lease has expired.
  mutating func handleLostHeartbeat(_ context: inout StepContext) {
    endSession(
      "lost the node's heartbeat key in the store; starting a new session",
      delay: session.nextRetryDelay(&random), &context)
  }

  private mutating func endSession(_ message: String, delay: Duration, _ context: inout StepContext)
  {
    context.log(message)
    stopInformer(&context)
    session.writes = [:]
    reports.abandonWrites(now: context.now)
    session.heartbeat = .disconnected(until: context.now + delay)
  }

  mutating func stopInformer(_ context: inout StepContext) {
    if let watch = session.informer?.watch { context.effects.append(.store(.cancelWatch(watch))) }
    session.informer = nil
    publishSessionState(hasSession: false, &context)
  }

  mutating func publishSessionState(hasSession: Bool, _ context: inout StepContext) {
    guard session.isConnected != hasSession else { return }
    session.isConnected = hasSession
    context.effects.append(.sessionChanged(hasSession))
  }

  mutating func runSessionTimers(_ context: inout StepContext) {
    switch session.heartbeat {
    case .disconnected(let until):
      if let until, until <= context.now { openSession(&context) }
    case .established(var active):
      if case .due(let time) = active.renewal, time <= context.now {
        active.renewal = .inFlight(sendStoreCall(.leaseKeepAlive(id: active.lease), &context))
        session.heartbeat = .established(active)
      }
    case .checkingLease, .grantingLease, .creating, .replacing: break
    }
    performInformerAction(session.informer?.dueAction(now: context.now), &context)
  }

  mutating func sendStoreCall(_ call: StoreCall, _ context: inout StepContext) -> StoreCallID {
    let id = session.nextCallID()
    context.effects.append(.store(.call(id, call)))
    return id
  }

  // MARK: - Desired state

  mutating func handleWatchEvents(
    _ id: StoreWatchID, _ delivery: StoreWatchDelivery, _ context: inout StepContext
  ) {
    guard session.informer?.watch == id else {
      handleConfigSourceWatchEvents(id, delivery, &context)
      return handleServiceWatchEvents(id, delivery, &context)
    }
    performInformerAction(
      session.informer?.handle(delivery, now: context.now, random: &random), &context)
  }

  private mutating func performInformerAction(
    _ next: Informer.Action?, _ context: inout StepContext
  ) {
    switch next {
    case .list(let request): session.pendingList = sendStoreCall(.range(request), &context)
    case .listed(let found): handleDesiredStateList(found, &context)
    case .changed(let changes):
      for change in changes {
        if let name = keys.volumeName(forKey: change.key) {
          updateVolume(name, change.value, &context)
        }
        guard let uid = NodeStoreKeys.podUID(of: change.key, below: keys.desiredPods) else {
          continue
        }
        if let entry = change.value {
          updatePod(uid, revision: entry.modRevision, value: entry.value, &context)
        } else {
          deletePod(uid, &context)
        }
      }
    case .requestProgress(let watch): context.effects.append(.store(.requestProgress(watch)))
    case .pause(let status):
      context.log(
        "failed to read the node's desired state from the store",
        [["cause", status?.text ?? "no response"]])
    case nil: break
    }
  }

  private mutating func handleDesiredStateList(_ found: [KeyValue], _ context: inout StepContext) {
    initialSync = .completed
    var missing = Set(pods.keys.filter { !StaticPod.isStatic($0) } + podsAwaitingServices)
    var reported: [KeyValue] = []
    for entry in found {
      if let uid = NodeStoreKeys.podUID(of: entry.key, below: keys.desiredPods) {
        missing.remove(uid)
        updatePod(uid, revision: entry.modRevision, value: entry.value, &context)
      } else if entry.key == keys.actualNode || entry.key.hasPrefix(keys.actualPods)
        || entry.key.hasPrefix(keys.actualVolumes)
      {
        reported.append(entry)
      }
    }
    for uid in missing.sorted() { deletePod(uid, &context) }
    handleVolumeList(found, &context)
    restorePodHealth(reported, &context)
    reports.replaceStoredValues(reported, now: context.now + configuration.reportDelay)
    let watch = session.nextWatchID()
    if let request = session.informer?.startWatch(watch) {
      context.effects.append(.store(.watch(watch, request)))
    }
    if !session.isConnected, let active = session.activeHeartbeat {
      context.log(
        "established a session with the store",
        [
          ["revision", "\(session.informer?.revision ?? 0)"],
          ["lease", Hex.zeroPadded(UInt64(bitPattern: active.lease))],
        ], isWarning: false)
    }
    publishSessionState(hasSession: true, &context)
  }

  /// Restores pod health from the stored statuses before any write, so that a still unknown probe
  /// result does not replace a known one.
  private mutating func restorePodHealth(_ reported: [KeyValue], _ context: inout StepContext) {
    for entry in reported {
      guard let uid = NodeStoreKeys.podUID(of: entry.key, below: keys.actualPods),
        pods[uid]?.health.hasUnknownProbeResult == true
      else { continue }
      do throws(JSONError) {
        let observedState = pods[uid]?.observedState
        try pods[uid]?.health.restoreProbeResults(entry.value, observedState: observedState)
      } catch {
        context.log("failed to parse a stored pod status", [["pod", uid], ["error", "\(error)"]])
      }
      planPod(uid, &context)
    }
  }

  // MARK: - Reports

  private static let rejectedWriteDelay = Duration.seconds(5)

  mutating func writeReports(_ context: inout StepContext) {
    guard session.canWrite, let active = session.activeHeartbeat else { return }
    while reports.writesInFlight < configuration.writesMax,
      let write = reports.startNextWrite(now: context.now)
    {
      let id = sendStoreCall(.txn(makeFencedTransaction(write, fence: active.fence)), &context)
      session.writes[id] = write
    }
  }

  /// Returns a transaction that fails if the heartbeat key or the written key has changed.
  private func makeFencedTransaction(_ write: StatusReportQueue.Write, fence: Int64) -> TxnRequest {
    let operation: RequestOp.Request =
      if let value = write.value {
        .put(PutRequest(key: write.key, value: value))
      } else {
        .deleteRange(DeleteRangeRequest(key: write.key))
      }
    return TxnRequest(
      compare: [
        Compare(target: .mod, key: keys.heartbeat, targetUnion: .modRevision(fence)),
        Compare(target: .mod, key: write.key, targetUnion: .modRevision(write.modRevision)),
      ],
      success: [RequestOp(request: operation)],
      failure: [
        RequestOp(request: .range(RangeRequest(key: keys.heartbeat))),
        RequestOp(request: .range(RangeRequest(key: write.key))),
      ])
  }

  private mutating func handleWriteResponse(
    _ write: StatusReportQueue.Write, _ result: StoreResult, _ context: inout StepContext
  ) {
    switch result {
    case .txn(let response) where response.succeeded:
      session.resetBackoff()
      reports.handleWriteSuccess(write, revision: response.header?.revision ?? 0, now: context.now)
    case .txn(let response):
      guard let active = session.activeHeartbeat, response.responses.count == 2,
        case .range(let heartbeat)? = response.responses[0].response,
        case .range(let found)? = response.responses[1].response,
        heartbeat.kvs.first?.modRevision == active.fence
      else {
        reports.handleWriteFailure(write, retryAt: context.now)
        return handleLostHeartbeat(&context)
      }
      reports.handleWriteConflict(write, current: found.kvs.first, now: context.now)
    case .unknown:
      // The write may still arrive after later ones. Start a new session, whose fencing token makes
      // the store reject it.
      reports.handleWriteFailure(write, retryAt: context.now)
      endSession(
        "the store did not confirm a status update; starting a new session with the store",
        delay: retryDelay(after: result), &context)
    case .rejected, .range, .leaseGrant, .leaseKeepAlive, .leaseRevoke:
      context.log(
        "the store rejected a status update", [["cause", Self.failureDescription(result)]])
      reports.handleWriteFailure(write, retryAt: context.now + Self.rejectedWriteDelay)
    }
  }
}
