import Base
public import EtcdAPI
import Protobuf

/// A range that is read over several turns, all at the revision at which it began.
///
/// While it is open no compaction removes what it has yet to read: end it by reading to its end or
/// by `abandonRange`.
public struct RangeReading {
  let request: RangeRequest
  let range: KeyRange
  let revision: Int64
  /// The first key that was not looked at; nil once there is no need to look further.
  fileprivate var next: Bytes?
  /// How many keys were looked at.
  public fileprivate(set) var keysSeen = 0
  /// How many of them passed the filters.
  fileprivate var accepted = 0
  /// The keys that were looked at are not all of the range.
  fileprivate var isCut = false
  fileprivate var ordering: RangeOrdering?
  /// The response, which is whole once the reading is finished.
  public fileprivate(set) var answer: RangeResult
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
  public mutating func beginRange(
    _ request: RangeRequest, identity: ClientIdentity?, header: ResponseHeader
  ) throws(KVError) -> RangeReading {
    precondition(!request.rangeEnd.isEmpty && !request.countOnly, "there are keys to read")
    if let permissions = try permissions(identity) { try check(request, permissions) }
    let readRevision = try readRevision(request, current: revision)
    let range = KeyRange(key: request.key, rangeEnd: request.rangeEnd).detached
    var (head, answer) = (ResponseWriter(header), RangeResult(isKeysOnly: request.keysOnly))
    head.writeHeader(revision)
    answer.head = head.buffer.take()
    pins.append(readRevision)
    return RangeReading(
      request: request, range: range, revision: readRevision, next: range.start,
      ordering: request.isSorted ? RangeOrdering(request) : nil, answer: answer)
  }

  /// Reads on over at most `keysMax` keys.
  public mutating func continueRange(_ reading: inout RangeReading, keysMax: Int) {
    precondition(!reading.isFinished && keysMax > 0, "an open range is read in steps")
    let keys = reading.ordering == nil ? keysMax : max(1, keysMax / RangeReading.sortingCost)
    if let next = reading.next {
      scan(&reading, from: next, keys: keys)
      if reading.next != nil { return }
    }
    var left = 2 * keys
    while reading.ordering?.isEmpty == false {
      guard left > 0 else { return }
      left -= 1
      if let record = reading.ordering?.next() { reading.answer.add(record) }
    }
    let count =
      reading.isCut
      ? count(reading.range, at: reading.revision, current: revision) : reading.keysSeen
    var tail = ByteBuffer()
    if reading.accepted > reading.request.answerLimit { tail.write(varint: 1, field: 3) }
    if count > 0 { tail.write(varint: UInt64(count), field: 4) }
    reading.answer.tail = tail.take()
    abandonRange(reading)
    reading.isFinished = true
  }

  /// Looks at the next keys, and takes or sorts those that pass the filters.
  private func scan(_ reading: inout RangeReading, from next: Bytes, keys: Int) {
    let isNewest = reading.revision == revision
    let (answerLimit, readLimit) = (reading.request.answerLimit, reading.request.readLimit)
    var values: [UInt64] = []
    var cursor = tree.cursor(from: next, to: reading.range.end)
    let hasMore = tree.read(&cursor, limit: keys, countedOnly: isNewest, into: &values)
    for value in values {
      let ordinal = value & ~KeyTree.uncounted
      let record = isNewest ? log.record(ordinal) : log.record(from: ordinal, at: reading.revision)
      guard let record else { continue }
      reading.keysSeen += 1
      guard reading.request.accepts(record) else { continue }
      reading.accepted += 1
      reading.ordering?.add(record)
      let isPlain = reading.ordering == nil
      if reading.keysSeen == readLimit || (isPlain && reading.accepted > answerLimit) {
        (reading.isCut, reading.next) = (true, nil)
        return
      }
      if isPlain { reading.answer.add(record) }
    }
    reading.next = hasMore ? tree.key(at: cursor) : nil
  }

  /// Gives up a reading that is not finished.
  public mutating func abandonRange(_ reading: RangeReading) {
    guard !reading.isFinished else { return }
    guard let pin = pins.firstIndex(of: reading.revision) else {
      preconditionFailure("a reading that was not begun here, or ended twice")
    }
    pins.remove(at: pin)
  }
}
