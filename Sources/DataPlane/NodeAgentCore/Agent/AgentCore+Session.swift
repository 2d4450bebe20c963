import Base
import EtcdAPI
import Informers
import JSON

/// The node's side of the store: its heartbeat, what it is to do, what it reports.
extension AgentCore {
  // MARK: - Heartbeat

  /// Puts the heartbeat under a lease of ours. Its mod revision is the fence of every write: an
  /// agent whose heartbeat lapsed writes nothing more. An earlier life's lease is taken over while
  /// it lives; the heartbeat is then written anew, so that what that life sent last cannot come
  /// late.
  mutating func openSession(_ turn: inout Turn) {
    if let lease = session.lease {
      let id = call(.leaseKeepAlive(id: lease), &turn)
      session.heartbeat = .asking(id, lease: lease)
    } else {
      grant(&turn)
    }
  }

  private mutating func grant(_ turn: inout Turn) {
    session.lease = nil
    let id = call(.leaseGrant(ttlSeconds: configuration.leaseSeconds), &turn)
    session.heartbeat = .granting(id)
  }

  private mutating func plant(_ lease: Int64, _ turn: inout Turn) {
    let key = keys.heartbeat
    let request = TxnRequest(
      compare: [Compare(target: .create, key: key, targetUnion: .createRevision(0))],
      success: [RequestOp(request: .put(PutRequest(key: key, lease: lease)))],
      failure: [RequestOp(request: .range(RangeRequest(key: key)))])
    session.heartbeat = .planting(call(.txn(request), &turn), lease: lease)
  }

  private mutating func replace(_ found: KeyValue, under lease: Int64, _ turn: inout Turn) {
    let request = TxnRequest(
      compare: [
        Compare(target: .mod, key: found.key, targetUnion: .modRevision(found.modRevision))
      ],
      success: [RequestOp(request: .put(PutRequest(key: found.key, lease: lease)))])
    session.heartbeat = .replacing(
      call(.txn(request), &turn), lease: lease)
  }

  mutating func answered(_ id: StoreCallID, _ answer: StoreResult, _ turn: inout Turn) {
    switch session.heartbeat {
    case .asking(id, let lease): asked(lease, answer, &turn)
    case .granting(id): granted(answer, &turn)
    case .planting(id, let lease): planted(lease, answer, &turn)
    case .replacing(id, let lease):
      if case .txn(let response) = answer, response.succeeded {
        hold(lease, fence: response.header?.revision ?? 0, &turn)
      } else {
        comeBack("failed to replace the node's heartbeat key in the store", answer, &turn)
      }
    case .held(let hold) where hold.renewal == .asked(id): renewed(hold, answer, &turn)
    case .apart, .asking, .granting, .planting, .replacing, .held:
      if session.listing == id {
        goOn(session.informer?.take(answer, now: turn.now, random: &random), &turn)
      } else if let write = session.writes.removeValue(forKey: id) {
        answered(write, answer, &turn)
      } else {
        sourceAnswered(id, answer, &turn)
        servicesAnswered(id, answer, &turn)
      }
    }
  }

  private mutating func asked(_ lease: Int64, _ answer: StoreResult, _ turn: inout Turn) {
    switch answer {
    case .leaseKeepAlive(let ttl) where ttl > 0: plant(lease, &turn)
    case .leaseKeepAlive, .refused(.leaseNotFound): grant(&turn)
    case .refused, .unknown, .range, .txn, .leaseGrant, .leaseRevoke:
      comeBack("failed to establish a session with the store", answer, &turn)
    }
  }

  private mutating func granted(_ answer: StoreResult, _ turn: inout Turn) {
    guard case .leaseGrant(let response) = answer else {
      return comeBack("failed to establish a session with the store", answer, &turn)
    }
    session.lease = response.id
    turn.effects.append(.saveLease(response.id))
    plant(response.id, &turn)
  }

  private mutating func planted(_ lease: Int64, _ answer: StoreResult, _ turn: inout Turn) {
    guard case .txn(let response) = answer else {
      return comeBack("failed to establish a session with the store", answer, &turn)
    }
    if response.succeeded {
      return hold(lease, fence: response.header?.revision ?? 0, &turn)
    }
    guard case .range(let range)? = response.responses.first?.response,
      let found = range.kvs.first
    else { return plant(lease, &turn) }
    switch found.lease {
    case lease, 0: replace(found, under: lease, &turn)
    default:
      turn.note(
        "another node agent with this node name holds the heartbeat key in the store; "
          + "waiting for its lease to expire")
      // Often enough to keep our own lease and to be there soon.
      session.heartbeat = .apart(until: turn.now + .seconds(1))
    }
  }

