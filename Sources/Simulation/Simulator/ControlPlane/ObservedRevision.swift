import Base
import EtcdAPI
import Objects
import ReconcilerKit

/// One store revision, as changes to API objects. The checkers receive these in order.
struct ObservedRevision {
  struct Change {
    let key: StoreKey
    let old: StoredObject?
    let new: StoredObject?
    /// The value's length, or 0 if the key was deleted.
    let bytes: Int
  }

  let revision: Int64
  let at: Instant
  let changes: [Change]
  /// The cluster state after the changes.
  let view: ClusterView
  /// The Txns that may have created this revision; empty for a lease expiry.
  let authors: [TxnTracker.TrackedTxn]

  var isWrittenByUser: Bool { !authors.isEmpty && authors.allSatisfy { $0.writer == .user } }

  /// Returns the previous state of the pod that this revision deletes, if the revision also creates
  /// an Event with this reason.
  func deletedPod(withEvent reason: String) -> StoredObject? {
    guard changes.contains(where: { $0.createdEvent?.reason == reason }) else { return nil }
    return changes.first { $0.kind == .pod && $0.isDeletion }?.old
  }

  var logLine: String {
    let descriptions = changes.map { change in
      let key = change.key.bytes.text
      guard let new = change.new else { return "-\(key)" }
      let sign = change.created == nil ? "~" : "+"
      let deletionSuffix = new.meta.isBeingDeleted ? " on its way out" : ""
      let pod = new.pod.map { " \($0.node) \($0.phase.rawValue) ready=\($0.isReady)" } ?? ""
      let event = change.kind == .event ? " " + CoreV1.Event(new).message : ""
      return "\(sign)\(key)\(pod)\(deletionSuffix)\(event)"
    }
    let writers = authors.map { "\($0.writer)" }
    return "\(at.milliseconds) r\(revision) \(writers.joined(separator: "|")) "
      + descriptions.joined(separator: " ")
  }
}

extension ObservedRevision.Change {
  var kind: Kind? {
    if case .object(let key) = key { key.kind } else { nil }
  }

  /// The new object, if this change created it, possibly replacing one with the same name.
  var created: StoredObject? {
    guard let new, old?.createRevision != new.createRevision else { return nil }
    return new
  }

  var createdEvent: CoreV1.Event? { kind == .event ? created.map(CoreV1.Event.init) : nil }

  /// Whether this change started the object's deletion, or deleted it immediately.
  var isDeletion: Bool {
    guard let old, !old.meta.isBeingDeleted else { return false }
    return new.map { $0.meta.isBeingDeleted || $0.createRevision != old.createRevision } ?? true
  }
}

/// Checks an invariant of the store's history, one revision at a time.
protocol HistoryChecker {
  /// The name used in reports, such as `surge`.
  static var name: String { get }
  mutating func findViolation(_ moment: ObservedRevision) -> String?
}
