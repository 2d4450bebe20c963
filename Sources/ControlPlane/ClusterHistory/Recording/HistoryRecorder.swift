public import APIServerCore
public import Base
public import EtcdAPI
import Informers
import Objects

/// Records the changes under `/registry/` in a `HistoryLog`, and responds to requests about them.
///
///     closed --> opening --> following --compacted--> listing --> following
///        ^                     |   ^
///        +-- any failure       v   |
///                             copying: fills a gap from another API server
///
/// Every API server has one, with its own files. The store holds only what they share: the
/// encryption key and the purges, under `/history/`. Disk access blocks.
public struct HistoryRecorder {
  public enum Event: Sendable {
    case store(StoreEvent)
    case request(RequestID, HistoryRequest)
    /// The response to `fetch`; nil if it failed.
    case fetched(Bytes?)
    /// The caller has dropped watch events, because too many were waiting.
    case overflowed
  }

  public enum Effect: Sendable {
    case store(StoreEffect)
    case respond(RequestID, APIResponse)
    case fetch(peer: Int, target: String)
    case log(LogMessage)
  }

  enum Phase {
    /// The log is opened at this time, if the key is known.
    case closed(until: Instant)
    case opening(StoreCallID)
    case listing(StoreCallID, revision: Int64)
    case following(StoreWatchID)
    case copying
  }

  /// The first ID for the recorder's store calls and watches. It is high so that the recorder can
  /// share a store client without ID collisions.
  public static let firstNumber: UInt64 = 1 << 63
  /// The interval between watch progress requests. Keys outside `/registry/` also advance the
  /// store's revision, so without progress a restart after an idle period would find its revision
  /// compacted and report a gap.
  private static let progressInterval = Duration.seconds(30)
  private static let retryDelays = Backoff(first: .milliseconds(200), longest: .seconds(10))

  let settings: HistorySettings
  var shared: SharedHistoryKeys
  var log: HistoryLog?
  var phase: Phase
  var backfill = HistoryBackfill()
  var waiting: [PendingHistoryRequest] = []
  var now: ClockReading
  var random: PRNG
  var effects: [Effect] = []
  /// The reason why recording has stopped, after a failure.
  public internal(set) var failure: String?
  private let disk: any Disk
  private let makeKey: (Bytes) -> (any EncryptionKey)?
  private var number = firstNumber
  private var listedKeys: Set<Bytes> = []
  private var failureCount = 0
  private var progressDue: Instant
  private var progressRequested = WallTime(milliseconds: 0)
  private var expiryDue: Instant
  private var bytesAfterExpiry = 0

  /// `secret` becomes the encryption key if the store has none yet.
  public init(
    _ settings: HistorySettings, disk: any Disk, secret: Bytes, entropy: UInt64,
    at start: ClockReading, makeKey: @escaping (Bytes) -> (any EncryptionKey)?
  ) {
    (self.settings, self.disk, self.makeKey, now) = (settings, disk, makeKey, start)
    (shared, random) = (SharedHistoryKeys(secret: secret), PRNG(seed: entropy))
    (progressDue, expiryDue) = (start.instant, start.instant)
    phase = .closed(until: start.instant)
    performInformerAction(shared.informer.startListing())
  }

  public var bytesUsed: Int { log?.manifest.bytesUsed ?? 0 }

  /// The longest time until the next call of `step`.
  public var stepInterval: Duration {
    guard waiting.isEmpty else { return .milliseconds(50) }
    if case .following = phase { return .seconds(5) }
    return .milliseconds(200)
  }

  /// Handles the events, and commits what they changed.
  public mutating func step(_ events: [Event], at moment: ClockReading) -> [Effect] {
    now = moment
    for event in events {
      do { try handle(event) } catch { handleFailure("\(error)") }
    }
    if let next = shared.informer.dueAction(now: now.instant) { performInformerAction(next) }
    do { try runDueWork() } catch { handleFailure("\(error)") }
    respondToRequests()
    return exchange(&effects, with: [])
  }

  private mutating func handle(_ event: Event) throws(HistoryError) {
    switch (event, phase) {
    case (.store(.delivered(let id, let delivery)), .following(let watch)) where id == watch:
      try record(delivery)
    case (.store(.completed(let id, let result)), .opening(let call)) where id == call:
      try openLog(result)
    case (.store(.completed(let id, let result)), .listing(let call, let revision)) where id == call:
      try continueList(at: revision, result)
    case (.store(let event), _):
      handleSharedKeys(event)
      if case .completed(let id, let result) = event { handlePurgeResult(id, result) }
    case (.request(let id, let request), _): receive(id, request)
    case (.fetched(let page), _): try handleFetchedPage(page)
    case (.overflowed, .following): startWatch()
    case (.overflowed, _): break
    }
  }

  private mutating func runDueWork() throws(HistoryError) {
    if case .closed(let until) = phase, until <= now.instant, shared.isSecretStored {
      phase = .opening(
        callStore(.range(RangeRequest(key: SharedHistoryKeys.secretKey, countOnly: true))))
    }
    guard case .following(let watch) = phase else { return }
    let reached = log?.manifest.revision ?? 0
    if shared.unappliedRevision > 0 {
      try log?.purge(shared.purges.values)
      if shared.unappliedRevision <= reached { shared.unappliedRevision = 0 }
    }
    try expireOldRecords()
    try log?.commit()
    let isBehind = waiting.contains { $0.revision > reached } || shared.unappliedRevision > 0
    if isBehind || progressDue <= now.instant {
      (progressDue, progressRequested) = (now.instant + Self.progressInterval, now.wall)
      effects.append(.store(.requestProgress(watch)))
    }
    startBackfill()
  }

