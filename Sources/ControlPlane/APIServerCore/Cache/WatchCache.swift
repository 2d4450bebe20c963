import Base
import EtcdAPI
import Informers
import JSON
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore

/// One object's step from one revision to the next.
struct ObjectChange: Sendable {
  let revision: Int64
  /// Nil for one that came.
  let old: StoredObject?
  /// Nil for one that went.
  let new: StoredObject?
}

/// Every API object at one revision, followed by one informer of `/registry/`, and the changes that
/// led there.
///
///     listing --> listed, making objects --> ready, reading the past --> ready
///
/// The list is of the store's present revision, and an object's text is parsed at the first look,
/// so that an API server answers as soon as it can. Afterwards `BackfillReader` reads the changes that
/// led there. Only watches that go on from an older revision wait for them.
struct WatchCache: Sendable {
  struct Limits: Equatable, Sendable {
    /// How far before the view the past is read.
    var pastRevisions: Int64 = 20_000
    var changesMax = 20_000
    /// Of the objects' text, in the window of changes.
    var changeBytesMax = 32 << 20
  }

  private(set) var view = ClusterView(isFullyIndexed: false)
  private(set) var window: ChangeWindow
  var labels = ObjectLabelIndex()
  private(set) var unreadable = UnreadableKeys()
  private var newlyUnreadable: [UnreadableKey] = []
  private let crashContext: CrashContext
  private let limits: Limits
  private var informer = Informer(Collection.registry.prefix)
  /// Nil once it is read.
  private var past: BackfillReader?
  /// What the view's objects have alike.
  private let subtrees = Guarded(SharedSubtrees.forAPIObjects)
  /// Until its view is whole.
  private var initialList: InitialList? = InitialList(after: nil)

  /// A wish of the cache to its owner, or news of its view.
  enum Action: Sendable {
    /// Ask for these keys, and make objects of the page before them; there is none where a list
    /// begins, or only mends the view.
    case list(RangeRequest, ListedPage?)
    /// Make objects of the first list's last page.
    case decodeObjects(ListedPage)
    /// The view has all of a list, and is to be followed from here on.
    case listed(Update)
    case changed(Update)
    case requestProgress(StoreWatchID)
  }

  /// What the cache has been told: the window has the same at its end.
  struct Update: Sendable {
    var changes: [ObjectChange]
    /// Listed again: what happened between is not known step by step, and the window begins here.
    var isRelist = false
  }

  init(limits: Limits = Limits(), crashContext: CrashContext = CrashContext()) {
    self.crashContext = crashContext
    self.limits = limits
    window = ChangeWindow(countMax: limits.changesMax, bytesMax: limits.changeBytesMax)
    informer.accumulatesPages = false
  }

  /// Everything up to it is in the view; 0 until the first list is.
  var revision: Int64 { isReady ? informer.revision : 0 }
  var nextDue: Instant? {
    [informer.nextDue, past?.informer.nextDue].compactMap { $0 }.min()
  }

  /// The view is as new as the store was when the cache began.
  var isReady: Bool { initialList == nil }

  // MARK: - Listing and following

  mutating func beginListing() -> Action? { action(informer.startListing()) }

  mutating func startWatch(_ watch: StoreWatchID) -> WatchCreateRequest {
    informer.startWatch(watch)
  }

  mutating func handle(list result: StoreResult, now: Instant, random: inout PRNG) -> Action? {
    let next = informer.handle(result, now: now, random: &random)
    guard case .range(let page) = result else { return action(next) }
    return action(next, after: page.kvs)
  }

  mutating func handle(_ delivery: StoreDelivery, now: Instant, random: inout PRNG) -> Action? {
    action(informer.handle(delivery, now: now, random: &random))
  }

  /// Says which step is due because time has passed, without any word from the store.
  mutating func due(_ now: Instant) -> [Action] {
    [informer.dueAction(now: now), past?.due(now)].compactMap { $0.flatMap { action($0) } }
  }

  private mutating func action(_ next: Informer.Action, after page: [KeyValue] = []) -> Action? {
    switch next {
    case .list(let request) where request.revision == 0:
      initialList = initialList.map { InitialList(after: $0) }
      return .list(request, nil)
    case .list(let request):
      return .list(request, initialList?.page(page, isLast: false, sharing: subtrees))
    case .listed(let found):
      if let last = initialList?.page(found, isLast: true, sharing: subtrees) {
        return .decodeObjects(last)
      }
      // In the order of the keys, as the store lists them.
      let known = view.objects(in: .registry)
      unreadable = UnreadableKeys()
      return .listed(restartWindow(apply(Informer.changes(found, against: known))))
    case .changed(let changes):
      let applied = apply(changes)
      for change in applied { if let past = PastChange(change) { window.append(past) } }
      return .changed(Update(changes: applied))
    case .requestProgress(let watch): return .requestProgress(watch)
    case .pause: return nil
    }
  }

