import Base
import EtcdAPI
import Informers

/// The processing of one key.
///
///     queued --> marking --> running --> writing --> done
///
/// Each input key has a status key under the `markers` prefix, which is written before the user's
/// code first runs. It shows that the output key belongs to this reconciler, and lets a later
/// leader find a key whose run never reported a result. Before a deletion, a transaction confirms
/// that the key is still not desired. It writes nothing, so that it works in a full store.
extension PrefixReconciler {
  struct KeyJob {
    enum Phase: Equatable {
      case marking
      case running(since: ClockReading)
      case timedOut
      /// The run was cancelled because the desired key has changed.
      case superseded
      /// Leadership was lost. The job is kept only to prevent a second, concurrent run of the key.
      case abandoned
      /// The job ends with this outcome once the result is stored.
      case writing(WorkQueue<Bytes>.Outcome)
    }

    /// The desired value, or nil for a deletion.
    let desired: PrefixCache.Entry?
    let batchKeys: Int?
    let isRetry: Bool
    /// The value and revision of the status key. The revision is 0 if that key does not exist.
    let record: ReconcileRecord
    var statusKeyRevision: Int64
    var phase = Phase.marking
    /// The result that is being stored together with a copy of the desired value.
    var recordedResult: (output: Bytes, runAgainAt: Instant?)?
    /// The writes of this job that the caches must reflect before the key runs again.
    var requiredRevisions: [WorkQueue<Bytes>.RequiredRevision] = []

    var desiredRevision: Int64 { desired?.modRevision ?? 0 }
  }

  /// The time at which a run times out.
  func deadline(of job: KeyJob) -> Instant? {
    if case .running(let start) = job.phase { start.instant + configuration.timeout } else { nil }
  }

  // MARK: - Starting

  /// Starts jobs up to the concurrency limit, changed keys first. Retries get at most half of the
  /// slots, so that keys whose program hangs do not delay other keys. They get at least one slot,
  /// so that constant changes do not starve them.
  mutating func startJobs() {
    queue.fireDueTimers(now)
    while leadership == .active, jobs.count < configuration.concurrency {
      let retrying = jobs.values.count(where: \.isRetry)
      let slots = configuration.concurrency / 2
      let mayRetry = queue.depth == 0 ? retrying < max(1, slots) : retrying < min(1, slots)
      if mayRetry, let key = retries.popFirst() {
        startJob(key, isRetry: true)
      } else if let key = queue.dequeue() {
        backlog.remove(key)
        if failingKeys[key]?.revision == desiredEntry(key)?.modRevision ?? 0,
          !configuration.runsOnce
        {
          retries.append(key)
        } else {
          startJob(key, isRetry: false)
        }
      } else if let key = backlog.popFirst() {
        queue.add(key)
      } else {
        return
      }
    }
  }

  mutating func handleDesiredKeyChange(_ key: Bytes) {
    if retries.remove(key) {
      queue.finishProcessing(key, .failed, requirements: [], now: now, random: &random)
    }
    if configuration.cancelsSupersededRuns, let job = jobs[key], case .running = job.phase,
      job.desired?.value != desiredEntry(key)?.value
    {
      jobs[key]?.phase = .superseded
      emit(.cancel(key: key))
    }
    queue.add(key)
  }

  private mutating func startJob(_ key: Bytes, isRetry: Bool) {
    guard jobs[key] == nil else {
      return queue.finishProcessing(key, .failed, requirements: [], now: now, random: &random)
    }
    let (desired, marker) = (desiredEntry(key), cachedEntry(key, in: .markers))
    let job = KeyJob(
      desired: desired, batchKeys: batch.keyCount, isRetry: isRetry,
      record: ReconcileRecord(marker?.value ?? Bytes()),
      statusKeyRevision: marker?.modRevision ?? 0)
    jobs[key] = job
    scheduleReport()
    guard singlePass.remaining?.contains(key) != false else {
      return finishJob(key, .done(requeueAfter: nil))
    }
    let hasActual = cachedEntry(key, in: .actual) != nil
    if marker == nil, hasActual, !configuration.adoptsKeys { return skipForeignKey(key, job) }
    foreignKeys.remove(key)
    if desired == nil, marker == nil, !hasActual { return finishJob(key, .done(requeueAfter: nil)) }
    guard let desired, marker != nil, !uncertainStatusKeys.contains(key) else {
      return writeStatusKey(key, job, marker)
    }
    guard let due = convergedKeys[key], due.map({ now < $0 }) ?? true,
      job.record.value == desired.value, let output = cachedEntry(key, in: .actual)?.value
    else { return startRun(key, revision: desired.modRevision) }
    // The same value was written again, so only its revision is new.
    storeOutput(output, of: key, job, runAgainAt: due)
  }

  private mutating func skipForeignKey(_ key: Bytes, _ job: KeyJob) {
    if foreignKeys.insert(key).inserted || job.desired != nil {
      warn(
        "skipping an actual key that this reconciler did not write: delete the key, or pass --adopt",
        [["key", key.text]])
    }
    if job.desired != nil, configuration.runsOnce { singlePass.failed.insert(key) }
    finishJob(key, .done(requeueAfter: nil))
  }

