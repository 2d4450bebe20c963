import Base
import EtcdAPI
import Protobuf
import StoreServerCore

extension SimulationWorld {
  // MARK: - Hashes of states

  /// Requests the state hash of every member, as etcd's corruption check does.
  func requestStateHashes() {
    for host in hosts where host.member != nil {
      let connection = openConnection(.prober, to: host.number)
      sendRequest(.hashKV, HashKVRequest(revision: 0).encoded, on: connection)
    }
    if misbehavior == .historyCut, random.oneIn(4) {
      sendCompaction(to: max(1, knownRevision - 1))
    }
    if !isFaultFree { queue.schedule(.sample, after: .milliseconds(300 + random.randomBelow(700))) }
  }

  /// Requests a compaction from a random member, without waiting for the result.
  func compact(at revision: Int64) {
    retention.recordCompactionRequest(revision)
    sendCompaction(to: revision)
  }

  private func sendCompaction(to revision: Int64) {
    sendRequest(.compact, CompactionRequest(revision: revision).encoded, from: .unowned)
  }

  func handleStateHashReply(_ connection: Int, _ reply: Reply) {
    guard case .message(_, let bytes, _) = reply else { return }
    do {
      let response = try HashKVResponse(decoding: bytes)
      states.add(
        StateHashChecker.HashSample(
          member: hosts[connections[connection].host].id, compactRevision: response.compactRevision,
          revision: response.hashRevision, hash: response.hash))
      violations += states.violations
    } catch {
      violations.append("a hash that cannot be read: \(error)")
    }
  }

  // MARK: - Final checks

  /// Checks after the faults that every member serves, no acknowledged write is lost, and the
  /// history is linearizable.
  func runFinalChecks() {
    guard violations.isEmpty else { return }
    if let host = hosts.first(where: { $0.member == nil }) {
      return violations.append("\(host.name) is down after the faults ended")
    }
    for user in users.indices { abandonCall(user) }
    for number in hosts.indices {
      call(.put(PutRequest(key: "k-last", value: Bytes("last\(number)"))), at: number)
    }
    // Lease expiry is suspended for up to 10 s after an outage. Wait, so that the leases expire
    // before the final read.
    runUntil(queue.now + .seconds(10))
    var end: RangeResponse?
    for number in hosts.indices {
      if case .range(let response) = call(.range(.allKeys), at: number) { end = response }
    }
    guard violations.isEmpty, let end else { return }
    requestStateHashes()
    runUntil(queue.now + .seconds(3))
    checkRetention()
    checkClientHistory(end)
  }

  /// Checks that members have compacted on time, if there were no faults for long enough.
  func checkRetention() {
    guard let faultFreeSince, queue.now - faultFreeSince >= retention.retentionMax + .seconds(4)
    else { return }
    for host in hosts {
      guard let compacted = host.member?.compactRevision else { continue }
      retention.checkRetained(since: compacted, at: queue.now, creationTimes: revisionTimes)
    }
    violations += retention.violations
  }

  /// Calls the member on a host. Returns nil and records a violation if the first attempt fails.
  @discardableResult func call(_ request: SimulatedRequest, at host: Int) -> SimulatedResponse? {
    guard violations.isEmpty else { return nil }
    users[0].client?.stop()
    users[0].client = makeClient(of: 0, using: [host], within: .seconds(15))
    startCall(request, by: 0)
    let operation = history.operations.count - 1
    runUntil(queue.now + .seconds(16)) { [unowned self] in users[0].pending == nil }
    if case .answered(let response, _) = history.operations[operation].outcome,
      users[0].client?.callCount == 1
    {
      return response
    }
    guard violations.isEmpty else { return nil }
    violations.append(
      "m\(host + 1) does not answer after the faults ended: \(history.operations[operation])")
    return nil
  }

  private func checkClientHistory(_ end: RangeResponse) {
    violations += AcknowledgedWriteChecker.findViolations(history.operations, end: end)
    let order = LinearizabilityChecker.check(history)
    violations += order.violations
    guard violations.isEmpty else { return }
    violations += WatchChecker.findViolations(
      history.watches, events: order.events, last: end.header?.revision ?? 0)
    checkLeases(order)
    if violations.isEmpty {
      disaster?.runRecovery(after: order.events, last: end.header?.revision ?? 0)
      if let diskScenario { run(diskScenario) }
    }
  }

  private func checkLeases(_ order: LinearizabilityChecker.Result) {
    var leases = LeaseChecker()
    for operation in history.operations {
      switch (operation.request, operation.outcome) {
      case (.leaseGrant(let request), .answered):
        leases.recordGrant(request.id, seconds: request.ttl, startedAt: operation.startedAt)
      case (.leaseRevoke(let request), _):
        leases.recordRevocation(request.id, startedAt: operation.startedAt)
      default: break
      }
    }
    for renewal in renewals { leases.recordRenewal(renewal.lease, startedAt: renewal.began) }
    for operation in history.operations {
      switch (operation.request, operation.outcome) {
      case (.leaseTimeToLive(let request), .answered(.leaseTimeToLive(let timeToLive), let at)):
        if timeToLive.ttl < 0 { leases.recordExpiry(request.id, at: at) }
      case (.put(let request), .refused(.leaseNotFound, let at)):
        leases.recordExpiry(request.lease, at: at)
      default: break
      }
    }
    for delivery in history.deliveries {
      for event in delivery.events {
        guard let revision = event.kv?.modRevision, let lease = order.leaseEnds[revision] else {
          continue
        }
        leases.recordExpiry(lease, at: delivery.at)
      }
    }
    counters.leaseEnds = order.leaseEnds.count
    violations += leases.violations
  }
}
