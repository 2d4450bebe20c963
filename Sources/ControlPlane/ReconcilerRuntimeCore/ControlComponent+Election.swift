import Base
import EtcdAPI
import Informers
import Objects
import ReconcilerKit

/// Leader election: the session lease of the process, and the election keys attached to it.
extension ControlComponent {
  mutating func runElectionTimers() {
    guard hasElections else { return }
    if let due = session.nextDueCall(now: now.instant) {
      switch due {
      case .leaseKeepAlive(let id): sendStoreCall(due, for: .leaseKeepAlive(id))
      case .leaseGrant: sendStoreCall(due, for: .leaseGrant)
      case .range, .txn, .leaseRevoke: preconditionFailure("a lease is granted and renewed")
      }
    }
    for index in runners.indices {
      guard let at = runners[index].election?.nextDeadline, at <= now.instant else { continue }
      switch runners[index].election {
      case .waiting: campaign(index)
      case .reading(let created, _): readStoreRevision(index, created: created)
      case .resigning(let created, _): resign(index, created: created)
      case .campaigning, .standby, .catchingUp, .active, nil: break
      }
    }
  }

  // MARK: - Lease

  mutating func handleSessionGrant(_ result: StoreResult) {
    guard case .leaseGrant(let response) = result, response.id != 0 else {
      session.handleGrantFailure(now: now.instant, random: &random)
      return
    }
    session.handleGrant(response.id, now: now.instant)
    emit(.saveLease(response.id))
    for index in runners.indices where runners[index].electsLeader { campaign(index) }
  }

  mutating func handleSessionRenewal(_ lease: Int64, _ result: StoreResult) {
    var remainingSeconds: Int64?
    if case .leaseKeepAlive(let seconds) = result { remainingSeconds = seconds }
    if result == .rejected(.leaseNotFound) { remainingSeconds = 0 }
    if !session.handleKeepAlive(lease, seconds: remainingSeconds, now: now.instant) {
      handleSessionLoss()
    }
  }

  /// The election keys were deleted with the lease.
  private mutating func handleSessionLoss() {
    log("lease lost; rejoining leader election", [])
    for index in runners.indices where runners[index].electsLeader {
      runners[index].deactivate()
      runners[index].election = .waiting(until: nil)
    }
  }

  // MARK: - Candidates

  mutating func campaign(_ index: Int) {
    guard let lease = session.id else {
      runners[index].election = .waiting(until: nil)
      return
    }
    runners[index].election = .campaigning
    let txn = ElectionKeys(runners[index].name).campaignTxn(
      identity: configuration.identity, lease: lease)
    sendStoreCall(.txn(txn), for: .campaign(index, lease: lease))
  }

  mutating func handleCampaignResult(_ index: Int, lease: Int64, _ result: StoreResult) {
    guard lease == session.id, runners[index].election == .campaigning else { return }
    switch result {
    case .txn(let response) where response.succeeded:
      enterStandby(index, created: response.header?.revision ?? 0)
    case .txn(let response):
      // An earlier attempt with an unknown outcome may have created the key.
      guard case .range(let range)? = response.responses.first?.response,
        let found = range.kvs.first, found.lease == lease
      else { return scheduleCampaignRetry(index) }
      enterStandby(index, created: found.createRevision)
    case .rejected(.leaseNotFound):
      session.handleExpiry()
      handleSessionLoss()
    case .rejected, .unknown, .range, .leaseGrant, .leaseKeepAlive, .leaseRevoke:
      scheduleCampaignRetry(index)
    }
  }

  private mutating func scheduleCampaignRetry(_ index: Int) {
    runners[index].election = .waiting(until: nextRetryTime())
  }

  private mutating func nextRetryTime() -> Instant {
    now.instant + Backoff.ofCalls.delay(afterFailures: 1, random: &random)
  }

  private mutating func enterStandby(_ index: Int, created: Int64) {
    runners[index].election = .standby(created)
    evaluateElection(index)
  }

  // MARK: - Determining the leader

  mutating func evaluateElections() {
    for index in runners.indices { evaluateElection(index) }
  }

