import Base
import EtcdAPI
import Informers

/// The lease, the election key and leadership.
extension PrefixReconciler {
  enum CandidacyState: Equatable {
    case none(retryAt: Instant?)
    case campaigning
    /// The election key exists under this lease with this create revision.
    case candidate(lease: Int64, createRevision: Int64)
  }

  enum LeadershipState { case standby, listing, active }

  /// Sends the lease and campaign requests that are due.
  mutating func sendDueElectionRequests() {
    if let call = lease.nextDueCall(now: now) {
      send(call, for: lease.id.map { .keepAlive(lease: $0, sentAt: now) } ?? .grant(sentAt: now))
      // A restored store may still have the lease, and a watch does not notice an older revision.
      if leadership == .active {
        send(.range(RangeRequest(key: configuration.keys.binding)), for: .revisionQuery)
      }
    }
    guard case .none(let retryAt) = candidacy, retryAt ?? now <= now, let id = lease.id else {
      return
    }
    let keys = configuration.keys
    candidacy = .campaigning
    guard isOverlapChecked else { return send(.txn(keys.overlapQuery), for: .overlapQuery) }
    let checks = [.txn(bindingRequest), .range(RangeRequest(key: keys.suspension))]
      .map { RequestOp(request: $0) }
    var request = election.campaignTxn(identity: configuration.identity, lease: id)
    request.success += checks
    request.failure += checks
    send(.txn(request), for: .campaign(lease: id))
  }

  /// Stops if another reconciler's output prefix overlaps, since one would delete the other's keys.
  mutating func handlePrefixOverlapCheck(_ result: StoreResult) {
    guard isRunning, !isOverlapChecked else { return }
    candidacy = .none(retryAt: nil)
    guard case .txn(let response) = result else {
      // Skip the check if the store rejects it, because a client that is limited to its own
      // prefixes cannot read those of other reconcilers.
      isOverlapChecked = result.rejection != nil
      if !isOverlapChecked { candidacy = .none(retryAt: now + .milliseconds(200)) }
      return
    }
    isOverlapChecked = true
    for case .range(let range)? in response.responses.map(\.response) {
      guard let key = range.kvs.first?.key else { continue }
      let end = key.firstOffset(from: "/reconcilers/".utf8.count) { $0 == UInt8(ascii: "/") }
      return stop(error: .overlapsOther(state: key.prefix(end.map { $0 + 1 } ?? key.count)))
    }
  }

  mutating func handleLeaseGrant(_ result: StoreResult, sentAt: Instant) {
    guard case .leaseGrant(let response) = result, response.id != 0 else {
      warn("cannot get a lease for leader election", [["error", result.failureReason]])
      lease.handleGrantFailure(now: now, random: &random)
      return stopIfDenied(result.rejection, to: .write, configuration.keys.state)
    }
    lease.handleGrant(response.id, now: sentAt)
    extendLeadershipDeadline(from: sentAt)
  }

  mutating func handleLeaseRenewal(_ id: Int64, _ result: StoreResult, sentAt: Instant) {
    guard id == lease.id else { return }
    var remaining: Int64?
    if case .leaseKeepAlive(let seconds) = result { remaining = seconds }
    if result.rejection == .leaseNotFound { remaining = 0 }
    guard lease.handleKeepAlive(id, seconds: remaining, now: now) else {
      return withdrawCandidacy(because: "the lease expired")
    }
    if remaining != nil { extendLeadershipDeadline(from: sentAt) }
  }

  /// Sets the time at which the user's code is cancelled unless the lease is renewed. The store
  /// starts the TTL after `sentAt`, so code that is cancelled at this deadline ends before the
  /// lease can expire.
  private mutating func extendLeadershipDeadline(from sentAt: Instant) {
    leaseDeadline = sentAt + (.seconds(configuration.leaseSeconds) - configuration.gracePeriod)
  }

