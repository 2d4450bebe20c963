import Base
import EtcdAPI
import Informers
import JSON
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore

/// Loads the changes that preceded the initial list, in the background. Watch clients of a stopped
/// API server can then resume here without a gap, and other clients need not wait.
struct WatchHistoryLoader: Sendable {
  /// The revision of the list, which is the last revision to load.
  let end: Int64
  /// The changes that were read so far, up to `informer.revision`.
  private(set) var loadedChanges: RecentChangeBuffer
  private(set) var informer = Informer(KeyCollection.registry.prefix)
  /// The latest loaded version of each object, which is usually the old version in its next change.
  private var versions: [ObjectKey: CachedObjectChange.Version] = [:]
  /// The ResourceQuotas that changed at revision `end`.
  private let quotas: [StoredObject]
  private var subtrees = SubtreeInterner.forAPIObjects

  /// Creates a reader that fills the empty `window`. `view` must be the list at revision `end`.
  init(upTo end: Int64, _ view: ClusterView, into window: RecentChangeBuffer) {
    self.end = end
    self.loadedChanges = window
    quotas = view.objects(.resourceQuota).filter { $0.modRevision == end }
  }

  var isFinished: Bool { informer.revision >= end }

  /// Returns nil if there are no revisions between `revision` and `end`.
  mutating func begin(after revision: Int64, _ watch: StoreWatchID) -> WatchCreateRequest? {
    guard revision < end else {
      loadedChanges.restart(at: end, quotas: quotas)
      return nil
    }
    loadedChanges.restart(at: revision)
    versions = [:]
    let request = informer.startReplay(after: revision, watch)
    informer.requireRevision(end)
    return request
  }

  /// Objects that `view` has already decoded are reused.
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
      loadedChanges.append(CachedObjectChange(key, revision: change.revision, old: old, new: new))
    }
  }

  mutating func dueAction(_ now: Instant) -> Informer.Action? { informer.dueAction(now: now) }

  private mutating func version(
    of value: KeyValue, _ key: ObjectKey, _ view: ClusterView
  ) -> CachedObjectChange.Version? {
    let selectable = SelectableFields[key.kind]
    if let known = view[key], known.modRevision == value.modRevision {
      return CachedObjectChange.Version(known, selectable)
    }
    let object = try? StoredObject(
      decoding: value, keepsText: true, asText: WatchCache.kindsAsText, sharing: &subtrees)
    return object.map { CachedObjectChange.Version($0, selectable) }
  }
}
