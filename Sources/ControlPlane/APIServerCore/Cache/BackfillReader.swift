import Base
import EtcdAPI
import Informers
import JSON
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore

/// Reads, behind a view that is listed already, the changes that led to it: clients of an API
/// server that ended go on here without a gap, and the others need not wait for that.
struct BackfillReader: Sendable {
  /// Where the view began: the last revision that is read.
  let end: Int64
  /// The changes that were read so far, up to `informer.revision`.
  private(set) var window: ChangeWindow
  private(set) var informer = Informer(Collection.registry.prefix)
  /// Each object as its last change left it: mostly what the next one replaces.
  private var versions: [ObjectKey: PastChange.Version] = [:]
  /// Quotas that changed at `end`.
  private let quotas: [StoredObject]
  private var subtrees = SharedSubtrees.forAPIObjects

  /// Reads what led to `view`, which is as it was listed at `end`, into `window`, which is empty.
  init(upTo end: Int64, _ view: ClusterView, into window: ChangeWindow) {
    self.end = end
    self.window = window
    quotas = view.objects(.resourceQuota).filter { $0.modRevision == end }
  }

  /// Everything is read.
  var isFinished: Bool { informer.revision >= end }

  /// Nil where nothing is left between the two revisions.
  mutating func begin(after revision: Int64, _ watch: StoreWatchID) -> WatchCreateRequest? {
    guard revision < end else {
      window.restart(at: end, quotas: quotas)
      return nil
    }
    window.restart(at: revision)
    versions = [:]
    let request = informer.startReplay(after: revision, watch)
    informer.requireRevision(end)
    return request
  }

  /// `view`: it has most of the objects decoded already.
  mutating func apply(_ events: [Event], upTo revision: Int64, _ view: ClusterView, now: Instant) {
    for change in informer.handle(events: events, upTo: revision, now: now)
    where change.revision <= end {
      guard case .object(let key)? = StoreKey(change.key) else { continue }
      let old = versions[key] ?? change.previous.flatMap { version(of: $0, key, view) }
      let new = change.value.flatMap { version(of: $0, key, view) }
      // An unreadable value is not a deletion.
      if change.value != nil, new == nil {
        versions[key] = old
        continue
      }
      versions[key] = new
      guard old != nil || new != nil else { continue }
      window.append(PastChange(key, revision: change.revision, old: old, new: new))
    }
  }

  mutating func due(_ now: Instant) -> Informer.Action? { informer.dueAction(now: now) }

  /// The object that the store held; nil for one that cannot be decoded.
  private mutating func version(
    of value: KeyValue, _ key: ObjectKey, _ view: ClusterView
  ) -> PastChange.Version? {
    let selectable = SelectableFields[key.kind]
    if let known = view[key], known.modRevision == value.modRevision {
      return PastChange.Version(known, selectable)
    }
    let object = try? StoredObject(
      decoding: value, keepsText: true, asText: WatchCache.kindsAsText, sharing: &subtrees)
    return object.map { PastChange.Version($0, selectable) }
  }
}
