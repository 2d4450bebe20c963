public import Base
public import EtcdAPI

/// Lists the store's keys with a prefix at one revision, then watches them from the next revision.
///
///     startListing --> listing --last page--> startWatch --> watching --compacted--> listing
///                         ^                                     |
///                         +----------- backingOff <--rejected---+
///
/// Pass each store response to `handle`, and call `dueAction` when time has passed. Both return the
/// next action. The reported state is current up to `revision`.
///
/// To replay history, `startReplay` starts a watch without a list.
public struct Informer: Sendable {
  public enum Action: Equatable, Sendable {
    /// Send this request and pass its result to `handle`. A request without a revision starts a new
    /// list, which invalidates earlier pages.
    case list(RangeRequest)
    /// The list is complete; these are the retained keys, in order. Start the watch with
    /// `startWatch`.
    case listed([KeyValue])
    /// The changes since the last action. Empty if only `revision` advanced.
    case changed([Change])
    /// Request a progress notification for this watch.
    case requestProgress(StoreWatchID)
    /// The request failed with this status, or nil if there was no response. `dueAction` starts a
    /// new list after a backoff.
    case pause(EtcdStatus?)
  }

  /// A change of one key. The value is nil if the key was deleted.
  public struct Change: Hashable, Sendable {
    public let key: Bytes
    public let value: KeyValue?
    /// The revision of the change, or 0 for a deletion that was detected because the key is missing
    /// from a list.
    public let revision: Int64
    /// The key's previous value. Set only if the informer was started with `startReplay`.
    public let previous: KeyValue?

    public init(key: Bytes, value: KeyValue?, revision: Int64? = nil, previous: KeyValue? = nil) {
      self.key = key
      self.value = value
      self.revision = revision ?? value?.modRevision ?? 0
      self.previous = previous
    }
  }

  private enum Phase: Sendable {
    /// Before the first list, and between a list's last page and `startWatch`.
    case idle
    case listing(ListInProgress)
    case backingOff(until: Instant)
    case watching(StoreWatchID)
  }

  /// A paginated list, read at the revision of its first page.
  private struct ListInProgress: Sendable {
    /// The revision, or 0 before the first page.
    var revision: Int64 = 0
    var found: [KeyValue] = []
  }

  public static let pageKeysMax: Int64 = 500
  /// The interval between progress requests to a lagging member.
  public static let progressRequestInterval = Duration.milliseconds(20)

  public let prefix: Bytes
  /// Whether all pages are retained. If false, only the last page is, for callers that process
  /// pages as they arrive.
  public var accumulatesPages = true
  /// The revision up to which all changes were reported, or 0 before the first list.
  public private(set) var revision: Int64 = 0
  public private(set) var lastResponseAt: Instant?
  public private(set) var listCount: UInt64 = 0
  private let watchedPrefix: Bytes
  private var isSingleKey = false
  private let backoff: Backoff
  private var phase = Phase.idle
  private var failures = 0
  private var targetRevision: Int64 = 0
  private var isProgressRequested = false
  private var nextProgressRequestAt: Instant?

  /// `watchedPrefix` is an optional longer prefix that restricts the watch. `backoff` is applied
  /// between failures.
  public init(
    _ prefix: Bytes, watching watchedPrefix: Bytes? = nil,
    backoff: Backoff = Backoff(first: .milliseconds(100), longest: .seconds(5))
  ) {
    self.prefix = prefix
    self.watchedPrefix = watchedPrefix ?? prefix
    self.backoff = backoff
  }

  /// Creates an informer for exactly this key, not for a prefix.
  public init(key: Bytes) {
    self.init(key)
    isSingleKey = true
  }

  public var isListed: Bool { revision > 0 }

  public var watch: StoreWatchID? {
    if case .watching(let watch) = phase { watch } else { nil }
  }

  /// Stops the informer and sets its revision to the maximum, so that no caller waits for it.
  public mutating func stopPermanently() {
    phase = .idle
    revision = .max
  }

  // MARK: - Time

  /// The time at which `dueAction` next returns an action.
  public var nextDue: Instant? {
    switch phase {
    case .backingOff(let until): until
    case .idle, .listing: nil
    case .watching: revision < targetRevision ? nextProgressRequestAt : nil
    }
  }

  /// Returns the action that is due because time has passed, if any.
  public mutating func dueAction(now: Instant) -> Action? {
    switch phase {
    case .backingOff(let until) where until <= now: return startListing()
    case .watching(let watch) where revision < targetRevision && !isProgressRequested:
      if let nextProgressRequestAt, now < nextProgressRequestAt { return nil }
      nextProgressRequestAt = nil
      isProgressRequested = true
      return .requestProgress(watch)
    case .idle, .listing, .backingOff, .watching: return nil
    }
  }

