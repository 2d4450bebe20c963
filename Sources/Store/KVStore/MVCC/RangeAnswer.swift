public import Base

/// A RangeResponse whose length is known, and whose bytes are written when they can be sent.
///
/// It refers to the records of the log, and so takes 16 bytes for each key, however long the values
/// are. Writes and compactions do not change it.
public struct RangeAnswer {
  /// The header, which stands before the keys.
  var head = Bytes()
  /// The fields `more` and `count`, which stand behind them.
  var tail = Bytes()
  private let isKeysOnly: Bool
  private var records: [LogRecord] = []
  private var recordBytes = 0
  private var recordsWritten = 0
  /// Whether the last byte was written.
  public private(set) var isWritten = false

  init(isKeysOnly: Bool) {
    self.isKeysOnly = isKeysOnly
  }

  /// The length of the whole message in bytes.
  public var byteCount: Int { head.count + recordBytes + tail.count }

  mutating func add(_ record: LogRecord) {
    let body = record.bodyLength - (isKeysOnly ? record.knownFields.valueField.count : 0)
    recordBytes += 1 + varintLength(UInt64(body)) + body
    records.append(record)
  }

  /// Writes the next part of the message: as many whole keys as fit into `bytesMax`, but at least
  /// one.
  public mutating func write(bytesMax: Int = .max, into buffer: inout ByteBuffer) {
    precondition(!isWritten, "an answer ends once")
    buffer.reserve(min(bytesMax, byteCount))
    let (start, first) = (buffer.count, recordsWritten)
    if first == 0 { buffer.write(head) }
    while recordsWritten < records.count {
      let record = records[recordsWritten]
      if recordsWritten > first, buffer.count - start + record.length > bytesMax { return }
      if isKeysOnly {
        record.writeWithoutValue(into: &buffer, field: 2)
      } else {
        record.write(into: &buffer, field: 2)
      }
      recordsWritten += 1
    }
    buffer.write(tail)
    isWritten = true
  }
}
