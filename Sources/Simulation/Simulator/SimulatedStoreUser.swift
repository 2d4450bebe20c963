import Base
import EtcdAPI
import Protobuf
import StoreClientCore

/// A simulated user of the real store client. It sends one call at a time, each with a unique
/// value, and may also keep a lease alive.
struct SimulatedStoreUser {
  var random: PRNG
  var client: SimulatedClient?
  var nextCall: UInt64 = 0
  /// The call in progress, and its index in the history.
  var pending: (id: StoreCallID, operation: Int)?
  /// The active keep-alive. `since` is the earliest time at which the outstanding renewal can have
  /// been sent, and `left` is the number of remaining renewals.
  var renewal: (id: StoreCallID, lease: Int64, since: Instant, left: Int)?

  mutating func nextCallID() -> StoreCallID {
    nextCall += 1
    return StoreCallID(nextCall)
  }
}

extension SimulationWorld {
  /// Runs one iteration of a user. Occasionally its process is replaced with a new one.
  func runUserIteration(_ number: Int) {
    guard users[number].pending == nil, !isFaultFree else { return }
    if users[number].client == nil || users[number].random.oneIn(20) {
      users[number].client?.stop()
      users[number].renewal = nil
      users[number].client = makeClient(
        of: number, using: Array(hosts.indices),
        within: .milliseconds(500 + random.randomBelow(9_000)))
    }
    if !knownLeases.isEmpty, users[number].renewal == nil, users[number].random.oneIn(8) {
      renewLease(users[number].random.pick(knownLeases), by: number)
    }
    startCall(nextRequest(&users[number].random), by: number)
  }

  func makeClient(of number: Int, using hosts: [Int], within limit: Duration) -> SimulatedClient {
    SimulatedClient(
      world: self,
      SimulatedClient.Options(
        hosts: hosts, first: random.randomBelow(hosts.count), requestTimeout: limit),
      random: random.fork()
    ) { [unowned self] report in
      handleReport(report, by: number)
    }
  }

  func startCall(_ request: SimulatedRequest, by number: Int) {
    if case .compact(let compaction) = request {
      retention.recordCompactionRequest(compaction.revision)
    }
    history.operations.append(
      ClientOperation(client: number, request: request, startedAt: queue.now))
    let id = users[number].nextCallID()
    users[number].pending = (id, history.operations.count - 1)
    users[number].client?.handle(.call(id, request.unary))
  }

  /// Abandons the pending call, leaving its outcome unknown.
  func abandonCall(_ number: Int) {
    guard let pending = users[number].pending else { return }
    // Every client request times out within 11 seconds.
    if queue.now - history.operations[pending.operation].startedAt > .seconds(11) {
      violations.append("a client never ends \(history.operations[pending.operation].request)")
    }
    counters.unknownOutcomes += 1
    users[number].pending = nil
    users[number].client?.handle(.cancelCall(pending.id))
  }

  private func scheduleNextCall(_ number: Int) {
    queue.schedule(
      .act(user: number), after: .milliseconds(1 + users[number].random.randomBelow(120)))
  }

  // MARK: - Responses

  private func handleReport(_ report: ClientCore.CallerNotification, by number: Int) {
    guard case .responded(let id, _, let result) = report else { return }
    if let pending = users[number].pending, pending.id == id {
      users[number].pending = nil
      recordResult(pending.operation, result)
      scheduleNextCall(number)
    } else if users[number].renewal?.id == id {
      handleRenewal(result, by: number)
    }
  }

  private func recordResult(_ operation: Int, _ result: Result<Bytes, StoreError>) {
    let request = history.operations[operation].request
    switch result {
    case .success(let bytes):
      do throws(ProtobufError) {
        let response = try request.decodeResponse(bytes)
        history.operations[operation].outcome = .answered(response, at: queue.now)
        counters.responses += 1
        trackLeases(response, to: request)
      } catch {
        violations.append("an answer that cannot be read: \(error)")
      }
    case .failure(.status(let status)):
      switch status.code {
      // InvalidArgument, NotFound, ResourceExhausted, FailedPrecondition and OutOfRange are
      // returned before anything is changed. No other rejection is expected here.
      case 3, 5, 8, 9, 11:
        history.operations[operation].outcome = .refused(status, at: queue.now)
      case 1, 4, 14: break
      default: violations.append("\(request) ends with \(status)")
      }
    // The call may have been applied, or may still be.
    case .failure(.timedOut), .failure(.outcomeUnknown): counters.unknownOutcomes += 1
    case .failure(let error): violations.append("\(request) ends with \(error)")
    }
  }

  private func trackLeases(_ response: SimulatedResponse, to request: SimulatedRequest) {
    if case .leaseGrant(let grant) = response { knownLeases.append(grant.id) }
    if case .leaseRevoke(let revoke) = request { knownLeases.removeAll { $0 == revoke.id } }
    if knownLeases.count > 6 { knownLeases.removeFirst() }
  }

  // MARK: - Leases

  private func renewLease(_ lease: Int64, by number: Int) {
    let id = users[number].nextCallID()
    users[number].renewal = (id, lease, queue.now, 1 + users[number].random.randomBelow(4))
    users[number].client?.handle(.keepAlive(id, lease: lease))
  }

  /// Records the response to a lease keep-alive. A failure ends the renewals.
  private func handleRenewal(_ result: Result<Bytes, StoreError>, by number: Int) {
    guard case .success(let responseBytes) = result, let renewal = users[number].renewal else {
      users[number].renewal = nil
      return
    }
    renewals.append((renewal.lease, renewal.since))
    do throws(ProtobufError) {
      // The client sends the next renewal after a third of the TTL at the earliest.
      let ttl = try LeaseKeepAliveResponse(decoding: responseBytes).ttl
      users[number].renewal?.since = queue.now + .milliseconds(ttl * 1_000 / 3)
    } catch {
      violations.append("a renewal's answer that cannot be read: \(error)")
    }
    users[number].renewal?.left -= 1
    // Stop renewing after the faults, so that the lease expires before the final read.
    guard renewal.left == 1 || isFaultFree else { return }
    users[number].renewal = nil
    users[number].client?.handle(.cancelCall(renewal.id))
  }
}
