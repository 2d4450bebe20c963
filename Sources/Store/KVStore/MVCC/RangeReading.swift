public import Base
public import EtcdAPI
import Protobuf

/// A range that is answered over several turns, all at the revision at which it began.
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
  /// Whether the response is whole.
  public fileprivate(set) var isFinished = false

  /// Sorting a key takes about as long as reading so many.
  fileprivate static let sortingCost = 4

  fileprivate func write(_ record: LogRecord, into buffer: inout ByteBuffer) {
    if request.keysOnly {
      record.writeWithoutValue(into: &buffer, field: 2)
    } else {
      record.write(into: &buffer, field: 2)
    }
  }
}

extension KeySpace {
  /// Returns about how many keys have to be looked at to answer a range.
  public func keysToRead(for request: RangeRequest) -> Int {
    let range = KeyRange(key: request.key, rangeEnd: request.rangeEnd)
    return min(request.readLimit, count(range, at: revision, current: revision))
  }

  /// Writes the beginning of a RangeResponse, or the whole of it for a single key or a count. The
  /// request was checked by `RequestCheck.range`.
  public mutating func beginRange(
    _ request: RangeRequest, identity: ClientIdentity?, header: ResponseHeader,
    into buffer: inout ByteBuffer
  ) throws(KVError) -> RangeReading {
    if let permissions = try permissions(identity) { try check(request, permissions) }
    let readRevision = try readRevision(request, current: revision)
    let range = KeyRange(key: request.key, rangeEnd: request.rangeEnd).detached
    var reading = RangeReading(
      request: request, range: range, revision: readRevision, next: range.start,
      ordering: request.isSorted ? RangeOrdering(request) : nil)
    let isWhole = range.isSingle || request.countOnly
    let current = revision
    answer(header, into: &buffer) { writer in
      if isWhole {
        answerRange(request, at: readRevision, current: current, &writer, .whole)
      } else {
        writer.writeHeader(current)
      }
    }
    reading.isFinished = isWhole
    if !isWhole { pins.append(readRevision) }
    return reading
  }

  /// Writes the next part of the response, over at most `keysMax` keys and no more once it has
  /// `bytesMax` bytes, and its end once the range is read. The parts follow each other in `buffer`.
  public mutating func continueRange(
    _ reading: inout RangeReading, keysMax: Int, bytesMax: Int = 1 << 20,
    into buffer: inout ByteBuffer
  ) {
    precondition(!reading.isFinished && keysMax > 0, "an open range is read in steps")
    let end = buffer.count + bytesMax
    let keys = reading.ordering == nil ? keysMax : max(1, keysMax / RangeReading.sortingCost)
    if let next = reading.next {
      scan(&reading, from: next, keys: keys, into: &buffer, until: end)
      if reading.next != nil { return }
    }
    var left = 2 * keys
    while reading.ordering?.isEmpty == false {
      guard left > 0, buffer.count < end else { return }
      left -= 1
      if let record = reading.ordering?.next() { reading.write(record, into: &buffer) }
    }
    let count =
      reading.isCut
      ? count(reading.range, at: reading.revision, current: revision) : reading.keysSeen
    if reading.accepted > reading.request.answerLimit { buffer.write(varint: 1, field: 3) }
    if count > 0 { buffer.write(varint: UInt64(count), field: 4) }
    abandonRange(reading)
    reading.isFinished = true
  }

  /// Looks at the next keys, and writes or sorts those that pass the filters.
  private func scan(
    _ reading: inout RangeReading, from next: Bytes, keys: Int, into buffer: inout ByteBuffer,
    until end: Int
  ) {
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
      guard isPlain else { continue }
      reading.write(record, into: &buffer)
      if buffer.count >= end {
        reading.next = record.key.successor
        return
      }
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