  mutating func handleCampaignResult(_ result: StoreResult, lease id: Int64) {
    guard isRunning, id == lease.id, candidacy == .campaigning else { return }
    guard case .txn(let response) = result else {
      warn("cannot join the leader election", [["error", result.failureReason]])
      if result.rejection == .leaseNotFound { lease.handleExpiry() }
      candidacy = .none(retryAt: now + Backoff.ofCalls.delay(afterFailures: 3, random: &random))
      return stopIfDenied(result.rejection, to: .write, configuration.keys.state)
    }
    for check in response.responses.dropFirst().map(\.response) {
      if case .range(let range)? = check, let suspension = range.kvs.first {
        return stop(error: .suspended(reason: suspension.value.text, key: suspension.key))
      }
      guard case .txn(let binding)? = check else { continue }
      // With a mistyped input prefix, every key would appear to be deleted.
      if let bound = binding.firstValue, bound.value != configuration.keys.bindingValue,
        case .range(let statusKeys)? = binding.responses.last?.response
      {
        return stop(
          error: .boundToOtherPrefix(
            desired: bound.value, key: bound.key, statusKeys: statusKeys.count))
      }
      safeguards.bindingRevision = binding.firstValue?.createRevision ?? response.header?.revision
    }
    // The key exists already if an earlier campaign succeeded without a response.
    let createRevision =
      response.succeeded ? response.header?.revision : response.firstValue?.createRevision
    candidacy = .candidate(lease: id, createRevision: max(1, createRevision ?? 1))
    startCache(.candidates)
  }

  /// Leaves the election after this process's election key was deleted. It then campaigns again.
  mutating func withdrawCandidacy(because reason: String) {
    stepDown(because: reason)
    dropCache(.candidates)
    candidacy = .none(retryAt: nil)
  }

  /// Whether the lease is certain to be valid for at least the grace period.
  var isLeaseFresh: Bool { leaseDeadline.map { now < $0 } ?? false }

  mutating func updateLeadership() {
    guard isRunning, case .candidate(let id, let createRevision) = candidacy,
      let candidates = caches[.candidates], candidates.informer.isListed
    else { return }
    let ownKey = election.candidateKey(lease: id).dropFirst(election.prefix.count)
    guard candidates.entries[ownKey]?.createRevision == createRevision else {
      return withdrawCandidacy(because: "this replica's leader election key was deleted")
    }
    guard isLeaseFresh else { return stepDown(because: "the lease was not renewed in time") }
    guard leadership == .standby else { return }
    if let leader = candidates.entries.values.min(by: { $0.createRevision < $1.createRevision }),
      leader.createRevision < createRevision
    {
      guard leader.value != reportedLeader else { return }
      reportedLeader = leader.value
      return emit(.note(LogMessage(text: "standing by", fields: [["leader", leader.value.text]])))
    }
    emit(.note(LogMessage(text: "became leader")))
    leadership = .listing
    // Another leader may have replaced the report.
    report.stored?.value = Bytes()
    for source in WatchedPrefix.leaderOnly { startCache(source) }
  }

  mutating func stepDown(because reason: String) {
    guard leadership != .standby else { return }
    let note = LogMessage(
      isWarning: isRunning, text: "lost leadership", fields: [["reason", reason]])
    emit(.note(note))
    leadership = .standby
    for source in WatchedPrefix.leaderOnly { dropCache(source) }
    abandonJobs()
    queue.removeAll()
    (backlog, retries, batch) = (LowPriorityKeyQueue(), LowPriorityKeyQueue(), BatchModeState())
    (ownWrites, convergedKeys, failingKeys) = ([:], [:], [:])
    (skippedKeys, foreignKeys, safeguards.pendingDeletions) = ([], [], [])
  }
}

extension TxnResponse {
  /// The first key that the first operation read.
  var firstValue: KeyValue? {
    if case .range(let range)? = responses.first?.response { range.kvs.first } else { nil }
  }
}
