public import Base
public import Raft

/// A record of the last entry that a member has applied. After a restart, it shows how far the
/// member was, and whether the log still contains all those entries.
///
/// The log cannot record this, because an entry is applied and acknowledged to the client before
/// the next batch is written. The server stores the mark where it survives the process.
///
/// There are two slots of 32 bytes, written alternately because a kill may interrupt a write. Each
/// holds, little-endian: magic `KEELAPP\n`, version u32, CRC-32C u32 of the rest, index u64, term
/// u64.
public struct AppliedEntryMark: Equatable, Sendable {
  public let applied: EntryID

  public init(_ applied: EntryID) {
    self.applied = applied
  }

  public static let slotBytes = 32
  public static let slots = 2
  private static let magic: Bytes = "KEELAPP\n"
  private static let version: UInt32 = 1

  /// The content of one slot.
  public var encoded: Bytes {
    var buffer = ByteBuffer(capacity: Self.slotBytes)
    buffer.write(Self.magic)
    buffer.write(littleEndian: Self.version)
    buffer.write(littleEndian: UInt32(0))
    buffer.write(littleEndian: applied.index.value)
    buffer.write(littleEndian: applied.term.value)
    buffer.patch(littleEndian: buffer.checksum(of: 16..<buffer.count), at: 12)
    return buffer.take()
  }

  /// Returns the latest valid slot, or nil if there is none, as before the first write.
  public static func latest(in slots: Bytes) -> AppliedEntryMark? {
    stride(from: 0, to: slots.count, by: slotBytes)
      .compactMap { AppliedEntryMark(decoding: slots.dropFirst($0).prefix(slotBytes)) }
      .max { $0.applied.index < $1.applied.index }
  }

  private init?(decoding slot: Bytes) {
    guard slot.count == Self.slotBytes else { return nil }
    var reader = ByteReader(slot)
    do throws(ByteReaderError) {
      guard try reader.readBytes(Self.magic.count) == Self.magic,
        try reader.readInteger(littleEndian: UInt32.self) == Self.version,
        try reader.readInteger(littleEndian: UInt32.self) == CRC32C.checksum(slot.dropFirst(16))
      else { return nil }
      let index = LogIndex(try reader.readInteger(littleEndian: UInt64.self))
      applied = EntryID(
        term: Term(try reader.readInteger(littleEndian: UInt64.self)), index: index)
    } catch {
      return nil
    }
  }
}
