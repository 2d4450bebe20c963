import Base
public import EtcdAPI
import Protobuf

/// A range that is read over several turns, all at the revision at which it began.
///
/// While it is open no compaction removes what it has yet to read: end it by reading to its end or
/// by `abandonRange`.
public struct IncrementalRangeRead {
  let request: RangeRequest
  let range: KeyRange
  let revision: Int64
  /// The first key that was not looked at; nil once there is no need to look further.
  fileprivate var next: Bytes?
  /// How many keys were looked at.
  public fileprivate(set) var scannedKeyCount = 0
  /// How many of them passed the filters.
  fileprivate var accepted = 0
  /// The keys that were looked at are not all of the range.
  fileprivate var isTruncated = false
  fileprivate var sorter: RangeSorter?
  /// The response, which is whole once the reading is finished.
  public fileprivate(set) var response: RangeResult
  public fileprivate(set) var isFinished = false

  /// Sorting a key takes about as long as reading so many.
  fileprivate static let sortingCost = 4
}

extension KeySpace {
  /// Returns about how many keys have to be looked at to answer a range.
  public func keysToRead(for request: RangeRequest) -> Int {
    let range = KeyRange(key: request.key, rangeEnd: request.rangeEnd)
    return min(request.readLimit, count(range, at: revision, current: revision))
  }

  /// Begins to read the keys of a range, which was checked by `RequestCheck.range`. A single key
  /// and a count need no steps: `range` answers those.
  public mutating func startRange(
    _ request: RangeRequest, identity: ClientIdentity?, header: ResponseHeader
  ) throws(KVError) -> IncrementalRangeRead {
    precondition(!request.rangeEnd.isEmpty && !request.countOnly, "there are keys to read")
    if let permissions = try permissions(identity) { try check(request, permissions) }
    let readRevision = try readRevision(request, current: revision)
    let range = KeyRange(key: request.key, rangeEnd: request.rangeEnd).detached
    var (head, response) = (ResponseWriter(header), RangeResult(isKeysOnly: request.keysOnly))
    head.writeHeader(revision)
    response.head = head.buffer.take()
    pinnedRevisions.append(readRevision)
    return IncrementalRangeRead(
      request: request, range: range, revision: readRevision, next: range.start,
      sorter: request.isSorted ? RangeSorter(request) : nil, response: response)
  }

  /// Reads on over at most `keysMax` keys.
  public mutating func continueRange(_ rangeRead: inout IncrementalRangeRead, keysMax: Int) {
    precondition(!rangeRead.isFinished && keysMax > 0, "an open range is read in steps")
    let keys =
      rangeRead.sorter == nil ? keysMax : max(1, keysMax / IncrementalRangeRead.sortingCost)
    if let next = rangeRead.next {
      scan(&rangeRead, from: next, keys: keys)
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
      ? count(rangeRead.range, at: rangeRead.revision, current: revision)
      : rangeRead.scannedKeyCount
    var tail = ByteBuffer()
    if rangeRead.accepted > rangeRead.request.responseLimit { tail.write(varint: 1, field: 3) }
    if count > 0 { tail.write(varint: UInt64(count), field: 4) }
    rangeRead.response.tail = tail.take()
    abandonRange(rangeRead)
    rangeRead.isFinished = true
  }

  /// Looks at the next keys, and takes or sorts those that pass the filters.
  private func scan(_ rangeRead: inout IncrementalRangeRead, from next: Bytes, keys: Int) {
    let isNewest = rangeRead.revision == revision
    let (responseLimit, readLimit) = (rangeRead.request.responseLimit, rangeRead.request.readLimit)
    var values: [UInt64] = []
    var cursor = tree.cursor(from: next, to: rangeRead.range.end)
    let hasMore = tree.read(&cursor, limit: keys, countedOnly: isNewest, into: &values)
    for value in values {
      let ordinal = value & ~KeyTree.uncounted
      let record =
        isNewest ? log.record(ordinal) : log.record(from: ordinal, at: rangeRead.revision)
      guard let record else { continue }
      rangeRead.scannedKeyCount += 1
      guard rangeRead.request.accepts(record) else { continue }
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

  /// Gives up a reading that is not finished.
  public mutating func abandonRange(_ rangeRead: IncrementalRangeRead) {
    guard !rangeRead.isFinished else { return }
    guard let pin = pinnedRevisions.firstIndex(of: rangeRead.revision) else {
      preconditionFailure("a reading that was not begun here, or ended twice")
    }
    pinnedRevisions.remove(at: pin)
  }
}
