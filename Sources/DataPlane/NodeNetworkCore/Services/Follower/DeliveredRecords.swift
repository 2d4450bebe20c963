import Base
public import NetworkModel
import Objects

/// The network records last sent to a proxy or DNS server, used to turn a relist into changes.
public struct DeliveredRecords: Sendable {
  private var records: [NetworkRecordKey: NetworkChange] = [:]

  public init() {}

  /// Returns deletions for the records missing from `list`, followed by its new and changed
  /// records.
  public mutating func replaceRecords(with list: [NetworkChange]) -> [NetworkChange] {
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
