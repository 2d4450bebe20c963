public import Base
public import Raft

/// The last entry that a member has applied. A member that starts again learns from it what it had
/// before, and whether its log has all of that.
///
/// The log cannot tell: an entry is committed, applied and answered for before the next batch could
/// say so. Whoever runs the member keeps the mark where it outlives the process.
///
/// Two slots of 32 bytes, written in turn, since a kill may hit the middle of one. Each holds magic
/// `KEELAPP\n`, version u32, CRC-32C u32 of the rest, index u64, term u64, little-endian.
public struct AppliedMark: Equatable, Sendable {
  public let applied: EntryID

  public init(_ applied: EntryID) {
    self.applied = applied
  }

  public static let slotBytes = 32
  public static let slots = 2
  private static let magic: Bytes = "KEELAPP\n"
  private static let version: UInt32 = 1

  /// One slot's bytes.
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

  /// The latest of the slots; nil where none is whole, as before the first mark.
  public static func latest(in slots: Bytes) -> AppliedMark? {
    stride(from: 0, to: slots.count, by: slotBytes)
      .compactMap { AppliedMark(decoding: slots.dropFirst($0).prefix(slotBytes)) }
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
