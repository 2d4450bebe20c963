import Base
import Protobuf

/// One batch of log records, and their encoded events for the watchers.
struct WatchRecordBatch {
  var records: [LogRecord] = []
  /// The encoded events. Each record is encoded at most once with its previous value and once
  /// without.
  var encoded = ByteBuffer()
  private var plain: [Range<Int>] = []
  private var withPrevious: [Range<Int>] = []
  /// The linked lists of events per watcher: a record index and the next link.
  private(set) var links: [(record: Int, next: Int)] = []
  /// The `WatcherRegistry` slots of the watchers that have events, in order of their first event.
  var touched: [Int] = []

  mutating func add(_ record: LogRecord) -> Int {
    records.append(record)
    plain.append(0..<0)
    withPrevious.append(0..<0)
    return records.count - 1
  }

  mutating func assignRecord(_ record: Int, to slot: Int, of hub: inout WatcherRegistry) {
    links.append((record, -1))
    let link = links.count - 1
    let last = hub.watchers[slot].lastEvent
    if last < 0 {
      hub.watchers[slot].firstEvent = link
      touched.append(slot)
    } else {
      links[last].next = link
    }
    hub.watchers[slot].lastEvent = link
  }

  /// Reserves space to encode each record that has a watcher once, so that earlier events are not
  /// copied as `encoded` grows.
  mutating func reserveEncodedEvents() {
    var (bytes, last) = (0, -1)
    for link in links where link.record != last {
      last = link.record
      bytes += records[last].bodyLength + Self.eventFramingBytes
    }
    encoded.reserve(bytes)
  }

  /// An upper bound for an event's type, and the tag and length of its KeyValue.
  private static let eventFramingBytes = 8

  /// Returns the range of a record's encoded event, encoding it on first use.
  mutating func encodedEventRange(
    _ position: Int, for watcher: borrowing Watcher, compacted: Int64, log: borrowing RevisionLog
  ) -> Range<Int> {
    let wantsPrevious = watcher.wantsPrevious
    let known = wantsPrevious ? withPrevious[position] : plain[position]
    if !known.isEmpty, !watcher.wantsOrigin { return known }
    let record = records[position]
    let start = encoded.count
    if record.isTombstone { encoded.write([0x08, 0x01]) }
    record.writeKeyValue(into: &encoded, field: 2)
    // A compacted previous value is omitted, even if it has not been physically removed yet.
    if wantsPrevious, record.main > compacted {
      // As in etcd, the previous value is the one at the preceding revision, even if one Txn
      // changed the key twice.
      var previous = log.record(record.previous)
      while let same = previous, same.main == record.main { previous = log.record(same.previous) }
      if let previous, !previous.isTombstone { previous.writeKeyValue(into: &encoded, field: 3) }
    }
    // Few watchers request the time and author of a write, so such events are not cached for other
    // watchers.
    if watcher.wantsOrigin {
      encoded.write(varint: UInt64(bitPattern: record.wallMilliseconds), field: 1000)
      encoded.write(bytes: record.user, field: 1001)
      return start..<encoded.count
    }
    let range = start..<encoded.count
    if wantsPrevious { withPrevious[position] = range } else { plain[position] = range }
    return range
  }
}

extension Watcher {
  func accepts(_ record: LogRecord) -> Bool {
    record.main >= nextRevision && !(record.isTombstone ? skipsDeletes : skipsPuts)
  }
}

/// The approximate work limit of one `deliverWatchEvents` call, in response bytes and scanned
/// records.
struct WatchDeliveryBudget {
  var bytes: Int
  var records: Int

  var isExhausted: Bool { bytes <= 0 || records <= 0 }
}