  private mutating func comeBack(
    _ text: String, _ answer: StoreResult, _ turn: inout Turn
  ) {
    let delay = session.failed(&random)
    let fields = [["cause", Self.cause(answer)], ["again_in", "\(delay)"]]
    turn.note(text, fields)
    session.heartbeat = .apart(until: turn.now + delay)
  }

  static func cause(_ answer: StoreResult) -> String {
    switch answer {
    case .refused(let status): status.text
    case .unknown: "no response"
    case .range, .txn, .leaseGrant, .leaseKeepAlive, .leaseRevoke: "unexpected response"
    }
  }

  private mutating func hold(_ lease: Int64, fence: Int64, _ turn: inout Turn) {
    session.succeeded()
    session.heartbeat = .held(
      AgentSession.Hold(lease: lease, fence: fence, renewal: .due(turn.now + renewalInterval)))
    // What is desired and what is reported, both as of one revision; then only the former changes.
    session.informer = Informer(
      keys.prefix, watching: keys.desired, backoff: AgentSession.backoff)
    goOn(session.informer?.beginListing(), &turn)
  }

  private var renewalInterval: Duration {
    .milliseconds(configuration.leaseSeconds * 1000 / 3)
  }

  private mutating func renewed(
    _ hold: AgentSession.Hold, _ answer: StoreResult, _ turn: inout Turn
  ) {
    var hold = hold
    switch answer {
    case .leaseKeepAlive(let ttl) where ttl > 0:
      session.succeeded()
      hold.renewal = .due(turn.now + renewalInterval)
      session.heartbeat = .held(hold)
      mark(hasSession: session.canWrite, &turn)
    case .leaseKeepAlive, .refused(.leaseNotFound):
      loseFence(&turn)
      // The store is responding again, so the backoff from the outage no longer applies.
      session.succeeded()
      grant(&turn)
    case .refused, .unknown, .range, .txn, .leaseGrant, .leaseRevoke:
      let delay = session.failed(&random)
      turn.note(
        "failed to renew the node's heartbeat lease",
        [["cause", Self.cause(answer)], ["again_in", "\(delay)"]])
      hold.renewal = .due(turn.now + delay)
      session.heartbeat = .held(hold)
      mark(hasSession: false, &turn)
    }
  }

  /// The heartbeat is no longer ours: another agent, or an outage longer than the lease.
  mutating func loseFence(_ turn: inout Turn) {
    leaveSession("lost the node's heartbeat key in the store; starting a new session", &turn)
  }

  private mutating func leaveSession(_ text: String, _ turn: inout Turn) {
    turn.note(text)
    stopReading(&turn)
    session.writes = [:]
    reports.forgetWrites(now: turn.now)
    session.heartbeat = .apart(until: turn.now + session.failed(&random))
  }

  mutating func stopReading(_ turn: inout Turn) {
    if let watch = session.informer?.watch { turn.effects.append(.store(.cancelWatch(watch))) }
    session.informer = nil
    mark(hasSession: false, &turn)
  }

  mutating func mark(hasSession: Bool, _ turn: inout Turn) {
    guard session.isMarked != hasSession else { return }
    session.isMarked = hasSession
    turn.effects.append(.markSession(hasSession))
  }

  mutating func sessionTick(_ turn: inout Turn) {
    switch session.heartbeat {
    case .apart(let until):
      if let until, until <= turn.now { openSession(&turn) }
    case .held(var hold):
      if case .due(let time) = hold.renewal, time <= turn.now {
        hold.renewal = .asked(call(.leaseKeepAlive(id: hold.lease), &turn))
        session.heartbeat = .held(hold)
      }
    case .asking, .granting, .planting, .replacing: break
    }
    goOn(session.informer?.due(now: turn.now), &turn)
  }

  mutating func call(_ call: StoreCall, _ turn: inout Turn) -> StoreCallID {
    let id = session.nextCall()
    turn.effects.append(.store(.call(id, call)))
    return id
  }

  // MARK: - What is desired

  mutating func delivered(
    _ id: StoreWatchID, _ delivery: StoreDelivery, _ turn: inout Turn
  ) {
    guard session.informer?.watch == id else {
      sourceDelivered(id, delivery, &turn)
      return servicesDelivered(id, delivery, &turn)
    }
    goOn(session.informer?.take(delivery, now: turn.now, random: &random), &turn)
  }

