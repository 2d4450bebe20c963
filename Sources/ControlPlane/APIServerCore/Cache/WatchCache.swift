import Base
import EtcdAPI
import Informers
import JSON
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore

/// A change of one object at one revision.
struct ObjectChange: Sendable {
  let revision: Int64
  /// Nil if the object was created.
  let old: StoredObject?
  /// Nil if the object was deleted.
  let new: StoredObject?
}

/// The API server's cache: all API objects at one revision, updated by one informer for
/// `/registry/`, and their recent changes.
///
///     listing --> listed, decoding --> ready, loading past changes --> ready
///
/// The list is at the store's current revision and objects are parsed on first access, so that the
/// API server can serve as early as possible. `WatchHistoryLoader` then loads the earlier changes.
/// Only watches that resume from an older revision wait for them.
struct WatchCache: Sendable {
  struct Limits: Equatable, Sendable {
    /// The number of revisions before the initial list whose changes are loaded.
    var pastRevisions: Int64 = 20_000
    var changesMax = 20_000
    /// The maximum size of the encoded objects in the `RecentChangeBuffer`.
    var changeBytesMax = 32 << 20
  }

  private(set) var view = ClusterView(isFullyIndexed: false)
  private(set) var recentChanges: RecentChangeBuffer
  var labels = ObjectLabelIndex()
  private(set) var unreadable = UnreadableKeys()
  private var newlyUnreadable: [UnreadableKey] = []
  private let crashContext: CrashContext
  private let limits: Limits
  private var informer = Informer(KeyCollection.registry.prefix)
  /// Loads the changes before the initial list. Nil once they are loaded.
  private var historyLoader: WatchHistoryLoader?
  /// The JSON subtrees that the cached objects share.
  private let subtrees = Guarded(SubtreeInterner.forAPIObjects)
  /// Nil once the initial list is complete.
  private var initialList: InitialList? = InitialList(after: nil)

  enum Action: Sendable {
    /// The caller must read this range from the store, and decode the previous page. There is no
    /// page at the start of a list or during a relist.
    case list(RangeRequest, UndecodedListPage?)
    /// The caller must decode the last page of the initial list.
    case decodeObjects(UndecodedListPage)
    /// A list is complete, and the caller must start the store watch at its revision.
    case listed(Update)
    case changed(Update)
    case requestProgress(StoreWatchID)
  }

  /// The changes that were applied to the cache. They are also the last changes in `window`.
  struct Update: Sendable {
    var changes: [ObjectChange]
    /// Whether the changes come from a new list instead of a watch. The individual changes in
    /// between are then unknown, and the buffer of recent changes restarts at this revision.
    var isRelist = false
  }

  init(limits: Limits = Limits(), crashContext: CrashContext = CrashContext()) {
    self.crashContext = crashContext
    self.limits = limits
    recentChanges = RecentChangeBuffer(countMax: limits.changesMax, bytesMax: limits.changeBytesMax)
    informer.accumulatesPages = false
  }

  /// The revision of the cache, or 0 until the initial list is complete.
  var revision: Int64 { isReady ? informer.revision : 0 }
  var nextDue: Instant? {
    [informer.nextDue, historyLoader?.informer.nextDue].compactMap { $0 }.min()
  }

  /// Whether the cache is at least as new as the store was when the cache started.
  var isReady: Bool { initialList == nil }

  // MARK: - Listing and watching

  mutating func beginListing() -> Action? { translateInformerAction(informer.startListing()) }

  mutating func startWatch(_ watch: StoreWatchID) -> WatchCreateRequest {
    informer.startWatch(watch)
  }

  mutating func handle(list result: StoreResult, now: Instant, random: inout PRNG) -> Action? {
    let next = informer.handle(result, now: now, random: &random)
    guard case .range(let page) = result else { return translateInformerAction(next) }
    return translateInformerAction(next, after: page.kvs)
  }

  mutating func handle(_ delivery: StoreWatchDelivery, now: Instant, random: inout PRNG) -> Action?
  {
    translateInformerAction(informer.handle(delivery, now: now, random: &random))
  }

  mutating func dueActions(_ now: Instant) -> [Action] {
    [informer.dueAction(now: now), historyLoader?.dueAction(now)].compactMap {
      $0.flatMap { translateInformerAction($0) }
    }
  }

  private mutating func translateInformerAction(
    _ next: Informer.Action, after page: [KeyValue] = []
  ) -> Action? {
    switch next {
    case .list(let request) where request.revision == 0:
      initialList = initialList.map { InitialList(after: $0) }
      return .list(request, nil)
    case .list(let request):
      return .list(request, initialList?.makePage(page, isLast: false, sharing: subtrees))
    case .listed(let found):
      if let last = initialList?.makePage(found, isLast: true, sharing: subtrees) {
        return .decodeObjects(last)
      }
      // These objects are in key order, like the store's list.
      let known = view.objects(in: .registry)
      unreadable = UnreadableKeys()
      return .listed(resetRecentChanges(apply(Informer.changes(found, against: known))))
    case .changed(let changes):
      let applied = apply(changes)
      for change in applied {
        if let past = CachedObjectChange(change) { recentChanges.append(past) }
      }
      return .changed(Update(changes: applied))
    case .requestProgress(let watch): return .requestProgress(watch)
    case .pause: return nil
    }
  }

