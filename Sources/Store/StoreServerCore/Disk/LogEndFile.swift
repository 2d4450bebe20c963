import Base
import WAL

/// The file `log-end`, which records how far the write-ahead log is durable.
///
/// The log alone cannot distinguish a damaged last batch from an interrupted write. This file is
/// written after each sync of the log and before the batch is acknowledged. It is not synced, so
/// after a power loss it may hold an earlier position, but never a later one.
///
/// Little-endian: magic `KEELEND\n`, version u32, CRC-32C u32 of the rest, generation and offset
/// (u64 each).
enum LogEndFile {
  static let file: FilePath = "log-end"
  static let bytes = 32
  private static let header = ChecksumHeader(magic: "KEELEND\n", version: 1)

  static func updateOperation(to position: WALPosition) -> DiskOperation {
    .write(file, offset: 0, encode(position))
  }

  /// The operations that create the file without a position.
  static var reset: [DiskOperation] {
    [.create(file, size: bytes), .sync(file), .syncDirectory(nil)]
  }

  /// Reads the durable position. Returns nil if the file is damaged or missing, which the stored
  /// format allows. Blocks.
  static func read(from disk: any Disk) -> WALPosition? {
    do {
      let stored = try disk.read(file, offset: 0, count: bytes)
      var reader = ByteReader(stored)
      _ = try reader.readBytes(16)
      let position = WALPosition(
        generation: try reader.readInteger(littleEndian: UInt64.self),
        offset: try reader.readInteger(littleEndian: UInt64.self))
      return encode(position) == stored ? position : nil
    } catch {
      return nil
    }
  }

  private static func encode(_ position: WALPosition) -> Bytes {
    header.encode(capacity: bytes) { buffer in
      buffer.write(littleEndian: position.generation)
      buffer.write(littleEndian: position.offset)
    }
  }
}
