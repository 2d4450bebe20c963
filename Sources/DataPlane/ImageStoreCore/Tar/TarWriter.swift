public import Base

/// Encodes the parts of a tar archive in pax format. All entries are owned by root and have the
/// time 0, so identical files produce an identical digest.
public enum TarWriter {
  private typealias Field = TarHeader.FieldRange

  /// Two blocks of zeros end an archive.
  public static let endOfArchive = Bytes([UInt8](repeating: 0, count: 2 * TarHeader.blockBytes))
  /// The largest size that fits in eleven octal digits.
  private static let plainSizeMax: Int64 = (1 << 33) - 1

  public static func directoryHeader(_ path: TarPath, mode: UInt32) -> Bytes {
    encodeHeader("\(path)/", type: "5", mode: mode)
  }

  public static func symbolicLinkHeader(_ path: TarPath, to target: String) -> Bytes {
    encodeHeader(path.description, type: "2", mode: 0o777, link: target)
  }

  /// Returns the header that precedes a file's contents and the padding that follows them.
  public static func fileHeaderAndPadding(
    _ path: TarPath, sizeBytes: Int64, mode: UInt32
  ) -> (header: Bytes, padding: Bytes) {
    let header = encodeHeader(path.description, type: "0", mode: mode, size: sizeBytes)
    return (header, padding(after: sizeBytes))
  }

  private static func padding(after size: Int64) -> Bytes {
    endOfArchive.prefix(TarHeader.paddingByteCount(after: size))
  }

  private static func encodeHeader(
    _ name: String, type: String, mode: UInt32, size: Int64 = 0, link: String = ""
  ) -> Bytes {
    var block = [UInt8](repeating: 0, count: TarHeader.blockBytes)
    func put(_ bytes: some Sequence<UInt8>, _ field: Range<Int>) {
      for (offset, byte) in zip(field, bytes) { block[offset] = byte }
    }
    func put(_ number: Int64, _ field: Range<Int>) {
      let digits = String(number, radix: 8)
      put((String(repeating: "0", count: field.count - 1 - digits.count) + digits).utf8, field)
    }
    put(name.utf8, Field.name)
    put(Int64(mode), Field.mode)
    for field in [Field.user, Field.group, Field.modified] { put(0, field) }
    put(min(size, plainSizeMax), Field.size)
    put(type.utf8, Field.type)
    put(link.utf8, Field.link)
    put(TarHeader.ustarMagic, Field.magic)
    put(TarHeader.checksum(of: block), Field.checksum)

    var records = ""
    if name.utf8.count > Field.name.count { records += encodePAXRecord("path", name) }
    if link.utf8.count > Field.link.count { records += encodePAXRecord("linkpath", link) }
    if size > plainSizeMax { records += encodePAXRecord("size", String(size)) }
    if records.isEmpty { return Bytes(block) }
    let count = Int64(records.utf8.count)
    let extended = encodeHeader("pax", type: "x", mode: 0o644, size: count)
    return Bytes(joining: [extended, Bytes(records), padding(after: count), Bytes(block)])
  }

  /// Encodes a PAX record. Its length includes the digits of the length.
  private static func encodePAXRecord(_ key: String, _ value: String) -> String {
    let rest = " \(key)=\(value)\n"
    let count = rest.utf8.count
    return String(count + String(count + String(count).count).count) + rest
  }
}
