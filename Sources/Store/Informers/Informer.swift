public import Base
public import EtcdAPI

/// Follows the keys of the store that start with a prefix: lists them as of one revision, and
/// watches what happens from the next one on.
///
///     beginListing --> listing --last page--> follow --> following --compacted--> listing
///                         ^                                  |
///                         +----------- pausing <--refused----+
///
/// Whatever the store says about them goes to `handle`, whose answer says what to do next; so does
/// `dueAction` when time has passed. What follows from the keys holds up to `revision`.
///
/// One that is to tell of the past follows without a list: `startReplay`.
public struct Informer: Sendable {
  public enum Action: Equatable, Sendable {
    /// Ask for these keys, and hand in the answer. A request of no revision begins a list: the
    /// pages of an earlier one are void.
    case list(RangeRequest)
    /// What was kept of a whole list, in the order of the keys. Begin the watch of `startWatch`.
    case listed([KeyValue])
    /// What has happened since; nothing where only `revision` has moved.
    case changed([Change])
    /// Ask how far this watch is.
    case requestProgress(StoreWatchID)
    /// The store refuses, and gives this reason; nil where it said nothing. `dueAction` lists anew.
    case pause(EtcdStatus?)
  }

  /// One key as the store has it now; nil for one that is gone.
  public struct Change: Hashable, Sendable {
    public let key: Bytes
    public let value: KeyValue?
    /// When it happened; 0 for a key that a list lacks.
    public let revision: Int64
    /// The key's value before this change; only an informer that began with `startReplay` has it.
    public let previous: KeyValue?

    public init(
      key: Bytes, value: KeyValue?, revision: Int64? = nil, previous: KeyValue? = nil
    ) {
      self.key = key
      self.value = value
      self.revision = revision ?? value?.modRevision ?? 0
      self.previous = previous
    }
  }

  private enum Phase: Sendable {
    /// Before the first list, and between a list's last page and `startWatch`.
    case idle
    case listing(Listing)
    case backingOff(until: Instant)
    case watching(StoreWatchID)
  }

  /// A list in pages, all of the first page's revision.
  private struct Listing: Sendable {
    /// 0: not known before the first page.
    var revision: Int64 = 0
    var found: [KeyValue] = []
  }

  /// Keys in one answer.
  public static let pageKeysMax: Int64 = 500
  /// Between two requests for progress to a member that lags behind.
  public static let progressRequestInterval = Duration.milliseconds(20)

  public let prefix: Bytes
  /// Whoever takes the pages as they come needs none of them again: only the last one is held.
  public var accumulatesPages = true
  /// Everything up to it was given out; 0 before the first list.
  public private(set) var revision: Int64 = 0
  public private(set) var lastResponseAt: Instant?
  public private(set) var listCount: UInt64 = 0
  private let watchedPrefix: Bytes
  private var isSingleKey = false
  private let backoff: Backoff
  private var phase = Phase.idle
  private var failures = 0
  /// Somebody waits until it is reached.
  private var targetRevision: Int64 = 0
  private var isProgressRequested = false
  private var nextProgressRequestAt: Instant?

  /// `watchedPrefix`: the longer prefix of those whose changes are of interest, where not all are.
  /// `backoff`: between failures.
  public init(
    _ prefix: Bytes, watching watchedPrefix: Bytes? = nil,
    backoff: Backoff = Backoff(first: .milliseconds(100), longest: .seconds(5))
  ) {
    self.prefix = prefix
    self.watchedPrefix = watchedPrefix ?? prefix
    self.backoff = backoff
  }

  /// Follows this key alone, and none that only starts with it.
  public init(key: Bytes) {
    self.init(key)
    isSingleKey = true
  }

  public var isListed: Bool { revision > 0 }

  /// The watch that it follows; nil while it has none.
  public var watch: StoreWatchID? {
    if case .watching(let watch) = phase { watch } else { nil }
  }

  /// Ends it for good. It counts as having reached every revision, so that nobody waits for it.
  public mutating func retire() {
    phase = .idle
    revision = .max
  }

  // MARK: - Time

  /// When `dueAction` has something to say.
  public var nextDue: Instant? {
    switch phase {
    case .backingOff(let until): until
    case .idle, .listing: nil
    case .watching: revision < targetRevision ? nextProgressRequestAt : nil
    }
  }

