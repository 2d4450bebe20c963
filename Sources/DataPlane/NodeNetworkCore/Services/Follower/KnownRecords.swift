import Base
public import NetworkModel
import Objects

/// Remembers the records that a reader was given, to turn a new list into the changes it means.
public struct KnownRecords: Sendable {
  private var records: [NetworkKey: NetworkChange] = [:]

  public init() {}

  /// Returns the removals of the records that `list` lacks, then its new and changed ones.
  public mutating func replace(with list: [NetworkChange]) -> [NetworkChange] {
    var previous = records
    records = Dictionary(minimumCapacity: list.count)
    for record in list { apply(record) }
    if previous.isEmpty { return list }
    let written = list.filter { previous.removeValue(forKey: $0.key) != $0 }
    let removed = previous.keys.map { (key: $0, order: $0.bytes) }.sorted { $0.order < $1.order }
    return removed.map { NetworkChange(removing: $0.key) } + written
  }

  mutating func apply(_ change: NetworkChange) {
    let key = change.key
    records[key] = change == NetworkChange(removing: key) ? nil : change
  }
}
