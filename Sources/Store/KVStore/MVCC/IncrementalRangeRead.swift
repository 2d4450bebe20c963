import Base
public import EtcdAPI
import Protobuf

/// A range that is read incrementally, entirely at the revision at which it started.
///
/// While it is open, compaction does not remove its unread records. End it by reading to the end or
/// with `cancelRangeRead`.
public struct IncrementalRangeRead {
  let request: RangeRequest
  let range: KeyRange
  let revision: Int64
  /// The first key not yet scanned, or nil if scanning is finished.
  fileprivate var next: Bytes?
  public fileprivate(set) var scannedKeyCount = 0
  /// The number of scanned keys that passed the filters.
  fileprivate var accepted = 0
  /// Whether scanning stopped before the end of the range.
  fileprivate var isTruncated = false
  fileprivate var sorter: RangeSorter?
  /// The response, which is complete once the read is finished.
  public fileprivate(set) var response: IncrementalRangeResponse
  public fileprivate(set) var isFinished = false

  /// The cost of sorting one key, in equivalent key reads.
  fileprivate static let sortingCost = 4
}

extension KeySpace {
  /// Returns approximately how many keys must be scanned to serve a range.
  public func estimatedKeysToScan(for request: RangeRequest) -> Int {
    let range = KeyRange(key: request.key, rangeEnd: request.rangeEnd)
    return min(request.readLimit, countKeys(range, at: revision, current: revision))
  }

  /// Starts reading a range that `RequestValidator.decodeValidRange` has validated. Single-key and
  /// count-only requests use `writeRangeResponse` instead.
  public mutating func startRangeRead(
    _ request: RangeRequest, identity: ClientIdentity?, header: ResponseHeader
  ) throws(KVError) -> IncrementalRangeRead {
    precondition(!request.rangeEnd.isEmpty && !request.countOnly, "there are keys to read")
    if let permissions = try permissions(identity) { try checkPermission(request, permissions) }
    let readRevision = try resolveReadRevision(request, current: revision)
    let range = KeyRange(key: request.key, rangeEnd: request.rangeEnd).detached
    var head = ResponseWriter(header)
    var response = IncrementalRangeResponse(isKeysOnly: request.keysOnly)
    head.writeHeader(revision)
    response.head = head.buffer.take()
    pinnedRevisions.append(readRevision)
    return IncrementalRangeRead(
      request: request, range: range, revision: readRevision, next: range.start,
      sorter: request.isSorted ? RangeSorter(request) : nil, response: response)
  }

  public mutating func continueRangeRead(_ rangeRead: inout IncrementalRangeRead, keysMax: Int) {
    precondition(!rangeRead.isFinished && keysMax > 0, "an open range is read in steps")
    let keys =
      rangeRead.sorter == nil ? keysMax : max(1, keysMax / IncrementalRangeRead.sortingCost)
    if let next = rangeRead.next {
      scanNextKeys(&rangeRead, from: next, keys: keys)
      if rangeRead.next != nil { return }
    }
    var budget = 2 * keys
    while rangeRead.sorter?.isEmpty == false {
      guard budget > 0 else { return }
      budget -= 1
      if let record = rangeRead.sorter?.next() { rangeRead.response.add(record) }
    }
    let count =
      rangeRead.isTruncated
      ? countKeys(rangeRead.range, at: rangeRead.revision, current: revision)
      : rangeRead.scannedKeyCount
    var tail = ByteBuffer()
    if rangeRead.accepted > rangeRead.request.responseLimit { tail.write(varint: 1, field: 3) }
    if count > 0 { tail.write(varint: UInt64(count), field: 4) }
    rangeRead.response.tail = tail.take()
    cancelRangeRead(rangeRead)
    rangeRead.isFinished = true
  }

  /// Scans the next keys, and adds those that pass the filters to the response or the sorter.
  private func scanNextKeys(_ rangeRead: inout IncrementalRangeRead, from next: Bytes, keys: Int) {
    let isNewest = rangeRead.revision == revision
    let (responseLimit, readLimit) = (rangeRead.request.responseLimit, rangeRead.request.readLimit)
    var values: [UInt64] = []
    var cursor = tree.cursor(from: next, to: rangeRead.range.end)
    let hasMore = tree.readValues(&cursor, limit: keys, countedOnly: isNewest, into: &values)
    for value in values {
      let ordinal = value & ~KeyTree.uncounted
      let record =
        isNewest ? log.record(ordinal) : log.newestRecord(from: ordinal, at: rangeRead.revision)
      guard let record else { continue }
      rangeRead.scannedKeyCount += 1
      guard rangeRead.request.passesRevisionFilters(record) else { continue }
      rangeRead.accepted += 1
      rangeRead.sorter?.add(record)
      let isPlain = rangeRead.sorter == nil
      if rangeRead.scannedKeyCount == readLimit || (isPlain && rangeRead.accepted > responseLimit) {
        (rangeRead.isTruncated, rangeRead.next) = (true, nil)
        return
      }
      if isPlain { rangeRead.response.add(record) }
    }
    rangeRead.next = hasMore ? tree.key(at: cursor) : nil
  }

  /// Cancels an unfinished read.
  public mutating func cancelRangeRead(_ rangeRead: IncrementalRangeRead) {
    guard !rangeRead.isFinished else { return }
    guard let pin = pinnedRevisions.firstIndex(of: rangeRead.revision) else {
      preconditionFailure("a reading that was not begun here, or ended twice")
    }
    pinnedRevisions.remove(at: pin)
  }
}
