import Base
import EtcdAPI

extension KeySpace {
  /// Returns the revision at which a range reads. `current` is the newest visible revision.
  func resolveReadRevision(_ request: RangeRequest, current: Int64) throws(KVError) -> Int64 {
    guard request.revision > 0 else { return current }
    if request.revision > current { throw .futureRevision }
    // The state at the compacted revision itself is still complete.
    if request.revision < compacted { throw .compacted }
    return request.revision
  }

  /// Writes a RangeResponse at `readRevision`, which the caller must have validated.
  func writeRangeFromLog(
    _ request: RangeRequest, at readRevision: Int64, current: Int64, _ writer: inout ResponseWriter,
    _ form: ResponseWriter.HeaderForm
  ) {
    guard writer.isEnabled, form == .full || writer.checkRangeFitsResponse() else { return }
    let range = KeyRange(key: request.key, rangeEnd: request.rangeEnd)
    writer.writeHeader(current, form)
    if request.countOnly {
      writer.write(Int64(countKeys(range, at: readRevision, current: current)), field: 4)
      return
    }
    if range.isSingle, !request.isFiltered, !request.keysOnly {
      guard let record = record(of: range.start, at: readRevision) else { return }
      record.writeKeyValue(into: &writer.buffer, field: 2)
      return writer.write(Int64(1), field: 4)
    }
    var records = records(range, at: readRevision, current: current, limit: request.readLimit)
    let count =
      records.count < request.readLimit
      ? records.count : self.countKeys(range, at: readRevision, current: current)
    if request.isFiltered { records.removeAll { !request.passesRevisionFilters($0) } }
    let more = records.count > request.responseLimit
    if request.isSorted {
      var ordering = RangeSorter(request)
      for record in records { ordering.add(record) }
      records = []
      while !ordering.isEmpty { if let record = ordering.next() { records.append(record) } }
    }
    for record in records.prefix(request.responseLimit) {
      if request.keysOnly {
        record.writeWithoutValue(into: &writer.buffer, field: 2)
      } else {
        record.writeKeyValue(into: &writer.buffer, field: 2)
      }
    }
    writer.write(more, field: 3)
    writer.write(Int64(count), field: 4)
  }

  /// Returns the newest records at `revision` of at most `limit` keys in a range, in key order.
  func records(_ range: KeyRange, at revision: Int64, current: Int64, limit: Int) -> [LogRecord] {
    if range.isSingle { return record(of: range.start, at: revision).map { [$0] } ?? [] }
    let isNewest = revision == current
    var records: [LogRecord] = []
    var values: [UInt64] = []
    var cursor = tree.cursor(from: range.start, to: range.end)
    var hasMore = true
    while hasMore && records.count < limit {
      values.removeAll(keepingCapacity: true)
      hasMore = tree.readValues(
        &cursor, limit: min(1024, limit - records.count), countedOnly: isNewest, into: &values)
      for value in values {
        let ordinal = value & ~KeyTree.uncounted
        let record = isNewest ? log.record(ordinal) : log.newestRecord(from: ordinal, at: revision)
        if let record { records.append(record) }
      }
    }
    return records
  }

  /// Returns the ordinal of a key's newest record, or nil if the key does not exist or is deleted.
  func currentRecordOrdinal(of key: Bytes) -> UInt64? {
    tree.find(key).flatMap { $0 & KeyTree.uncounted == 0 ? $0 : nil }
  }

  /// Returns a key's newest record at `revision`, or nil if the key did not exist.
  func record(of key: Bytes, at revision: Int64) -> LogRecord? {
    guard let value = tree.find(key) else { return nil }
    return log.newestRecord(from: value & ~KeyTree.uncounted, at: revision)
  }

  /// Returns the number of keys in a range at `revision`.
  ///
  /// At the current revision, this is O(log n) using order statistics. For an earlier revision, it
  /// corrects the current count by the later changes, if they are few compared to the keys.
  func countKeys(_ range: KeyRange, at revision: Int64, current: Int64) -> Int {
    if range.isSingle { return record(of: range.start, at: revision) == nil ? 0 : 1 }
    let now = tree.countEntries(from: range.start, to: range.end)
    if revision == current { return now }
    let since = log.ordinal(atOrAfterRevision: revision + 1)
    guard log.nextOrdinal - since <= UInt64(64 + tree.count / 8) else {
      return records(range, at: revision, current: current, limit: .max).count
    }
    return now + keyCountDifference(range, from: since, at: revision)
  }

  /// Returns the number of keys at `revision` minus the current number, by scanning the later
  /// changes.
  private func keyCountDifference(_ range: KeyRange, from since: UInt64, at revision: Int64) -> Int
  {
    var change = 0
    guard var location = log.recordLocation(atOrAfter: since) else { return 0 }
    while location.segment < log.segments.count {
      let segment = log.segments[location.segment]
      while location.slot < segment.count {
        let record = segment.record(location.slot)
        location.slot += 1
        let key = record.key
        guard range.contains(key) else { continue }
        let previous = log.record(record.previous)
        // Use only a key's first change after `revision`, because its previous record is the key's
        // state at `revision`.
        if let previous, previous.main > revision { continue }
        if let previous, !previous.isTombstone { change += 1 }
        if currentRecordOrdinal(of: key) != nil { change -= 1 }
      }
      location = (location.segment + 1, 0)
    }
    return change
  }
}
