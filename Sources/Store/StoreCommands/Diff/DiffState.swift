import Base
import EtcdAPI

/// A copy of the compared keys. Each update returns the rows that it changed.
struct DiffState {
  let target: DiffTarget
  /// Entries by group, and by their name within the group.
  private var groups: [Bytes: [Bytes: KeyValue]] = [:]

  /// A put, or a deletion if `entry` is nil.
  typealias Change = (key: Bytes, entry: KeyValue?)

  /// A changed row and its previous content, which is nil for a new row.
  typealias Update = (row: DiffRow, previous: DiffRow?)

  init(_ target: DiffTarget) {
    self.target = target
  }

  /// Replaces all entries with the result of a complete read.
  mutating func replace(with entries: [KeyValue]) -> [Update] {
    let deletions: [Change] = groups.values.flatMap(\.values).map { ($0.key, nil) }
    return apply(deletions + entries.map { ($0.key, $0) })
  }

  /// Applies changes and compares only the affected groups again. Returns the changed rows, ordered
  /// by group.
  mutating func apply(_ changes: [Change]) -> [Update] {
    var before: [Bytes: [DiffRow]] = [:]
    for (key, entry) in changes {
      guard let (group, name) = target.groupAndName(of: key) else { continue }
      if before[group] == nil { before[group] = target.diffRows(of: group, groups[group] ?? [:]) }
      groups[group, default: [:]][name] = entry
      if groups[group]?.isEmpty == true { groups[group] = nil }
    }
    return before.keys.sorted().flatMap { group in
      Self.updates(from: before[group] ?? [], to: target.diffRows(of: group, groups[group] ?? [:]))
    }
  }

  private static func updates(from old: [DiffRow], to new: [DiffRow]) -> [Update] {
    func identity(_ row: DiffRow) -> [Bytes] { [Bytes(row.kind.rawValue), row.id] }
    var remaining = Dictionary(old.map { (identity($0), $0) }) { first, _ in first }
    var updates: [Update] = []
    for row in new {
      let previous = remaining.removeValue(forKey: identity(row))
      if previous != row { updates.append((row, previous)) }
    }
    return updates + old.filter { remaining[identity($0)] != nil }.map { ($0.removed, $0) }
  }
}