  private mutating func writeStatusKey(_ key: Bytes, _ job: KeyJob, _ marker: PrefixCache.Entry?) {
    var compares: [Compare] = []
    if job.desired == nil, !configuration.keys.isBatch {
      compares.append(unchangedComparison(key, in: .desired, since: 0))
    }
    if marker == nil, !configuration.adoptsKeys {
      compares.append(unchangedComparison(key, in: .actual, since: 0))
    }
    let put = putRequest(marker?.value ?? Bytes(), at: key, in: .markers)
    sendTransaction(key, job, if: compares, job.desired == nil ? [] : [put])
  }

  mutating func startRun(_ key: Bytes, revision: Int64) {
    guard let job = jobs[key], case .candidate(_, let created) = candidacy else {
      preconditionFailure("only the leader starts runs")
    }
    // In batch mode, do not run the program for a deletion, because it would mistake the empty
    // input for an empty prefix.
    if configuration.keys.isBatch, job.desired == nil { return deleteActualAndStatusKeys(key, job) }
    convergedKeys[key] = nil
    jobs[key]?.phase = .running(since: clock)
    emit(
      .start(
        Run(
          key: key, value: job.desired?.value,
          revision: revision, fencingToken: created,
          previousValue: job.record.value, previousOutput: cachedEntry(key, in: .actual)?.value)))
  }

  // MARK: - Ending runs

  mutating func cancelTimedOutRuns() {
    for key in jobs.filter({ deadline(of: $0.value).map { $0 <= now } ?? false }).keys.sorted() {
      jobs[key]?.phase = .timedOut
      emit(.cancel(key: key))
    }
  }

  mutating func abandonJobs() {
    for (key, job) in jobs.sorted(by: { $0.key < $1.key }) {
      switch job.phase {
      case .marking, .writing: jobs[key] = nil
      case .running:
        emit(.cancel(key: key))
        jobs[key]?.phase = .abandoned
      case .timedOut, .superseded, .abandoned: jobs[key]?.phase = .abandoned
      }
    }
    requests = requests.filter { if case .write = $0.value.purpose { false } else { true } }
  }

  mutating func handleRunResult(_ key: Bytes, _ result: RunResult) {
    guard let job = jobs[key] else { preconditionFailure("a finished run has a job") }
    switch (job.phase, result) {
    case (.marking, _), (.writing, _): preconditionFailure("a run finishes once")
    case (.abandoned, _): jobs[key] = nil
    case (.superseded, _): finishJob(key, .done(requeueAfter: nil))
    case (.timedOut, _):
      counters.timedOutRuns += 1
      store(error: "timed out after \(configuration.timeout.goText)", of: key, job)
    case (.running, .failed(let reason)):
      counters.failedRuns += 1
      store(error: reason, of: key, job)
    case (.running, .succeeded(let output, let requeueAfter)):
      guard job.desired == nil || output.count <= Self.outputBytesMax else {
        counters.failedRuns += 1
        return store(error: "the output exceeds \(Self.outputBytesMax) bytes", of: key, job)
      }
      counters.successfulRuns += 1
      guard job.desired != nil else { return deleteActualAndStatusKeys(key, job) }
      let requeue = requeueAfter.map { min(max($0, .milliseconds(100)), .seconds(365 * 86_400)) }
      let delay = [requeue, configuration.resync].compactMap(\.self).min()
      storeOutput(output, of: key, job, runAgainAt: delay.map { now + $0 })
    }
  }

  // MARK: - Completion

  mutating func reportFailure(_ key: Bytes, _ job: KeyJob, _ reason: String) {
    // The first failure and the last recovery change the reconciler's health.
    if failingKeys.isEmpty { scheduleReport(after: .zero) }
    let attempts = failingKeys[key].map { $0.revision == job.desiredRevision ? $0.attempts : 0 }
    failingKeys[key] = (job.desiredRevision, Self.shortened(reason), (attempts ?? 0) + 1)
    if singlePass.remaining?.remove(key) != nil { singlePass.failed.insert(key) }
    warn(
      configuration.runsOnce ? "reconcile failed" : "reconcile failed; will retry",
      [["key", key.text], ["event", job.desired == nil ? "delete" : "put"], ["error", reason]])
  }

  mutating func finishJob(_ key: Bytes, _ outcome: WorkQueue<Bytes>.Outcome) {
    scheduleReport()
    if outcome != .failed {
      if failingKeys.removeValue(forKey: key) != nil, failingKeys.isEmpty {
        scheduleReport(after: .zero)
      }
      singlePass.remaining?.remove(key)
    }
    let requiredRevisions = (jobs.removeValue(forKey: key)?.requiredRevisions ?? []).filter {
      caches[WatchedPrefix.leaderOnly[$0.informer]]?.informer.revision ?? 0 < $0.revision
    }
    queue.finishProcessing(key, outcome, requirements: requiredRevisions, now: now, random: &random)
  }
}
