public import Base

/// A RangeResponse of known length that is encoded incrementally, as it can be sent.
///
/// It references the log's records, and so uses 32 bytes per key regardless of the value size.
/// Writes and compactions do not change it.
public struct IncrementalRangeResponse {
  /// The encoded header, which precedes the keys.
  var head = Bytes()
  /// The encoded fields `more` and `count`, which follow the keys.
  var tail = Bytes()
  private let isKeysOnly: Bool
  /// Stored in blocks, because growing or freeing an array of a million records would stall the
  /// event loop.
  private var fullBlocks = Deque<[LogRecord]>()
  private var lastBlock: [LogRecord] = []
  private var recordBytes = 0
  /// The number of records of the first block that were written.
  private var recordsWritten = 0
  private var isStarted = false
  public private(set) var isWritten = false

  private static let blockRecords = 2048

  init(isKeysOnly: Bool) {
    self.isKeysOnly = isKeysOnly
  }

  public var byteCount: Int { head.count + recordBytes + tail.count }

  /// Moves the header after the keys, because RangeStream sends it in its last message.
  public mutating func moveHeaderToEnd() {
    (head, tail) = (Bytes(), Bytes(joining: [head, tail]))
  }

  mutating func add(_ record: LogRecord) {
    let body = record.bodyLength - (isKeysOnly ? record.knownFields.valueField.count : 0)
    recordBytes += 1 + varintLength(UInt64(body)) + body
    if lastBlock.count == Self.blockRecords {
      fullBlocks.append(lastBlock)
      lastBlock = []
      lastBlock.reserveCapacity(Self.blockRecords)
    }
    lastBlock.append(record)
  }

  /// Writes the next part of the message: as many complete keys as fit into `bytesMax`, but at
  /// least one.
  public mutating func writeNextPart(bytesMax: Int = .max, into buffer: inout ByteBuffer) {
    precondition(!isWritten, "a response ends once")
    buffer.reserve(min(bytesMax, byteCount))
    let start = buffer.count
    if !isStarted { buffer.write(head) }
    isStarted = true
    let firstKey = buffer.count
    while true {
      for record in (fullBlocks.first ?? lastBlock)[recordsWritten...] {
        if buffer.count > firstKey, buffer.count - start + record.length > bytesMax { return }
        if isKeysOnly {
          record.verified.writeWithoutValue(into: &buffer, field: 2)
        } else {
          record.writeKeyValue(into: &buffer, field: 2)
        }
        recordsWritten += 1
      }
      guard fullBlocks.popFirst() != nil else { break }
      recordsWritten = 0
    }
    buffer.write(tail)
    isWritten = true
  }
}