  /// Says which step is due because time has passed, without any word from the store.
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

  /// Somebody needs everything up to `revision`, which the store had already.
  public mutating func requireRevision(_ revision: Int64) {
    targetRevision = max(targetRevision, revision)
  }

  // MARK: - Listing

  public mutating func startListing() -> Action {
    phase = .listing(Listing())
    (isProgressRequested, nextProgressRequestAt) = (false, nil)
    return .list(request(Listing()))
  }

  private func request(_ listing: Listing) -> RangeRequest {
    var request = isSingleKey ? RangeRequest(key: prefix) : RangeRequest(prefix: prefix)
    if let last = listing.found.last { request.key = Bytes(last.key.array + [0]) }
    request.limit = Self.pageKeysMax
    request.revision = listing.revision
    return request
  }

  /// Takes the answer to what `list` asked for.
  public mutating func handle(
    _ result: StoreResult, now: Instant, random: inout PRNG
  ) -> Action {
    // It answers a list that was given up.
    guard case .listing(let listing) = phase else { return .changed([]) }
    switch result {
    case .range(let page):
      // Else the phase would hold what was found too, and each page would copy all of it.
      phase = .idle
      lastResponseAt = now
      return handle(page, of: listing)
    // The pages' revision is gone: from the first one again.
    case .rejected(.compacted): return startListing()
    case .rejected(let status): return backOff(status, now: now, random: &random)
    case .unknown, .txn, .leaseGrant, .leaseKeepAlive, .leaseRevoke:
      return backOff(nil, now: now, random: &random)
    }
  }

  private mutating func handle(_ page: RangeResponse, of listing: consuming Listing) -> Action {
    if listing.revision == 0 { listing.revision = page.header?.revision ?? 0 }
    if accumulatesPages { listing.found += page.kvs } else { listing.found = page.kvs }
    if page.more && !page.kvs.isEmpty {
      let next = request(listing)
      phase = .listing(listing)
      return .list(next)
    }
    listCount += 1
    revision = max(revision, listing.revision)
    return .listed(listing.found)
  }

  /// What failed together is not to be tried again together.
  private mutating func backOff(
    _ reason: EtcdStatus?, now: Instant, random: inout PRNG
  ) -> Action {
    failures += 1
    (isProgressRequested, nextProgressRequestAt) = (false, nil)
    phase = .backingOff(until: now + backoff.delay(afterFailures: failures, random: &random))
    return .pause(reason)
  }

  // MARK: - Following

  public mutating func startWatch(_ watch: StoreWatchID) -> WatchCreateRequest {
    phase = .watching(watch)
    var request = WatchCreateRequest(
      prefix: watchedPrefix, startRevision: min(revision, .max - 1) + 1)
    if isSingleKey { request.rangeEnd = Bytes() }
    // An idle watch's start then moves with the store, ahead of compactions.
    request.progressNotify = true
    return request
  }

  /// Follows from an older revision on, without a list: each change comes with what it replaced.
  public mutating func startReplay(
    after revision: Int64, _ watch: StoreWatchID
  ) -> WatchCreateRequest {
    self.revision = revision
    var request = startWatch(watch)
    request.prevKv = true
    return request
  }

  /// Takes what `watch` brings.
  public mutating func handle(
    _ delivery: StoreDelivery, now: Instant, random: inout PRNG
  ) -> Action {
    switch delivery {
    case .events(let delivered, let events):
      return .changed(handle(events: events, upTo: delivered, now: now))
    // What happened meanwhile is found by a list.
    case .compacted: return startListing()
    case .ended(let status): return backOff(status, now: now, random: &random)
    }
  }

  /// Takes whole revisions; gives the changes that are news.
  public mutating func handle(
    events: [Event], upTo delivered: Int64, now: Instant
  ) -> [Change] {
    lastResponseAt = now
    // Not with the list: a watch that is refused after each list must not make lists by the dozen.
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
      // A member that lags behind answers for what it has: it is asked again, in a while.
      if revision < targetRevision { nextProgressRequestAt = now + Self.progressRequestInterval }
    }
    return changes
  }
}