  /// Requests that the informer catch up to `revision`, which the store has already reached.
  public mutating func requireRevision(_ revision: Int64) {
    targetRevision = max(targetRevision, revision)
  }

  // MARK: - Listing

  public mutating func startListing() -> Action {
    phase = .listing(ListInProgress())
    (isProgressRequested, nextProgressRequestAt) = (false, nil)
    return .list(nextPageRequest(ListInProgress()))
  }

  private func nextPageRequest(_ listing: ListInProgress) -> RangeRequest {
    var request = isSingleKey ? RangeRequest(key: prefix) : RangeRequest(prefix: prefix)
    if let last = listing.found.last { request.key = Bytes(last.key.array + [0]) }
    request.limit = Self.pageKeysMax
    request.revision = listing.revision
    return request
  }

  public mutating func handle(_ result: StoreResult, now: Instant, random: inout PRNG) -> Action {
    // Ignore the result of an abandoned list.
    guard case .listing(let listing) = phase else { return .changed([]) }
    switch result {
    case .range(let page):
      // Reset the phase first. Otherwise it would keep a second reference to the accumulated keys,
      // and appending each page would copy them all.
      phase = .idle
      lastResponseAt = now
      return handle(page, of: listing)
    // The list's revision was compacted, so restart from the first page.
    case .rejected(.compacted): return startListing()
    case .rejected(let status): return backOff(status, now: now, random: &random)
    case .unknown, .txn, .leaseGrant, .leaseKeepAlive, .leaseRevoke:
      return backOff(nil, now: now, random: &random)
    }
  }

  private mutating func handle(_ page: RangeResponse, of listing: consuming ListInProgress)
    -> Action
  {
    if listing.revision == 0 { listing.revision = page.header?.revision ?? 0 }
    if accumulatesPages { listing.found += page.kvs } else { listing.found = page.kvs }
    if page.more && !page.kvs.isEmpty {
      let next = nextPageRequest(listing)
      phase = .listing(listing)
      return .list(next)
    }
    listCount += 1
    revision = max(revision, listing.revision)
    return .listed(listing.found)
  }

  /// Backs off with jitter, so that informers that failed together do not retry together.
  private mutating func backOff(_ reason: EtcdStatus?, now: Instant, random: inout PRNG) -> Action {
    failures += 1
    (isProgressRequested, nextProgressRequestAt) = (false, nil)
    phase = .backingOff(until: now + backoff.delay(afterFailures: failures, random: &random))
    return .pause(reason)
  }

  // MARK: - Watching

  public mutating func startWatch(_ watch: StoreWatchID) -> WatchCreateRequest {
    phase = .watching(watch)
    var request = WatchCreateRequest(
      prefix: watchedPrefix, startRevision: min(revision, .max - 1) + 1)
    if isSingleKey { request.rangeEnd = Bytes() }
    // Progress notifications keep an idle watch's resume revision ahead of compactions.
    request.progressNotify = true
    return request
  }

  /// Starts a watch after an older revision, without a list. Each change includes the previous
  /// value.
  public mutating func startReplay(
    after revision: Int64, _ watch: StoreWatchID
  ) -> WatchCreateRequest {
    self.revision = revision
    var request = startWatch(watch)
    request.prevKv = true
    return request
  }

  public mutating func handle(
    _ delivery: StoreWatchDelivery, now: Instant, random: inout PRNG
  ) -> Action {
    switch delivery {
    case .events(let delivered, let events):
      return .changed(handle(events: events, upTo: delivered, now: now))
    // A new list recovers the missed changes.
    case .compacted: return startListing()
    case .ended(let status): return backOff(status, now: now, random: &random)
    }
  }

  /// Handles the events of complete revisions and returns the changes that were not reported
  /// before.
  public mutating func handle(events: [Event], upTo delivered: Int64, now: Instant) -> [Change] {
    lastResponseAt = now
    // Reset the failure count here, not after a list, so that a watch that is rejected after every
    // list still backs off.
    failures = 0
    var changes: [Change] = []
    for event in events {
      guard let value = event.kv, value.modRevision > revision else { continue }
      changes.append(
        Change(
          key: value.key, value: event.type == .delete ? nil : value, revision: value.modRevision,
          previous: event.prevKv))
    }
    revision = max(revision, delivered)
    if events.isEmpty && isProgressRequested {
      isProgressRequested = false
      // A lagging member reports only its own revision, so request progress again later.
      if revision < targetRevision { nextProgressRequestAt = now + Self.progressRequestInterval }
    }
    return changes
  }
}
