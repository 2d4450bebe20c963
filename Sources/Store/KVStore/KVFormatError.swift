import Base

/// An error in decoding data from the log, a file or a peer.
public enum KVFormatError: Error, Hashable, Sendable {
  case wrongMagic
  case unknownVersion(UInt8)
  case unknownKind(UInt8)
  case invalidFlags(UInt8)
  case trailingBytes(count: Int)
  /// A count or length exceeds the remaining bytes.
  case outOfRange(UInt64, offset: Int)
  case truncated(offset: Int)
  case checksumMismatch(expected: UInt32, actual: UInt32)
  /// A segment's content does not match its ID.
  case wrongSegment(SegmentID)
  /// Records that contradict each other or the manifest.
  case inconsistentRecord(offset: Int)
  case certificateRoles(CertificateRolesError)
}

/// A `ByteReader` for the store's own formats that throws `KVFormatError`.
struct KVFormatReader {
  private var reader: ByteReader

  init(_ bytes: Bytes) {
    reader = ByteReader(bytes)
  }

  var offset: Int { reader.offset }
  var remaining: Int { reader.remaining }
  var isAtEnd: Bool { reader.isAtEnd }

  mutating func readUInt8() throws(KVFormatError) -> UInt8 {
    do { return try reader.readUInt8() } catch { throw formatError(error) }
  }

  mutating func readVarint() throws(KVFormatError) -> UInt64 {
    do { return try reader.readVarint() } catch { throw formatError(error) }
  }

  mutating func readInteger<Value: FixedWidthInteger>(
    _ type: Value.Type
  ) throws(KVFormatError) -> Value {
    do { return try reader.readInteger(littleEndian: type) } catch { throw formatError(error) }
  }

  mutating func readLengthPrefixedBytes() throws(KVFormatError) -> Bytes {
    do { return try reader.readLengthPrefixed() } catch { throw formatError(error) }
  }

  /// Reads a count of items that each occupy at least `itemBytesMin` bytes.
  mutating func readCount(itemBytesMin: Int) throws(KVFormatError) -> Int {
    let count = try readVarint()
    guard count <= UInt64(remaining / itemBytesMin) else {
      throw .outOfRange(count, offset: offset)
    }
    return Int(count)
  }

  private func formatError(_ error: ByteReaderError) -> KVFormatError {
    switch error {
    case .truncated(let offset, _): .truncated(offset: offset)
    case .varintTooLong(let offset): .outOfRange(.max, offset: offset)
    }
  }
}

extension KVFormatError: CustomStringConvertible {
  public var description: String {
    switch self {
    case .wrongMagic: "the data does not start with the expected header"
    case .unknownVersion(let version):
      "format version \(version) is not supported by this version of Keelson"
    case .unknownKind(let kind): "unknown record type \(kind)"
    case .invalidFlags(let flags): "a record has an invalid flags value (\(flags))"
    case .trailingBytes(let count): "\(count) unexpected bytes follow the data"
    case .outOfRange(let value, let offset): "the value \(value) at byte \(offset) is out of range"
    case .truncated(let offset): "the data is truncated at byte \(offset)"
    case .checksumMismatch: "the data does not match its checksum"
    case .wrongSegment: "the contents of a segment file do not match its name"
    case .inconsistentRecord(let offset):
      "the record at byte \(offset) is inconsistent with the rest of the data"
    case .certificateRoles(let error): "invalid certificate roles: \(error)"
    }
  }
}
