import Base
import Objects

/// One change of an object, retained for watches. It is a class so that unused capacity in
/// `RecentChangeBuffer` costs only one word for each slot.
final class CachedObjectChange: Sendable {
  let revision: Int64
  let key: ObjectKey
  /// Nil if the object was created.
  let old: Version?
  /// Nil if the object was deleted.
  let new: Version?

  struct Version: Sendable {
    let value: Bytes
    /// Most changes are never matched against a selector, and so need not be parsed.
    private let deferredAttributes: LazilyComputed<SelectableAttributes>

    var attributes: SelectableAttributes { deferredAttributes.value }

    init(_ object: StoredObject, _ selectable: SelectableFields) {
      value = object.value ?? object.json.bytes
      deferredAttributes = LazilyComputed { SelectableAttributes(object, selectable) }
    }
  }

  init(_ key: ObjectKey, revision: Int64, old: Version?, new: Version?) {
    self.key = key
    self.revision = revision
    self.old = old
    self.new = new
  }

  /// Fails for a key that is not an API object's.
  convenience init?(_ change: ObjectChange) {
    guard let key = (change.new ?? change.old)?.objectKey else { return nil }
    let selectable = SelectableFields[key.kind]
    self.init(
      key, revision: change.revision, old: change.old.map { Version($0, selectable) },
      new: change.new.map { Version($0, selectable) })
  }

  /// Creates a change for the last usage update of a quota whose previous version is unknown. The
  /// quota serves as both versions, because a usage update does not change the fields that
  /// selectors match.
  convenience init?(charged quota: StoredObject) {
    self.init(ObjectChange(revision: quota.modRevision, old: quota, new: quota))
  }

  var bytes: Int { (old?.value.count ?? 0) + (new?.value.count ?? 0) + 512 }
}

/// The most recent changes of all objects, numbered consecutively. They serve watches that lag
/// behind or start from an older revision. This window is limited in count and in bytes.
struct RecentChangeBuffer: Sendable {
  /// The window contains every change after this revision.
  private(set) var startRevision: Int64 = 0
  /// The sequence number of the oldest change in the window.
  private(set) var first = 0
  private(set) var bytes = 0
  private var changes = Deque<CachedObjectChange>()
  /// The number of quota changes at `startRevision` that are not in the window.
  private var evictedQuotaChanges = quotasUnknown
  private let countMax: Int
  private let bytesMax: Int

  /// The value of `evictedQuotaChanges` if the count is unknown, which is treated as more than one.
  private static let quotasUnknown = 2

  init(countMax: Int, bytesMax: Int) {
    self.countMax = countMax
    self.bytesMax = bytesMax
  }

  /// The sequence number of the next change.
  var end: Int { first + changes.count }

  /// The change with this sequence number, which must be in the window.
  subscript(number: Int) -> CachedObjectChange { changes[number - first] }

  /// Empties the window, which then starts at `revision`. It reserves `countMax` change numbers for
  /// older changes that `prepend` may add. `quotas` are the quotas that changed at this revision,
  /// or nil if unknown.
  mutating func restart(at revision: Int64, quotas: [StoredObject]? = nil) {
    first = end + countMax
    changes.removeAll()
    bytes = 0
    startRevision = revision
    evictedQuotaChanges = quotas == nil ? Self.quotasUnknown : 0
    for quota in quotas ?? [] {
      if let change = CachedObjectChange(charged: quota) { append(change) }
    }
  }

  /// Prepends as many of the newest changes up to `revision` as fit. Does nothing if the window no
  /// longer starts at `revision`.
  mutating func prepend(with past: RecentChangeBuffer, upTo revision: Int64) {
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

  mutating func append(_ change: CachedObjectChange) {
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

  /// Returns the sequence number of the first change after `revision`, or nil if some later changes
  /// have been evicted.
  func firstChangeNumber(after revision: Int64) -> Int? {
    guard revision >= startRevision else { return nil }
    var (low, high) = (0, changes.count)
    while low < high {
      let middle = (low + high) / 2
      if changes[middle].revision <= revision { low = middle + 1 } else { high = middle }
    }
    return first + low
  }

  /// Returns where a watch of `kind` resumes after `revision`, or nil if changes have been evicted.
  /// Changes up to the returned `after` revision are not sent.
  ///
  /// All quotas that limit one object are updated in one revision (`QuotaAdmission`). A client that
  /// disconnected between these events knows the revision but has missed some of them. So all of
  /// them are sent again, even by a server that started at that revision.
  func resumePoint(after revision: Int64, of kind: Kind) -> (number: Int, after: Int64)? {
    guard let number = firstChangeNumber(after: revision) else { return nil }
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