  /// Compares this process's election key with the candidates in the cache. Once the informer has
  /// reached the key's create revision, it has seen all older candidates.
  private mutating func evaluateElection(_ index: Int) {
    guard let candidates = informerOfCollection[.candidates], let lease = session.id,
      let election = runners[index].election
    else { return }
    let created: Int64
    switch election {
    case .waiting, .campaigning: return
    case .standby(let own), .reading(let own, _), .catchingUp(let own, _), .active(let own),
      .resigning(let own, _):
      created = own
    }
    guard informers[candidates].revision >= created else { return }
    let name = runners[index].name
    let own = view[.candidate(component: name, lease: lease)]
    guard own?.createRevision == created else {
      runners[index].deactivate()
      return campaign(index)
    }
    guard case .standby = election, isOldestCandidate(created, of: name) else { return }
    log("elected leader", warning: false, [["reconciler", name], ["created", "\(created)"]])
    if isInColdStandby { leaveColdStandby() }
    readStoreRevision(index, created: created)
  }

  private func isOldestCandidate(_ created: Int64, of name: String) -> Bool {
    // With this bug, every candidate considers itself the leader.
    if configuration.plantedBug.is(.fenceWithoutRange) { return true }
    return view.objects(in: .candidates).allSatisfy { other in
      guard case .candidate(name, _) = other.key else { return true }
      return other.createRevision >= created
    }
  }

  // MARK: - Catching up

  /// Reads the store's revision after winning the election. All writes of earlier leaders are at or
  /// below it.
  private mutating func readStoreRevision(_ index: Int, created: Int64) {
    if configuration.plantedBug.is(.staleAfterWinning) {
      runners[index].election = .catchingUp(created, until: 0)
      return activateIfSynced(index)
    }
    runners[index].election = .reading(created, retryAt: nil)
    var request = RangeRequest(prefix: ElectionKeys(runners[index].name).prefix)
    request.countOnly = true
    sendStoreCall(.range(request), for: .storeRevision(index, created: created))
  }

  mutating func handleStoreRevision(_ index: Int, created: Int64, _ result: StoreResult) {
    guard runners[index].election == .reading(created, retryAt: nil) else { return }
    guard case .range(let response) = result, let revision = response.header?.revision else {
      runners[index].election = .reading(created, retryAt: nextRetryTime())
      return
    }
    runners[index].election = .catchingUp(created, until: revision)
    for informer in runners[index].informers { requireInformerRevision(informer, revision) }
    activateIfSynced(index)
  }

  // MARK: - Stepping down

  /// Resigns after a write with an unknown outcome. Once the election key is deleted, the write has
  /// either been committed or can never be. Only then is a new key created.
  mutating func stepDown(_ index: Int, created: Int64) {
    log(
      "the store did not confirm a write; rejoining leader election",
      [["reconciler", runners[index].name]])
    runners[index].deactivate()
    resign(index, created: created)
  }

  private mutating func resign(_ index: Int, created: Int64) {
    guard let lease = session.id else {
      runners[index].election = .waiting(until: nil)
      return
    }
    runners[index].election = .resigning(created, retryAt: nil)
    sendStoreCall(
      .txn(ElectionKeys(runners[index].name).resignTxn(lease: lease, created: created)),
      for: .resignation(index, created: created))
  }

  mutating func handleResignResult(_ index: Int, created: Int64, _ result: StoreResult) {
    guard runners[index].election == .resigning(created, retryAt: nil) else { return }
    switch result {
    case .txn: campaign(index)
    case .rejected, .unknown, .range, .leaseGrant, .leaseKeepAlive, .leaseRevoke:
      runners[index].election = .resigning(created, retryAt: nextRetryTime())
    }
  }

  /// Handles a failed fence compare: another replica is the leader, or the election key was
  /// deleted.
  mutating func handleFenceFailure(_ index: Int, created: Int64) {
    log("write rejected: no longer the leader", [["reconciler", runners[index].name]])
    runners[index].deactivate()
    enterStandby(index, created: created)
  }
}