  private mutating func expireOldRecords() throws(HistoryError) {
    // The current versions never expire and can alone exceed the limit, so also require some growth
    // since the last expiry.
    let isFull = bytesUsed > max(settings.bytesMax, bytesAfterExpiry / 8 * 9)
    guard isFull || expiryDue <= now.instant else { return }
    let oldest = WallTime(milliseconds: now.wall.milliseconds - settings.retention.milliseconds)
    let bytesMax = isFull ? settings.bytesMax / 8 * 7 : .max
    try log?.expireChanges(through: oldest, bytesMax: bytesMax)
    bytesAfterExpiry = bytesUsed
    expiryDue = now.instant + min(settings.retention / 10, .seconds(3600))
  }

  // MARK: - Watching the store

  private mutating func openLog(_ result: StoreResult) throws(HistoryError) {
    guard case .range(let response) = result, let revision = response.header?.revision else {
      return handleFailure(result.failureReason)
    }
    guard let key = makeKey(shared.secret) else {
      return handleFailure(
        "the store key \(SharedHistoryKeys.secretKey) does not contain an encryption key")
    }
    log = try HistoryLog(
      on: disk, key: key, storeRevision: revision, segmentBytes: settings.segmentBytes
    ) {
      logWarning(
        "starting a new history: the old one is unreadable or of another store", "moved", $0.text)
    }
    try log?.compact()
    shared.reapplyPurges()
    guard log?.isCorrupted == true else { return startWatch() }
    logWarning("a file of the history is corrupted", "revision", "\(revision)")
    requestListPage(at: revision, from: HistoryContentFilter.registry)
  }

  mutating func startWatch() {
    stopWatch()
    let watch = StoreWatchID(nextSequenceNumber())
    var request = WatchCreateRequest(
      prefix: HistoryContentFilter.registry, startRevision: (log?.manifest.revision ?? 0) + 1)
    request.withOrigin = true
    effects.append(.store(.watch(watch, request)))
    (phase, progressDue) = (.following(watch), now.instant)
  }

  mutating func stopWatch() {
    if case .following(let watch) = phase { effects.append(.store(.cancelWatch(watch))) }
  }

  private mutating func record(_ delivery: StoreWatchDelivery) throws(HistoryError) {
    switch delivery {
    case .events(let revision, let events):
      for event in events { try log?.record(event, now: now.wall) }
      if revision > log?.manifest.revision ?? 0 { log?.manifest.revision = revision }
      // Advance the time while idle, so that a later gap does not include the idle period. This is
      // done only every five minutes, because each update costs a commit.
      if events.isEmpty, let time = log?.manifest.time,
        time.adding(seconds: 300) < progressRequested
      {
        log?.manifest.time = progressRequested
      }
      if failure != nil { try log?.commit() }
      (failure, failureCount) = (nil, 0)
    case .compacted(let oldest): requestListPage(at: oldest, from: HistoryContentFilter.registry)
    case .ended(let status): handleFailure(StoreResult.rejected(status).failureReason)
    }
  }

  private mutating func requestListPage(at revision: Int64, from key: Bytes) {
    var request = RangeRequest(prefix: HistoryContentFilter.registry)
    (request.key, request.revision, request.limit) = (key, revision, Informer.pageKeysMax)
    phase = .listing(callStore(.range(request)), revision: revision)
  }

  private mutating func continueList(
    at requested: Int64, _ result: StoreResult
  ) throws(HistoryError) {
    guard case .range(let page) = result else { return handleFailure(result.failureReason) }
    let revision = requested > 0 ? requested : page.header?.revision ?? 0
    try log?.recordListPage(page.kvs, at: revision, now: now.wall)
    listedKeys.formUnion(page.kvs.map { Bytes($0.key.array) })
    if page.more, let last = page.kvs.last {
      return requestListPage(at: revision, from: Bytes(last.key.array + [0]))
    }
    let keys = exchange(&listedKeys, with: [])
    try log?.finishList(of: keys, at: revision, now: now.wall)
    if let gap = log?.manifest.gaps.last, gap.after > 0 {
      logWarning("the history has a gap", "reason", gap.message)
    }
    backfill.restart()
    startWatch()
  }

  // MARK: - Effects

  /// Drops uncommitted records. The store sends them again after the log is reopened.
  mutating func handleFailure(_ reason: String) {
    if reason != failure { logWarning("cannot record the history; retrying", "reason", reason) }
    (failure, failureCount) = (reason, failureCount + 1)
    closeLog(for: Self.retryDelays.delay(afterFailures: failureCount, random: &random))
  }

  mutating func closeLog(for delay: Duration = .zero) {
    stopWatch()
    (log, listedKeys, phase) = (nil, [], .closed(until: now.instant + delay))
  }

  mutating func callStore(_ call: StoreCall) -> StoreCallID {
    let id = StoreCallID(nextSequenceNumber())
    effects.append(.store(.call(id, call)))
    return id
  }

  mutating func nextSequenceNumber() -> UInt64 {
    number += 1
    return number
  }

  private mutating func logWarning(_ text: String, _ name: String, _ value: String) {
    effects.append(.log(LogMessage(isWarning: true, text: text, fields: [[name, value]])))
  }
}

extension StoreResult {
  var failureReason: String {
    guard case .rejected(let status) = self else { return "the store did not respond" }
    return "the store refused a request for /history/ or /registry/: \(status.text)"
  }
}