  /// Performs the informer's requests, and applies its results.
  private mutating func goOn(_ next: Informer.Next?, _ turn: inout Turn) {
    switch next {
    case .list(let request): session.listing = call(.range(request), &turn)
    case .listed(let found): listed(found, &turn)
    case .changed(let changes):
      for change in changes {
        if let name = keys.volume(orderedAt: change.key) { orderVolume(name, change.value, &turn) }
        guard let uid = NodeKeys.uid(of: change.key, below: keys.desiredPods) else { continue }
        if let entry = change.value {
          desire(uid, revision: entry.modRevision, value: entry.value, &turn)
        } else {
          release(uid, &turn)
        }
      }
    case .requestProgress(let watch): turn.effects.append(.store(.requestProgress(watch)))
    case .pause(let status):
      turn.note(
        "failed to read the node's desired state from the store",
        [["cause", status?.text ?? "no response"]])
    case nil: break
    }
  }

  private mutating func listed(_ found: [KeyValue], _ turn: inout Turn) {
    firstContact = .made
    var missing = Set(pods.keys.filter { !StaticPod.isStatic($0) } + podsAwaitingServices)
    var reported: [KeyValue] = []
    for entry in found {
      if let uid = NodeKeys.uid(of: entry.key, below: keys.desiredPods) {
        missing.remove(uid)
        desire(uid, revision: entry.modRevision, value: entry.value, &turn)
      } else if entry.key == keys.actualNode || entry.key.hasPrefix(keys.actualPods)
        || entry.key.hasPrefix(keys.actualVolumes)
      {
        reported.append(entry)
      }
    }
    for uid in missing.sorted() { release(uid, &turn) }
    listedVolumes(found, &turn)
    inherit(reported, &turn)
    reports.found(reported, now: turn.now + configuration.reportDelay)
    let watch = session.nextWatch()
    if let request = session.informer?.follow(watch) {
      turn.effects.append(.store(.watch(watch, request)))
    }
    if !session.isMarked, let hold = session.hold {
      turn.note(
        "established a session with the store",
        [
          ["revision", "\(session.informer?.revision ?? 0)"],
          ["lease", Hex.digits(UInt64(bitPattern: hold.lease))],
        ], isWarning: false)
    }
    mark(hasSession: true, &turn)
  }

  /// Before anything is written: what this agent has yet to find out must not replace what stands.
  private mutating func inherit(_ reported: [KeyValue], _ turn: inout Turn) {
    for entry in reported {
      guard let uid = NodeKeys.uid(of: entry.key, below: keys.actualPods),
        pods[uid]?.health.isUnsure == true
      else { continue }
      do throws(JSONError) {
        let record = pods[uid]?.record
        try pods[uid]?.health.inherit(entry.value, record: record)
      } catch {
        turn.note("failed to parse a stored pod status", [["pod", uid], ["error", "\(error)"]])
      }
      plan(uid, &turn)
    }
  }

  // MARK: - Reports

  private static let refusedDelay = Duration.seconds(5)

  mutating func writeReports(_ turn: inout Turn) {
    guard session.canWrite, let hold = session.hold else { return }
    while reports.writesUnderWay < configuration.writesMax,
      let write = reports.next(now: turn.now)
    {
      let id = call(.txn(transaction(write, fence: hold.fence)), &turn)
      session.writes[id] = write
    }
  }

  /// Refused once the heartbeat is another one, or the key is not as it was last seen.
  private func transaction(_ write: ReportQueue.Write, fence: Int64) -> TxnRequest {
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

  private mutating func answered(
    _ write: ReportQueue.Write, _ answer: StoreResult, _ turn: inout Turn
  ) {
    switch answer {
    case .txn(let response) where response.succeeded:
      session.succeeded()
      reports.wrote(write, revision: response.header?.revision ?? 0, now: turn.now)
    case .txn(let response):
      guard let hold = session.hold, response.responses.count == 2,
        case .range(let heartbeat)? = response.responses[0].response,
        case .range(let found)? = response.responses[1].response,
        heartbeat.kvs.first?.modRevision == hold.fence
      else {
        reports.failed(write, again: turn.now)
        return loseFence(&turn)
      }
      reports.refused(write, found: found.kvs.first, now: turn.now)
    case .unknown:
      // The write may still arrive after later ones; the next fence makes the store reject it.
      reports.failed(write, again: turn.now)
      leaveSession(
        "the store did not confirm a status update; starting a new session with the store", &turn)
    case .refused, .range, .leaseGrant, .leaseKeepAlive, .leaseRevoke:
      turn.note("the store rejected a status update", [["cause", Self.cause(answer)]])
      reports.failed(write, again: turn.now + Self.refusedDelay)
    }
  }
}
