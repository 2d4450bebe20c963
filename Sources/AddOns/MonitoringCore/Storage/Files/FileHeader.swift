import Base

/// The first 32 bytes of a log or a block: a checksum, the format's name and version, and a length.
struct FileHeader {
  /// The size of a block's directory in bytes, or 0 for a log.
  var directoryBytes = 0

  static let byteCount = 32
  private static let format: Bytes = "keelson.series"
  private static let version = 1

  var encoded: Bytes {
    var fields = ByteBuffer()
    fields.write(prefixed: Self.format)
    fields.write(number: Self.version)
    fields.write(number: directoryBytes)
    fields.write(zeros: Self.byteCount - 4 - fields.count)
    var header = ByteBuffer()
    header.write(checked: fields.take())
    return header.take()
  }
}

extension FileHeader {
  init(decoding file: Bytes) throws(FormatError) {
    var reader = try FieldReader(checking: file.prefix(Self.byteCount))
    guard try reader.readLengthPrefixed() == Self.format else { throw .damaged }
    let version = try reader.readNumber()
    guard version == Self.version else { throw .unknownVersion(version) }
    directoryBytes = try reader.readNumber()
  }
}
