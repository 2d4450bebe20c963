public import Base

/// Encodes header sections (RFC 7541) without ever using the dynamic table.
///
/// A block can therefore be encoded in advance, reused and sent in any order: trailers can be
/// queued after data, and equal responses have identical bytes. The cost is a few more bytes on the
/// wire.
public enum HPACKEncoder {
  public static func encode(_ fields: HeaderFields) -> Bytes {
    var buffer = ByteBuffer(capacity: 128)
    encode(fields, into: &buffer)
    return buffer.take()
  }

  /// Appends the header block for `fields`. Uses an index if the static table has the name and
  /// value, otherwise a literal without indexing (§6.2.2). Secrets are marked as never indexed
  /// (§6.2.3, §7.1.3).
  public static func encode(_ fields: HeaderFields, into buffer: inout ByteBuffer) {
    for field in fields {
      let known = StaticTable.index(of: field)
      if let known, known.valueMatches {
        write(integer: UInt32(known.index), prefixBits: 7, flags: 0x80, into: &buffer)
        continue
      }
      let flags: UInt8 = field.name == FieldName.authorization ? 0x10 : 0
      write(integer: UInt32(known?.index ?? 0), prefixBits: 4, flags: flags, into: &buffer)
      if known == nil { write(string: field.name, into: &buffer) }
      write(string: field.value, into: &buffer)
    }
  }

  /// Writes an integer (§5.1), with `flags` in the upper bits of the first octet.
  package static func write(
    integer value: UInt32, prefixBits: UInt8, flags: UInt8, into buffer: inout ByteBuffer
  ) {
    let prefixMax = UInt32(1) << UInt32(prefixBits) - 1
    if value < prefixMax {
      buffer.write(flags | UInt8(value))
      return
    }
    buffer.write(flags | UInt8(prefixMax))
    buffer.write(varint: UInt64(value - prefixMax))
  }

  /// Writes a string (§5.2), Huffman-coded if that is shorter.
  static func write(string text: Bytes, into buffer: inout ByteBuffer) {
    let coded = HuffmanCoding.encodedLength(text)
    if coded < text.count {
      write(integer: UInt32(coded), prefixBits: 7, flags: 0x80, into: &buffer)
      HuffmanCoding.encode(text, into: &buffer)
    } else {
      write(integer: UInt32(text.count), prefixBits: 7, flags: 0, into: &buffer)
      buffer.write(text)
    }
  }
}
