import Base

// Records are not JSON, because every node decodes all of them whenever its proxy starts.
//
// A value is a format version followed by the record's fields in order. A number is a varint. A
// string or a list is prefixed with its length. An optional field is a 1 followed by the value, or
// a single 0. Readers ignore bytes after the last field, so a later release can append fields.
private let format: UInt64 = 1

/// An error in decoding a record from a store value.
public enum RecordError: Error, Equatable, Sendable, CustomStringConvertible {
  case unknownFormat(UInt64)
  case malformed(offset: Int)

  public var description: String {
    switch self {
    case .unknownFormat(let found):
      "the stored value has format version \(found), but this version of Keelson reads \(format)"
    case .malformed(let offset): "the stored value is corrupt at byte \(offset)"
    }
  }
}

/// A record, or a part of one.
protocol RecordField {
  init(from reader: inout RecordReader) throws(RecordError)
  func write(to writer: inout RecordWriter)
}

struct RecordWriter {
  fileprivate var buffer = ByteBuffer()

  init() { write(format) }

  var bytes: Bytes { buffer.bytes }

  mutating func write(_ field: some RecordField) { field.write(to: &self) }
}

struct RecordReader {
  fileprivate var source: ByteReader

  init(_ value: Bytes) throws(RecordError) {
    source = ByteReader(value)
    let found = try readVarint()
    guard found == format else { throw .unknownFormat(found) }
  }

  mutating func read<Field: RecordField>() throws(RecordError) -> Field { try Field(from: &self) }

  /// Whether more fields follow. Stored format: a record may have fewer fields.
  var hasMore: Bool { source.remaining > 0 }

  var malformed: RecordError { .malformed(offset: source.offset) }

  fileprivate mutating func readVarint() throws(RecordError) -> UInt64 {
    do { return try source.readVarint() } catch { throw malformed }
  }
}

// MARK: - Fields

extension RecordField where Self: UnsignedInteger {
  init(from reader: inout RecordReader) throws(RecordError) {
    guard let number = Self(exactly: try reader.readVarint()) else { throw reader.malformed }
    self = number
  }

  func write(to writer: inout RecordWriter) { writer.buffer.write(varint: UInt64(self)) }
}

extension RecordField where Self: RawRepresentable<UInt8> {
  init(from reader: inout RecordReader) throws(RecordError) {
    guard let value = Self(rawValue: try reader.read()) else { throw reader.malformed }
    self = value
  }

  func write(to writer: inout RecordWriter) { writer.write(rawValue) }
}

extension UInt8: RecordField {}
extension UInt16: RecordField {}
extension UInt32: RecordField {}
extension UInt64: RecordField {}
extension IPProtocol: RecordField {}

extension Bool: RecordField {
  init(from reader: inout RecordReader) throws(RecordError) { self = try reader.readVarint() != 0 }

  func write(to writer: inout RecordWriter) { writer.buffer.write(varint: self ? 1 : 0) }
}

extension String: RecordField {
  init(from reader: inout RecordReader) throws(RecordError) {
    do { self = try reader.source.readLengthPrefixed().text } catch { throw reader.malformed }
  }

  func write(to writer: inout RecordWriter) { writer.buffer.write(prefixed: Bytes(self)) }
}

extension Optional: RecordField where Wrapped: RecordField {
  init(from reader: inout RecordReader) throws(RecordError) {
    self = try Bool(from: &reader) ? Wrapped(from: &reader) : nil
  }

  func write(to writer: inout RecordWriter) {
    writer.write(self != nil)
    if let self { writer.write(self) }
  }
}

extension Array: RecordField where Element: RecordField {
  init(from reader: inout RecordReader) throws(RecordError) {
    let count = try reader.readVarint()
    guard count <= reader.source.remaining else { throw reader.malformed }
    self = []
    guard count > 0 else { return }
    reserveCapacity(Int(count))
    for _ in 0..<count { append(try reader.read()) }
  }

  func write(to writer: inout RecordWriter) {
    writer.write(UInt64(count))
    for element in self { writer.write(element) }
  }
}

extension IPv4Address: RecordField {
  init(from reader: inout RecordReader) throws(RecordError) { self.init(bits: try reader.read()) }

  func write(to writer: inout RecordWriter) { writer.write(bits) }
}

extension IPv6Address: RecordField {
  init(from reader: inout RecordReader) throws(RecordError) {
    try self.init(high: reader.read(), low: reader.read())
  }

  func write(to writer: inout RecordWriter) {
    writer.write(high)
    writer.write(low)
  }
}

extension IPv4Range: RecordField {
  init(from reader: inout RecordReader) throws(RecordError) {
    let first: IPv4Address = try reader.read()
    let length: UInt8 = try reader.read()
    guard length <= 32 else { throw reader.malformed }
    self.init(first, prefixLength: length)
  }

  func write(to writer: inout RecordWriter) {
    writer.write(first)
    writer.write(prefixLength)
  }
}

extension IPAddress: RecordField {
  init(from reader: inout RecordReader) throws(RecordError) {
    let isIPv6: Bool = try reader.read()
    self = try isIPv6 ? .v6(reader.read()) : .v4(reader.read())
  }

  func write(to writer: inout RecordWriter) {
    writer.write(family == .v6)
    switch self {
    case .v4(let address): writer.write(address)
    case .v6(let address): writer.write(address)
    }
  }
}

extension IPRange: RecordField {
  init(from reader: inout RecordReader) throws(RecordError) {
    let first: IPAddress = try reader.read()
    let length: UInt8 = try reader.read()
    guard length <= first.family.addressBits else { throw reader.malformed }
    self.init(first, prefixLength: length)
  }

  func write(to writer: inout RecordWriter) {
    writer.write(first)
    writer.write(prefixLength)
  }
}
