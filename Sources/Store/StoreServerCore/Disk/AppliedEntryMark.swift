public import Base
public import Raft

/// A record of the last entry that a member has applied. After a restart, it shows how far the
/// member was, and whether the log still contains all those entries.
///
/// The log cannot record this, because an entry is applied and acknowledged to the client before
/// the next batch is written. The server stores this record where it survives the process.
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
  private static let header = ChecksumHeader(magic: "KEELAPP\n", version: 1)

  /// The content of one slot.
  public var encoded: Bytes {
    Self.header.encode(capacity: Self.slotBytes) { buffer in
      buffer.write(littleEndian: applied.index.value)
      buffer.write(littleEndian: applied.term.value)
    }
  }

  /// Returns the latest valid slot, or nil if there is none, as before the first write.
  public static func latest(in slots: Bytes) -> AppliedEntryMark? {
    stride(from: 0, to: slots.count, by: slotBytes)
      .compactMap { AppliedEntryMark(decoding: slots.dropFirst($0).prefix(slotBytes)) }
      .max { $0.applied.index < $1.applied.index }
  }

  private init?(decoding slot: Bytes) {
    guard slot.count == Self.slotBytes, var reader = Self.header.bodyReader(of: slot),
      let index = try? reader.readInteger(littleEndian: UInt64.self),
      let term = try? reader.readInteger(littleEndian: UInt64.self)
    else { return nil }
    applied = EntryID(term: Term(term), index: LogIndex(index))
  }
}
