import JSON
import Objects

/// Checks the invariants of stored objects: they contain no resourceVersion, the UID never changes,
/// a deletion is never undone, and the generation never decreases.
struct ObjectInvariantChecker: HistoryChecker {
  static let name = "object"

  mutating func findViolation(_ moment: ObservedRevision) -> String? {
    for change in moment.changes where change.kind != nil {
      guard let new = change.new else { continue }
      if new.json["metadata"]?["resourceVersion"] != nil {
        return "\(new.meta.name) holds a resourceVersion"
      }
      if new.meta.uid.isEmpty { return "\(new.meta.name) has no uid" }
      guard let old = change.old, old.createRevision == new.createRevision else { continue }
      if old.meta.uid != new.meta.uid { return "\(new.meta.name) has another uid" }
      if old.meta.isBeingDeleted, !new.meta.isBeingDeleted {
        return "\(new.meta.name) comes back from its way out"
      }
      if new.meta.generation < old.meta.generation {
        return "\(new.meta.name) falls back to generation \(new.meta.generation)"
      }
    }
    return nil
  }
}
