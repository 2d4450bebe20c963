public import Base
public import EtcdAPI

/// Follows the keys of the store that start with a prefix: lists them as of one revision, and
/// watches what happens from the next one on.
///
///     beginListing --> listing --last page--> follow --> following --compacted--> listing
///                         ^                                  |
///                         +----------- pausing <--refused----+
///
/// Whatever the store says about them goes to `take`, whose answer says what to do next; so does
/// `due` when time has passed. What follows from the keys holds up to `revision`.
///
/// One that is to tell of the past follows without a list: `beginPast`.
public struct Informer: Sendable {
  public enum Next: Equatable, Sendable {
    /// Ask for these keys, and hand in the answer. A request of no revision begins a list: the
    /// pages of an earlier one are void.
    case list(RangeRequest)
    /// What was kept of a whole list, in the order of the keys. Begin the watch of `follow`.
    case listed([KeyValue])
    /// What has happened since; nothing where only `revision` has moved.
    case changed([Change])
    /// Ask how far this watch is.
    case requestProgress(StoreWatchID)
    /// The store refuses, and gives this reason; nil where it said nothing. `due` lists anew.
    case pause(EtcdStatus?)
  }

  /// One key as the store has it now; nil for one that is gone.
  public struct Change: Hashable, Sendable {
    public let key: Bytes
    public let value: KeyValue?
    /// When it happened; 0 for a key that a list lacks.
    public let revision: Int64
    /// The key's value before this change; only an informer that began with `beginPast` has it.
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
    /// Before the first list, and between a list's last page and `follow`.
    case idle
    case listing(Listing)
    case pausing(until: Instant)
    case following(StoreWatchID)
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
  public static let progressPause = Duration.milliseconds(20)

  public let prefix: Bytes
  /// Whoever takes the pages as they come needs none of them again: only the last one is held.
  public var keepsPages = true
  /// Everything up to it was given out; 0 before the first list.
  public private(set) var revision: Int64 = 0
  public private(set) var lastHeard: Instant?
  public private(set) var listCount: UInt64 = 0
  private let watched: Bytes
  private var isOfOneKey = false
  private let backoff: Backoff
  private var phase = Phase.idle
  private var failures = 0
  /// Somebody waits until it is reached.
  private var wanted: Int64 = 0
  private var isAskedForProgress = false
  private var askAgain: Instant?

  /// `watched`: the longer prefix of those whose changes are of interest, where not all are.
  /// `backoff`: between failures.
  public init(
    _ prefix: Bytes, watching watched: Bytes? = nil,
    backoff: Backoff = Backoff(first: .milliseconds(100), longest: .seconds(5))
  ) {
    self.prefix = prefix
    self.watched = watched ?? prefix
    self.backoff = backoff
  }

  /// Follows this key alone, and none that only starts with it.
  public init(key: Bytes) {
    self.init(key)
    isOfOneKey = true
  }

  public var isListed: Bool { revision > 0 }

  /// The watch that it follows; nil while it has none.
  public var watch: StoreWatchID? {
    if case .following(let watch) = phase { watch } else { nil }
  }

  /// Ends it for good. It counts as having reached every revision, so that nobody waits for it.
  public mutating func retire() {
    phase = .idle
    revision = .max
  }

  // MARK: - Time

  /// When `due` has something to say.
  public var nextDue: Instant? {
    switch phase {
    case .pausing(let until): until
    case .idle, .listing: nil
    case .following: revision < wanted ? askAgain : nil
    }
  }

  /// Says which step is due because time has passed, without any word from the store.
  public mutating func due(now: Instant) -> Next? {
    switch phase {
    case .pausing(let until) where until <= now: return beginListing()
    case .following(let watch) where revision < wanted && !isAskedForProgress:
      if let askAgain, now < askAgain { return nil }
      askAgain = nil
      isAskedForProgress = true
      return .requestProgress(watch)
    case .idle, .listing, .pausing, .following: return nil
    }
  }

  /// Somebody needs everything up to `revision`, which the store had already.
  public mutating func want(_ revision: Int64) {
    wanted = max(wanted, revision)
  }

  // MARK: - Listing

  public mutating func beginListing() -> Next {
    phase = .listing(Listing())
    (isAskedForProgress, askAgain) = (false, nil)
    return .list(request(Listing()))
  }

  private func request(_ listing: Listing) -> RangeRequest {
    var request = isOfOneKey ? RangeRequest(key: prefix) : RangeRequest(prefix: prefix)
    if let last = listing.found.last { request.key = Bytes(last.key.array + [0]) }
    request.limit = Self.pageKeysMax
    request.revision = listing.revision
    return request
  }

  /// Takes the answer to what `list` asked for.
  public mutating func take(
    _ answer: StoreResult, now: Instant, random: inout PRNG
  ) -> Next {
    // It answers a list that was given up.
    guard case .listing(let listing) = phase else { return .changed([]) }
    switch answer {
    case .range(let page):
      // Else the phase would hold what was found too, and each page would copy all of it.
      phase = .idle
      lastHeard = now
      return take(page, of: listing)
    // The pages' revision is gone: from the first one again.
    case .refused(.compacted): return beginListing()
    case .refused(let status): return pause(status, now: now, random: &random)
    case .unknown, .txn, .leaseGrant, .leaseKeepAlive, .leaseRevoke:
      return pause(nil, now: now, random: &random)
    }
  }

  private mutating func take(_ page: RangeResponse, of listing: consuming Listing) -> Next {
    if listing.revision == 0 { listing.revision = page.header?.revision ?? 0 }
    if keepsPages { listing.found += page.kvs } else { listing.found = page.kvs }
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
  private mutating func pause(
    _ reason: EtcdStatus?, now: Instant, random: inout PRNG
  ) -> Next {
    failures += 1
    (isAskedForProgress, askAgain) = (false, nil)
    phase = .pausing(until: now + backoff.delay(afterFailures: failures, random: &random))
    return .pause(reason)
  }

  // MARK: - Following

  public mutating func follow(_ watch: StoreWatchID) -> WatchCreateRequest {
    phase = .following(watch)
    var request = WatchCreateRequest(
      prefix: watched, startRevision: min(revision, .max - 1) + 1)
    if isOfOneKey { request.rangeEnd = Bytes() }
    // An idle watch's start then moves with the store, ahead of compactions.
    request.progressNotify = true
    return request
  }

  /// Follows from an older revision on, without a list: each change comes with what it replaced.
  public mutating func beginPast(
    after revision: Int64, _ watch: StoreWatchID
  ) -> WatchCreateRequest {
    self.revision = revision
    var request = follow(watch)
    request.prevKv = true
    return request
  }

  /// Takes what `watch` brings.
  public mutating func take(
    _ delivery: StoreDelivery, now: Instant, random: inout PRNG
  ) -> Next {
    switch delivery {
    case .events(let delivered, let events):
      return .changed(take(events: events, upTo: delivered, now: now))
    // What happened meanwhile is found by a list.
    case .compacted: return beginListing()
    case .ended(let status): return pause(status, now: now, random: &random)
    }
  }

  /// Takes whole revisions; gives the changes that are news.
  public mutating func take(
    events: [Event], upTo delivered: Int64, now: Instant
  ) -> [Change] {
    lastHeard = now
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
    if events.isEmpty && isAskedForProgress {
      isAskedForProgress = false
      // A member that lags behind answers for what it has: it is asked again, in a while.
      if revision < wanted { askAgain = now + Self.progressPause }
    }
    return changes
  }
}
