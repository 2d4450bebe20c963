import Base
import EtcdAPI
import Informers

/// The transactions that write a job's status key and output key.
extension PrefixReconciler {
  /// The maximum combined size of an output and a desired value in one transaction.
  private static let recordedBytesMax = outputBytesMax + (256 << 10)
  private static let errorBytesMax = 1024

  static func shortened(_ error: String) -> String { Bytes(error).prefix(errorBytesMax).text }

  // MARK: - Storing results

  /// Stores an output with the revision that it belongs to, even if the input key has changed
  /// since. Otherwise a key that changes faster than its program runs would never get a result.
  mutating func storeOutput(_ output: Bytes, of key: Bytes, _ job: KeyJob, runAgainAt due: Instant?)
  {
    var record = ReconcileRecord(Bytes())
    (record.revision, record.batchKeys) = (job.desiredRevision, job.batchKeys)
    jobs[key]?.recordedResult = nil
    // Store the desired value in the status key only if it fits. If `recordedResult` is already
    // set, the previous attempt to store it was rejected as too large.
    if let value = job.desired?.value, value.count + output.count <= Self.recordedBytesMax,
      job.recordedResult == nil
    {
      record.value = value
      jobs[key]?.recordedResult = (output, due)
    }
    convergedKeys[key] = .some(due)
    let outcome = WorkQueue<Bytes>.Outcome.done(requeueAfter: due.map { $0 - now })
    let actual = cachedEntry(key, in: .actual)
    var operations = [putRequest(record.encoded, at: key, in: .markers)]
    if actual?.value != output {
      ownWrites[key] = output
      operations.append(putRequest(output, at: key, in: .actual))
    } else if record == job.record, actual?.modRevision ?? 0 <= job.statusKeyRevision {
      return finishJob(key, outcome)
    }
    jobs[key]?.phase = .writing(outcome)
    sendTransaction(
      key, job, if: [unchangedComparison(key, in: .actual, since: actual?.modRevision ?? 0)],
      operations)
  }

  mutating func store(error: String, of key: Bytes, _ job: KeyJob) {
    reportFailure(key, job, error)
    var record = job.record
    record.error = Self.shortened(error)
    record.errorRevision = job.desiredRevision
    guard record != job.record else { return finishJob(key, .failed) }
    jobs[key]?.phase = .writing(.failed)
    sendTransaction(key, job, if: [], [putRequest(record.encoded, at: key, in: .markers)])
  }

  /// Deletes the output and status keys. If the input key was recreated, it is already queued.
  mutating func deleteActualAndStatusKeys(_ key: Bytes, _ job: KeyJob) {
    jobs[key]?.phase = .writing(.done(requeueAfter: nil))
    uncertainStatusKeys.insert(key)
    sendTransaction(
      key, job, if: [],
      [WatchedPrefix.markers, .actual].map {
        .deleteRange(DeleteRangeRequest(key: fullKey(key, in: $0)))
      })
  }

  // MARK: - Transactions

  /// Sends a transaction whose first operation, if any, changes the status key. Comparing its
  /// revision prevents a delayed transaction from undoing a later one.
  mutating func sendTransaction(
    _ key: Bytes, _ job: KeyJob, if compares: [Compare], _ operations: [RequestOp.Request]
  ) {
    guard case .candidate(let id, let created) = candidacy else {
      preconditionFailure("only the leader writes")
    }
    let request = TxnRequest(
      compare: election.leadershipCompares(lease: id, created: created) + compares
        + [unchangedComparison(key, in: .markers, since: job.statusKeyRevision)],
      success: operations.map { RequestOp(request: $0) }, failure: [election.readCandidates])
    send(.txn(request), for: .write(key: key))
  }

  mutating func handleWriteResult(_ key: Bytes, _ result: StoreResult) {
    guard let job = jobs[key], case .candidate(let id, let created) = candidacy else {
      preconditionFailure("stepping down drops all writes")
    }
    if case .txn(let response) = result, response.succeeded {
      return handleCommittedWrite(key, job, response)
    }
    (ownWrites[key], convergedKeys[key]) = (nil, nil)
    // The store's `--max-request-bytes` may be lower than the default.
    if let (output, due) = job.recordedResult, result.rejection?.isRequestTooLarge == true {
      return storeOutput(output, of: key, job, runAgainAt: due)
    }
    guard case .txn(let response) = result else {
      reportFailure(key, job, "cannot write to the store: \(result.failureReason)")
      finishJob(key, .failed)
      return stopIfDenied(
        result.rejection, to: .write, prefix(of: job.phase == .marking ? .markers : .actual))
    }
    guard election.wasLeader(in: response, lease: id, created: created) else {
      counters.fencedWrites += 1
      return withdrawCandidacy(
        because: "the store rejected a write because this replica is no longer the leader")
    }
    counters.conflicts += 1
    finishJob(key, .failed)
  }

  private mutating func handleCommittedWrite(_ key: Bytes, _ job: KeyJob, _ response: TxnResponse) {
    let revision = response.header?.revision ?? 0
    if job.phase == .marking, job.desired == nil { return startRun(key, revision: revision) }
    uncertainStatusKeys.remove(key)
    jobs[key]?.statusKeyRevision = revision
    jobs[key]?.requiredRevisions.append(
      .init(informer: WatchedPrefix.markers.rawValue, revision: revision))
    guard case .writing(let outcome) = job.phase else {
      return startRun(key, revision: job.desiredRevision)
    }
    let changedActual =
      switch response.responses.dropFirst().first?.response {
      // Deleting a missing key causes no watch event, so the job must not wait for one.
      case .deleteRange(let deletion)?: deletion.deleted > 0
      case .put?: true
      case .range?, .txn?, nil: false
      }
    if changedActual {
      jobs[key]?.requiredRevisions.append(
        .init(informer: WatchedPrefix.actual.rawValue, revision: revision))
      counters.writes += 1
    }
    finishJob(key, outcome)
  }

  private func fullKey(_ key: Bytes, in source: WatchedPrefix) -> Bytes {
    Bytes(joining: [prefix(of: source), key])
  }

  func putRequest(_ value: Bytes, at key: Bytes, in source: WatchedPrefix) -> RequestOp.Request {
    .put(PutRequest(key: fullKey(key, in: source), value: value))
  }

  /// A compare of the key's modification revision, which is 0 for a missing key.
  func unchangedComparison(_ key: Bytes, in source: WatchedPrefix, since revision: Int64) -> Compare
  {
    Compare(target: .mod, key: fullKey(key, in: source), targetUnion: .modRevision(revision))
  }
}
