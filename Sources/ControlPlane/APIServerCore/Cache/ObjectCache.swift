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
/// so that an API server answers as soon as it can. Afterwards `PastReader` reads the changes that
/// led there. Only watches that go on from an older revision wait for them.
struct ObjectCache: Sendable {
  struct Limits: Equatable, Sendable {
    /// How far before the view the past is read.
    var pastRevisions: Int64 = 20_000
    var changesMax = 20_000
    /// Of the objects' text, in the window of changes.
    var changeBytesMax = 32 << 20
  }

  private(set) var view = ClusterView(isFullyIndexed: false)
  private(set) var window: ChangeWindow
  var labels = LabelIndex()
  private(set) var unreadable = UnreadableKeys()
  private var newlyUnreadable: [UnreadableKey] = []
  private let crashContext: CrashContext
  private let limits: Limits
  private var informer = Informer(Collection.registry.prefix)
  /// Nil once it is read.
  private var past: PastReader?
  /// What the view's objects have alike.
  private let subtrees = Guarded(SharedSubtrees.ofObjects)
  /// Until its view is whole.
  private var firstList: FirstList? = FirstList(after: nil)

  /// A wish of the cache to its owner, or news of its view.
  enum Next: Sendable {
    /// Ask for these keys, and make objects of the page before them; there is none where a list
    /// begins, or only mends the view.
    case list(RangeRequest, ListedPage?)
    /// Make objects of the first list's last page.
    case makeObjects(ListedPage)
    /// The view has all of a list, and is to be followed from here on.
    case listed(Movement)
    case changed(Movement)
    case requestProgress(StoreWatchID)
  }

  /// What the cache has been told: the window has the same at its end.
  struct Movement: Sendable {
    var changes: [ObjectChange]
    /// Listed again: what happened between is not known step by step, and the window begins here.
    var isJump = false
  }

  init(limits: Limits = Limits(), crashContext: CrashContext = CrashContext()) {
    self.crashContext = crashContext
    self.limits = limits
    window = ChangeWindow(countMax: limits.changesMax, bytesMax: limits.changeBytesMax)
    informer.keepsPages = false
  }

  /// Everything up to it is in the view; 0 until the first list is.
  var revision: Int64 { isReady ? informer.revision : 0 }
  var nextDue: Instant? {
    [informer.nextDue, past?.informer.nextDue].compactMap { $0 }.min()
  }

  /// The view is as new as the store was when the cache began.
  var isReady: Bool { firstList == nil }

  // MARK: - Listing and following

  mutating func beginListing() -> Next? { goOn(informer.beginListing()) }

  mutating func follow(_ watch: StoreWatchID) -> WatchCreateRequest { informer.follow(watch) }

  mutating func take(list answer: StoreResult, now: Instant, random: inout PRNG) -> Next? {
    let next = informer.take(answer, now: now, random: &random)
    guard case .range(let page) = answer else { return goOn(next) }
    return goOn(next, after: page.kvs)
  }

  mutating func take(_ delivery: StoreDelivery, now: Instant, random: inout PRNG) -> Next? {
    goOn(informer.take(delivery, now: now, random: &random))
  }

  /// Says which step is due because time has passed, without any word from the store.
  mutating func due(_ now: Instant) -> [Next] {
    [informer.due(now: now), past?.due(now)].compactMap { $0.flatMap { goOn($0) } }
  }

  private mutating func goOn(_ next: Informer.Next, after page: [KeyValue] = []) -> Next? {
    switch next {
    case .list(let request) where request.revision == 0:
      firstList = firstList.map { FirstList(after: $0) }
      return .list(request, nil)
    case .list(let request):
      return .list(request, firstList?.page(page, isLast: false, sharing: subtrees))
    case .listed(let found):
      if let last = firstList?.page(found, isLast: true, sharing: subtrees) {
        return .makeObjects(last)
      }
      // In the order of the keys, as the store lists them.
      let known = view.objects(in: .registry)
      unreadable = UnreadableKeys()
      return .listed(jump(apply(Informer.changes(found, against: known))))
    case .changed(let changes):
      let applied = apply(changes)
      for change in applied { if let past = PastChange(change) { window.append(past) } }
      return .changed(Movement(changes: applied))
    case .requestProgress(let watch): return .requestProgress(watch)
    case .pause: return nil
    }
  }

  /// Nil until the objects of the first list's last page are there.
  mutating func take(_ page: PageObjects) -> Movement? {
    firstList?.take(page)
    guard let first = firstList, first.isWhole else { return nil }
    firstList = nil
    informer.keepsPages = true
    view = first.view
    for entry in first.unreadable { record(entry) }
    return jump(first.changes)
  }

  private mutating func jump(_ changes: [ObjectChange]) -> Movement {
    window.restart(at: informer.revision)
    return Movement(changes: changes, isJump: true)
  }

  /// Goes one slice further with a label that is being indexed.
  mutating func fillLabelIndex() { labels.fillSlice(from: view) }

  /// Somebody waits for this revision, which the store has.
  mutating func want(_ revision: Int64) { informer.want(revision) }

  // MARK: - The past

  /// `PastReader` has not finished: a watch from a revision that the window lacks must wait.
  var isPastUnread: Bool { past != nil }

  /// The view was just listed: what led there is to be read.
  mutating func expectPast() {
    let empty = ChangeWindow(countMax: limits.changesMax, bytesMax: limits.changeBytesMax)
    past = PastReader(upTo: window.startRevision, view, into: empty)
  }

  /// Begins to read what happened before the view; nil if nothing did.
  mutating func beginPast(_ watch: StoreWatchID) -> WatchCreateRequest? {
    readPast(after: max(0, (past?.end ?? 0) - limits.pastRevisions), watch)
  }

  private mutating func readPast(
    after revision: Int64, _ watch: StoreWatchID
  ) -> WatchCreateRequest? {
    let request = past?.begin(after: revision, watch)
    if request == nil { endPast() }
    return request
  }

  private mutating func endPast() {
    if let past { window.precede(with: past.window, upTo: past.end) }
    past = nil
  }

  /// The watch that the view follows.
  var watch: StoreWatchID? { informer.watch }

  /// The watch that reads the past, if one does.
  var pastWatch: StoreWatchID? { past?.informer.watch }

  /// `watch`: for the case that some of the past is gone, and the rest is to be read.
  mutating func take(
    past delivery: StoreDelivery, watch: StoreWatchID, now: Instant
  ) -> WatchCreateRequest? {
    switch delivery {
    case .events(let revision, let events):
      past?.take(events, upTo: revision, view, now: now)
      if past?.isOver == true { endPast() }
      return nil
    // A compaction keeps the store's state at `oldest`, but not the one before it: changes come
    // with what they replaced from the next revision on.
    case .compacted(let oldest): return readPast(after: oldest, watch)
    case .ended:
      past = nil
      return nil
    }
  }

  /// Kinds that are answered as their text, and whose content no admission asks for. Events are
  /// selected by what they say, many at a time.
  static let kindsAsText: Set<Kind> = [.configMap, .customResourceDefinition, .secret]

  /// Returns the unreadable keys that were found since the last call.
  mutating func takeNewlyUnreadable() -> [UnreadableKey] {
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
          let new = try StoredObject.listed(value, asText: Self.kindsAsText, sharing: subtrees)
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
    labels.take(applied)
    return applied
  }
}