  /// Returns nil until the initial list is complete.
  mutating func addPage(_ page: DecodedListPage) -> Update? {
    initialList?.add(page)
    guard let first = initialList, first.isComplete else { return nil }
    initialList = nil
    informer.accumulatesPages = true
    view = first.view
    for entry in first.unreadable { recordUnreadable(entry) }
    return resetRecentChanges(first.changes)
  }

  private mutating func resetRecentChanges(_ changes: [ObjectChange]) -> Update {
    recentChanges.restart(at: informer.revision)
    return Update(changes: changes, isRelist: true)
  }

  mutating func fillLabelIndex() { labels.indexNextBatch(from: view) }

  /// Records that a request is waiting for this revision, which the store has reached.
  mutating func requestRevision(_ revision: Int64) { informer.requireRevision(revision) }

  // MARK: - Past changes

  /// Whether `WatchHistoryLoader` is still running. A watch from a revision older than the retained
  /// changes must then wait.
  var isLoadingHistory: Bool { historyLoader != nil }

  /// Prepares to load the changes that preceded the list that has just finished.
  mutating func prepareHistoryLoad() {
    let empty = RecentChangeBuffer(countMax: limits.changesMax, bytesMax: limits.changeBytesMax)
    historyLoader = WatchHistoryLoader(upTo: recentChanges.startRevision, view, into: empty)
  }

  /// Starts loading the changes before the cache's revision. Returns nil if there are none.
  mutating func startHistoryLoad(_ watch: StoreWatchID) -> WatchCreateRequest? {
    historyLoadRequest(after: max(0, (historyLoader?.end ?? 0) - limits.pastRevisions), watch)
  }

  private mutating func historyLoadRequest(
    after revision: Int64, _ watch: StoreWatchID
  ) -> WatchCreateRequest? {
    let request = historyLoader?.begin(after: revision, watch)
    if request == nil { finishHistoryLoad() }
    return request
  }

  private mutating func finishHistoryLoad() {
    if let historyLoader {
      recentChanges.prepend(with: historyLoader.loadedChanges, upTo: historyLoader.end)
    }
    historyLoader = nil
  }

  /// The watch that updates the cache.
  var watch: StoreWatchID? { informer.watch }

  var historyLoadWatch: StoreWatchID? { historyLoader?.informer.watch }

  /// Handles a delivery of past changes. If the oldest ones were compacted, returns a request to
  /// watch the rest under the ID `watch`.
  mutating func handle(
    past delivery: StoreWatchDelivery, watch: StoreWatchID, now: Instant
  ) -> WatchCreateRequest? {
    switch delivery {
    case .events(let revision, let events):
      historyLoader?.apply(events, upTo: revision, view, now: now)
      if historyLoader?.isFinished == true { finishHistoryLoad() }
      return nil
    // A compaction keeps the state at `oldest` but not the one before it, so previous values are
    // available only from the next revision.
    case .compacted(let oldest): return historyLoadRequest(after: oldest, watch)
    case .ended:
      historyLoader = nil
      return nil
    }
  }

  /// The kinds that are served as stored text, and whose content is never read by admission. Events
  /// are not included, because selectors match their content in large numbers.
  static let kindsAsText: Set<Kind> = [.configMap, .customResourceDefinition, .secret]

  mutating func drainNewlyUnreadable() -> [UnreadableKey] { exchange(&newlyUnreadable, with: []) }

  private mutating func recordUnreadable(_ entry: UnreadableKey) {
    unreadable[entry.key] = entry
    newlyUnreadable.append(entry)
  }

  /// An object that becomes unreadable keeps its last state in the cache, so that watches do not
  /// report a deletion.
  private mutating func apply(_ changes: [Informer.Change]) -> [ObjectChange] {
    var applied: [ObjectChange] = []
    for change in changes {
      crashContext.set("key", change.key.text)
      unreadable[change.key] = nil
      if let value = change.value {
        do throws(UndecodableObjectError) {
          // Most versions are only sent on as text, and so are never parsed.
          let new = try StoredObject.decodingLazily(
            value, asText: Self.kindsAsText, sharing: subtrees)
          let old = view.put(new)
          applied.append(ObjectChange(revision: new.modRevision, old: old, new: new))
        } catch {
          recordUnreadable(UnreadableKey(value, error))
        }
        continue
      }
      guard let key = StoreKey(change.key), let old = view.remove(key) else { continue }
      let revision = change.revision > 0 ? change.revision : informer.revision
      applied.append(ObjectChange(revision: revision, old: old, new: nil))
    }
    labels.apply(applied)
    return applied
  }
}
