package import Base

/// The 16-byte header of a member's small files. Little-endian: magic (8 bytes), version u32, and
/// CRC-32C u32 of the body that follows.
package struct ChecksumHeader: Sendable {
  let magic: Bytes
  let version: UInt32

  package init(magic: Bytes, version: UInt32) {
    self.magic = magic
    self.version = version
  }

  /// Returns this header followed by the body that `writeBody` appends.
  package func encode(capacity: Int = 32, _ writeBody: (inout ByteBuffer) -> Void) -> Bytes {
    var buffer = ByteBuffer(capacity: capacity)
    buffer.write(magic)
    buffer.write(littleEndian: version)
    buffer.write(littleEndian: UInt32(0))
    writeBody(&buffer)
    buffer.patch(littleEndian: buffer.checksum(of: 16..<buffer.count), at: 12)
    return buffer.take()
  }

  /// Returns a reader at the start of the body, or nil if the magic, version or checksum is wrong.
  package func bodyReader(of bytes: Bytes) -> ByteReader? {
    var reader = ByteReader(bytes)
    guard (try? reader.readBytes(magic.count)) == magic,
      (try? reader.readInteger(littleEndian: UInt32.self)) == version,
      (try? reader.readInteger(littleEndian: UInt32.self)) == CRC32C.checksum(bytes.dropFirst(16))
    else { return nil }
    return reader
  }
}
