import Base
import EtcdAPI

/// The deletion of a key range, which may be applied in several parts but creates one revision.
struct RangeDeletion {
  let request: DeleteRangeRequest
  var write: WriteContext
  /// The first key not yet processed, or nil if none remains.
  fileprivate var next: Bytes?
  fileprivate var count = 0
  /// The deleted records, if the client requested previous values.
  fileprivate var previous: [LogRecord] = []

  init(_ request: DeleteRangeRequest, in write: WriteContext) {
    (self.request, self.write, next) = (request, write, request.key)
  }
}

extension KeySpace {
  /// Deletes at most `keysMax` more keys. When none remains, writes the response and returns true.
  mutating func continueDeletion(
    _ deletion: inout RangeDeletion, keysMax: Int, _ writer: inout ResponseWriter,
    _ form: ResponseWriter.HeaderForm
  ) -> Bool {
    for value in nextIndexValues(of: &deletion, keysMax: keysMax) {
      guard let record = log.record(value) else {
        preconditionFailure("the index names a record that the log lacks")
      }
      deleteKey(record, &deletion.write)
      deletion.count += 1
      if deletion.request.prevKv && writer.isEnabled { deletion.previous.append(record) }
    }
    guard deletion.next == nil else { return false }
    counters.deletes += 1
    writer.writeHeader(visibleRevision(deletion.write), form)
    writer.write(Int64(deletion.count), field: 2)
    for record in deletion.previous { writer.write(record, field: 3) }
    return true
  }

  /// Returns the key index's values for the next keys to delete, and advances `deletion` past them.
  private func nextIndexValues(of deletion: inout RangeDeletion, keysMax: Int) -> [UInt64] {
    guard let start = deletion.next.take() else { return [] }
    let range = KeyRange(key: start, rangeEnd: deletion.request.rangeEnd)
    if range.isSingle { return currentRecordOrdinal(of: start).map { [$0] } ?? [] }
    var values: [UInt64] = []
    var cursor = tree.cursor(from: start, to: range.end)
    if tree.readValues(&cursor, limit: keysMax, countedOnly: true, into: &values) {
      deletion.next = tree.key(at: cursor)
    }
    return values
  }

  /// Deletes a key, given its newest record.
  mutating func deleteKey(_ record: LogRecord, _ write: inout WriteContext) {
    let key = record.key
    _ = tree.set(key, to: log.nextOrdinal | KeyTree.uncounted)
    lessor.detach(key, from: record.knownFields.lease)
    let change = LogChange(
      main: write.main, sub: write.sub, key: key, previous: record.ordinal, put: nil)
    log.append(change, wall: wall, user: write.user)
    write.sub += 1
  }
}
