import Base
import Objects

/// One object's step from one revision to the next, as watches tell it later. An object of its own:
/// a window that grows to twice its size then holds empty places of one word.
final class PastChange: Sendable {
  let revision: Int64
  let key: ObjectKey
  /// Nil for one that came.
  let old: Version?
  /// Nil for one that went.
  let new: Version?

  /// What is kept of an object to tell of it later: its text, and what selectors ask.
  struct Version: Sendable {
    let value: Bytes
    /// Most changes are never matched against a selector, and so need not be parsed.
    private let deferredAttributes: Deferred<SelectableAttributes>

    var attributes: SelectableAttributes { deferredAttributes.value }

    init(_ object: StoredObject, _ selectable: SelectableFields) {
      value = object.value ?? object.json.bytes
      deferredAttributes = Deferred { SelectableAttributes(object, selectable) }
    }
  }

  init(_ key: ObjectKey, revision: Int64, old: Version?, new: Version?) {
    self.key = key
    self.revision = revision
    self.old = old
    self.new = new
  }

  /// Nil for a key that is no API object's.
  convenience init?(_ change: ObjectChange) {
    guard let key = (change.new ?? change.old)?.objectKey else { return nil }
    let selectable = SelectableFields[key.kind]
    self.init(
      key, revision: change.revision, old: change.old.map { Version($0, selectable) },
      new: change.new.map { Version($0, selectable) })
  }

  /// A quota as it was charged last, of which no more is known: that leaves what selectors ask as
  /// it was.
  convenience init?(charged quota: StoredObject) {
    self.init(ObjectChange(revision: quota.modRevision, old: quota, new: quota))
  }

  var bytes: Int { (old?.value.count ?? 0) + (new?.value.count ?? 0) + 512 }
}

/// The last changes of all objects, each with a number of its own: what a watch that lags behind,
/// or comes with an older revision, is told from. Bounded by their number and by their bytes.
struct ChangeWindow: Sendable {
  /// Every change after it is held.
  private(set) var startRevision: Int64 = 0
  /// The number of the oldest change that is held.
  private(set) var first = 0
  private(set) var bytes = 0
  private var changes = Deque<PastChange>()
  /// Changes of quotas at `startRevision` that are not held.
  private var evictedQuotaChanges = quotasUnknown
  private let countMax: Int
  private let bytesMax: Int

  /// There may have been several.
  private static let quotasUnknown = 2

  init(countMax: Int, bytesMax: Int) {
    self.countMax = countMax
    self.bytesMax = bytesMax
  }

  /// The number that the next change gets.
  var end: Int { first + changes.count }

  /// A change that is held.
  subscript(number: Int) -> PastChange { changes[number - first] }

  /// Nothing up to `revision` can be told, until `prepend` brings it. As many numbers are left free
  /// for that as there may be changes. `quotas`: those that changed at this revision; nil where
  /// that is not known.
  mutating func restart(at revision: Int64, quotas: [StoredObject]? = nil) {
    first = end + countMax
    changes.removeAll()
    bytes = 0
    startRevision = revision
    evictedQuotaChanges = quotas == nil ? Self.quotasUnknown : 0
    for quota in quotas ?? [] {
      if let change = PastChange(charged: quota) { append(change) }
    }
  }

  /// Puts the changes that led to `revision`, where the window began, in front of its own: the
  /// newest, as many as there is room for. A window that has moved on since is left as it is.
  mutating func prepend(with past: ChangeWindow, upTo revision: Int64) {
    guard startRevision == revision else { return }
    var older = past.changes
    while let change = older.popLast() {
      guard changes.count < countMax, bytes + change.bytes <= bytesMax else {
        (startRevision, evictedQuotaChanges) = (change.revision, Self.quotasUnknown)
        return
      }
      changes.prepend(change)
      bytes += change.bytes
      first -= 1
    }
    (startRevision, evictedQuotaChanges) = (past.startRevision, past.evictedQuotaChanges)
  }

  mutating func append(_ change: PastChange) {
    changes.append(change)
    bytes += change.bytes
    while changes.count > countMax || bytes > bytesMax, let oldest = changes.popFirst() {
      bytes -= oldest.bytes
      if oldest.revision > startRevision { evictedQuotaChanges = 0 }
      if oldest.key.kind == .resourceQuota { evictedQuotaChanges += 1 }
      startRevision = oldest.revision
      first += 1
    }
  }

  /// The number of the first change after a revision; nil where some of them are gone.
  func number(after revision: Int64) -> Int? {
    guard revision >= startRevision else { return nil }
    var (low, high) = (0, changes.count)
    while low < high {
      let middle = (low + high) / 2
      if changes[middle].revision <= revision { low = middle + 1 } else { high = middle }
    }
    return first + low
  }

  /// Where a watch of a kind goes on that has been told everything up to a revision; nil where some
  /// of it is gone. `after`: what happened up to it is not told.
  ///
  /// Quotas that limit one object are charged in one revision (`QuotaAdmission`). A client whose
  /// connection broke between them knows the revision, but not all of them: it is told all again,
  /// by a server that began at this very revision too.
  func resumePoint(after revision: Int64, of kind: Kind) -> (number: Int, after: Int64)? {
    guard let number = number(after: revision) else { return nil }
    guard kind == .resourceQuota else { return (number, revision) }
    var start = number
    let evicted = revision == startRevision ? evictedQuotaChanges : 0
    var count = evicted
    while start > first, self[start - 1].revision == revision {
      start -= 1
      if self[start].key.kind == kind { count += 1 }
    }
    guard count > 1 else { return (number, revision) }
    return evicted == 0 ? (start, revision - 1) : nil
  }
}