  /// Nil until the objects of the first list's last page are there.
  mutating func handle(_ page: PageObjects) -> Update? {
    initialList?.add(page)
    guard let first = initialList, first.isComplete else { return nil }
    initialList = nil
    informer.accumulatesPages = true
    view = first.view
    for entry in first.unreadable { record(entry) }
    return restartWindow(first.changes)
  }

  private mutating func restartWindow(_ changes: [ObjectChange]) -> Update {
    window.restart(at: informer.revision)
    return Update(changes: changes, isRelist: true)
  }

  /// Goes one slice further with a label that is being indexed.
  mutating func fillLabelIndex() { labels.fillSlice(from: view) }

  /// Somebody waits for this revision, which the store has.
  mutating func requestRevision(_ revision: Int64) { informer.requireRevision(revision) }

  // MARK: - The past

  /// `BackfillReader` has not finished: a watch from a revision that the window lacks must wait.
  var isBackfilling: Bool { past != nil }

  /// The view was just listed: what led there is to be read.
  mutating func prepareBackfill() {
    let empty = ChangeWindow(countMax: limits.changesMax, bytesMax: limits.changeBytesMax)
    past = BackfillReader(upTo: window.startRevision, view, into: empty)
  }

  /// Begins to read what happened before the view; nil if nothing did.
  mutating func startBackfill(_ watch: StoreWatchID) -> WatchCreateRequest? {
    backfill(after: max(0, (past?.end ?? 0) - limits.pastRevisions), watch)
  }

  private mutating func backfill(
    after revision: Int64, _ watch: StoreWatchID
  ) -> WatchCreateRequest? {
    let request = past?.begin(after: revision, watch)
    if request == nil { finishBackfill() }
    return request
  }

  private mutating func finishBackfill() {
    if let past { window.prepend(with: past.window, upTo: past.end) }
    past = nil
  }

  /// The watch that the view follows.
  var watch: StoreWatchID? { informer.watch }

  /// The watch that reads the past, if one does.
  var backfillWatch: StoreWatchID? { past?.informer.watch }

  /// `watch`: for the case that some of the past is gone, and the rest is to be read.
  mutating func handle(
    past delivery: StoreDelivery, watch: StoreWatchID, now: Instant
  ) -> WatchCreateRequest? {
    switch delivery {
    case .events(let revision, let events):
      past?.apply(events, upTo: revision, view, now: now)
      if past?.isFinished == true { finishBackfill() }
      return nil
    // A compaction keeps the store's state at `oldest`, but not the one before it: changes come
    // with what they replaced from the next revision on.
    case .compacted(let oldest): return backfill(after: oldest, watch)
    case .ended:
      past = nil
      return nil
    }
  }

  /// Kinds that are answered as their text, and whose content no admission asks for. Events are
  /// selected by what they say, many at a time.
  static let kindsAsText: Set<Kind> = [.configMap, .customResourceDefinition, .secret]

  /// Returns the unreadable keys that were found since the last call.
  mutating func drainNewlyUnreadable() -> [UnreadableKey] {
    defer { newlyUnreadable = [] }
    return newlyUnreadable
  }

  private mutating func record(_ entry: UnreadableKey) {
    unreadable[entry.key] = entry
    newlyUnreadable.append(entry)
  }

  /// An object that becomes unreadable keeps its last state in the view, so that watches do not
  /// report a deletion.
  private mutating func apply(_ changes: [Informer.Change]) -> [ObjectChange] {
    var applied: [ObjectChange] = []
    for change in changes {
      crashContext.set("key", change.key.text)
      unreadable[change.key] = nil
      if let value = change.value {
        do throws(UndecodableObject) {
          // Most versions are only sent on as text, and so are never parsed.
          let new = try StoredObject.decodingLazily(
            value, asText: Self.kindsAsText, sharing: subtrees)
          let old = view.put(new)
          applied.append(ObjectChange(revision: new.modRevision, old: old, new: new))
        } catch {
          record(UnreadableKey(value, error))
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
