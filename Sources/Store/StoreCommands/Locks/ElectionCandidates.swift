import Base
import EtcdAPI

/// The candidates of an election as an observer sees them.
struct ElectionCandidates {
  private var candidates: [Bytes: KeyValue] = [:]
  private var leader: KeyValue?

  /// Replaces all candidates, and returns the leader if it has changed.
  mutating func replace(with keys: [KeyValue]) -> KeyValue? {
    candidates = Dictionary(keys.map { ($0.key, $0) }) { first, _ in first }
    return leaderIfChanged()
  }

  /// Returns each new leader or new value of the leader, in order.
  mutating func apply(_ events: [Event]) -> [KeyValue] {
    var changes: [KeyValue] = []
    for (index, event) in events.enumerated() {
      guard let kv = event.kv else { continue }
      candidates[kv.key] = event.type == .delete ? nil : kv
      // A transaction is atomic, so determine the leader only after its last event.
      if index + 1 < events.count, events[index + 1].kv?.modRevision == kv.modRevision { continue }
      if let leader = leaderIfChanged() { changes.append(leader) }
    }
    return changes
  }

  private mutating func leaderIfChanged() -> KeyValue? {
    let oldest = candidates.values.min { ($0.createRevision, $0.key) < ($1.createRevision, $1.key) }
    defer { leader = oldest }
    return oldest == leader ? nil : oldest
  }
}
