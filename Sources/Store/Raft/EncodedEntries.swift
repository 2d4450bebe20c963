public import Base

/// The entries of an append as its message carries them. Encoded once, they serve the messages to
/// all followers that need the same ones; long payloads stay where they lie.
///
/// Format: how many there are (varint), then of each its term (varint), its kind (1 byte) and its
/// payload behind the length (varint). An entry's index is not written: it follows from its place.
public struct EncodedEntries: Sendable {
  /// One behind the other, the entries' bytes.
  public let chunks: [Bytes]
  private let first: EntryID?
  private let last: EntryID?

  public init(_ entries: [Entry]) {
    first = entries.first?.id
    last = entries.last?.id
    var chunks: [Bytes] = []
    var buffer = ByteBuffer(
      capacity: entries.reduce(16) { size, entry in
        size + (Self.isShared(entry) ? 16 : entry.payload.count + 16)
      })
    buffer.write(varint: UInt64(entries.count))
    for entry in entries {
      buffer.write(varint: entry.term.value)
      buffer.write(entry.kind.rawValue)
      buffer.write(varint: UInt64(entry.payload.count))
      if Self.isShared(entry) {
        chunks.append(buffer.take())
        chunks.append(entry.payload)
      } else {
        buffer.write(entry.payload)
      }
    }
    if !buffer.isEmpty { chunks.append(buffer.take()) }
    self.chunks = chunks
  }

  private static func isShared(_ entry: Entry) -> Bool {
    entry.payload.count >= Limits.sharedBytesMin
  }

  /// Whether these are the same entries, both taken from one log: there an entry's identity stands
  /// for all before it, too (Raft §5.3).
  public func matches(_ entries: [Entry]) -> Bool {
    first == entries.first?.id && last == entries.last?.id
  }
}
