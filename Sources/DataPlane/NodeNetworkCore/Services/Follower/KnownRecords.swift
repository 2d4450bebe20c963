import Base
public import NetworkModel
import Objects

/// Remembers the records that a reader was given, to turn a new list into the changes it means.
public struct KnownRecords: Sendable {
  private var records: [NetworkKey: NetworkChange] = [:]

  public init() {}

  /// Returns the removals of the records that `list` lacks, then its new and changed ones.
  public mutating func replace(with list: [NetworkChange]) -> [NetworkChange] {
    var former = records
    records = Dictionary(minimumCapacity: list.count)
    for record in list { take(record) }
    if former.isEmpty { return list }
    let written = list.filter { former.removeValue(forKey: $0.key) != $0 }
    let gone = former.keys.map { (key: $0, order: $0.bytes) }.sorted { $0.order < $1.order }
    return gone.map { NetworkChange(removing: $0.key) } + written
  }

  mutating func take(_ change: NetworkChange) {
    let key = change.key
    records[key] = change == NetworkChange(removing: key) ? nil : change
  }
}
