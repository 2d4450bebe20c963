public import Base

/// The log entries of an append message in wire format. They are encoded once and shared by the
/// messages to all followers that need the same entries. Large payloads are not copied.
///
/// Format: the entry count (varint), then each entry's term (varint), kind (1 byte), payload length
/// (varint) and payload. The index is not encoded, because it follows from the entry's position.
public struct EncodedEntries: Sendable {
  /// The encoded bytes, as chunks to be concatenated in order.
  public let chunks: [Bytes]
  private let first: EntryID?
  private let last: EntryID?

  public init(_ entries: [Entry]) {
    first = entries.first?.id
    last = entries.last?.id
    var chunks: [Bytes] = []
    var buffer = ByteBuffer(
      capacity: entries.reduce(16) { size, entry in
        size + (Self.isPayloadShared(entry) ? 16 : entry.payload.count + 16)
      })
    buffer.write(varint: UInt64(entries.count))
    for entry in entries {
      buffer.write(varint: entry.term.value)
      buffer.write(entry.kind.rawValue)
      buffer.write(varint: UInt64(entry.payload.count))
      if Self.isPayloadShared(entry) {
        chunks.append(buffer.take())
        chunks.append(entry.payload)
      } else {
        buffer.write(entry.payload)
      }
    }
    if !buffer.isEmpty { chunks.append(buffer.take()) }
    self.chunks = chunks
  }

  private static func isPayloadShared(_ entry: Entry) -> Bool {
    entry.payload.count >= Limits.sharedBytesMin
  }

  /// Returns whether `entries` are the encoded entries. Both must come from the same log, where an
  /// entry's ID also identifies all preceding entries (Raft §5.3).
  public func matches(_ entries: [Entry]) -> Bool {
    first == entries.first?.id && last == entries.last?.id
  }
}
