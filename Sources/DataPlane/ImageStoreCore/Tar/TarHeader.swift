import Base

/// The header block of an entry in a tar archive (POSIX.1-2017, pax, "ustar Interchange Format").
struct TarHeader {
  private let block: [UInt8]

  static let blockBytes = 512
  static let ustarMagic = Array("ustar\u{0}00".utf8)
  /// The maximum length of a path on Linux.
  private static let pathBytesMax = 4095
  private static let attributePrefix: Bytes = "SCHILY.xattr."

  enum FieldRange {
    static let name = 0..<100
    static let mode = 100..<108
    static let user = 108..<116
    static let group = 116..<124
    static let size = 124..<136
    static let modified = 136..<148
    static let checksum = 148..<156
    static let type = 156..<157
    static let link = 157..<257
    static let magic = 257..<265
    static let major = 329..<337
    static let minor = 337..<345
    static let prefix = 345..<500
  }

  init(_ block: [UInt8]) throws(ImageError) {
    precondition(block.count == Self.blockBytes, "a header is one block")
    self.block = block
    // Some old programs add up the bytes as signed numbers.
    let (storedChecksum, sum) = (parseNumericField(FieldRange.checksum), Self.checksum(of: block))
    guard storedChecksum == sum || storedChecksum == sum - 256 * Int64(block.count { $0 >= 0x80 })
    else {
      throw .malformedTar(
        "a header has an invalid checksum; the file is corrupt or is not in tar format")
    }
  }

  /// Returns the sum of the bytes, with the checksum field counted as spaces.
  static func checksum(of block: [UInt8]) -> Int64 {
    block.reduce(0) { $0 + Int64($1) }
      + block[FieldRange.checksum].reduce(0) { $0 + 32 - Int64($1) }
  }

  /// Returns the number of zero bytes that pad `size` to a multiple of the block size.
  static func paddingByteCount(after size: Int64) -> Int { Int(-size & Int64(blockBytes - 1)) }

  var type: Unicode.Scalar { Unicode.Scalar(block[FieldRange.type.lowerBound]) }

  /// Reads the entry. The preceding PAX `records` override the fields of the block.
  func parseEntry(with all: [Bytes: Bytes]) throws(ImageError) -> TarEntry {
    let records = all.filter { !$0.value.isEmpty }
    let prefix =
      block[FieldRange.magic].elementsEqual(Self.ustarMagic)
      ? textField(FieldRange.prefix) : Bytes()
    let name =
      (records["GNU.sparse.name"] ?? records["path"])?.beforeZero
      ?? Bytes(joining: [prefix, "/", textField(FieldRange.name)])
    guard name.count <= Self.pathBytesMax else {
      throw .malformedTar("a file name in it is longer than \(Self.pathBytesMax) bytes")
    }
    var entry = TarEntry(
      path: TarPath(bytes: name), kind: try entryKind(of: name, records),
      mode: try parseNonNegativeNumber(FieldRange.mode) & 0o7777,
      user: try parseNonNegativeNumber(FieldRange.user, or: records["uid"]),
      group: try parseNonNegativeNumber(FieldRange.group, or: records["gid"]))
    entry.modified =
      records["mtime"].flatMap(Self.parsePAXTime)
      ?? .seconds(parseNumericField(FieldRange.modified) ?? 0)
    for (key, value) in all where key.hasPrefix(Self.attributePrefix) {
      entry.attributes[key.dropFirst(Self.attributePrefix.count)] = value
    }
    return entry
  }

  private func entryKind(of name: Bytes, _ records: [Bytes: Bytes]) throws(ImageError)
    -> TarEntry.Kind
  {
    let link = records["linkpath"]?.beforeZero ?? textField(FieldRange.link)
    switch type {
    case "\0" where name.array.last == UInt8(ascii: "/"), "5": return .directory
    case "\0", "0", "7":
      return .file(sizeBytes: try parseNonNegativeNumber(FieldRange.size, or: records["size"]))
    case "1": return .hardLink(to: TarPath(bytes: link))
    case "2": return .symbolicLink(to: link)
    case "3", "4":
      let major: UInt32 = try parseNonNegativeNumber(FieldRange.major)
      let minor: UInt32 = try parseNonNegativeNumber(FieldRange.minor)
      return type == "3"
        ? .characterDevice(major: major, minor: minor) : .blockDevice(major: major, minor: minor)
    case "6": return .fifo
    case "S":
      throw .malformedTar(
        "\(name) is a sparse file in the old GNU format; create the layer with 'tar --format=pax'")
    default: throw .malformedTar("the entry \(name) has the unknown file type '\(type)'")
    }
  }

  /// Parses a non-negative number from the PAX record if there is one, or else from the field.
  func parseNonNegativeNumber<Value: FixedWidthInteger>(
    _ field: Range<Int>, or record: Bytes? = nil
  ) throws(ImageError) -> Value {
    let found = if let record { Int64(record.name) } else { parseNumericField(field) }
    guard let found, found >= 0, let value = Value(exactly: found) else {
      throw .malformedTar("a numeric field in a file header is invalid or out of range")
    }
    return value
  }

  /// Parses a numeric field: octal digits, or a binary number if the highest bit is set (GNU
  /// format).
  private func parseNumericField(_ field: Range<Int>) -> Int64? {
    guard block[field.lowerBound] == 0x80 else {
      let digits = block[field].filter { $0 != 0 && $0 != UInt8(ascii: " ") }
      return digits.isEmpty ? 0 : Int64(String(decoding: digits, as: UTF8.self), radix: 8)
    }
    return Int64(exactly: block[field].dropFirst().reduce(Int128(0)) { $0 << 8 | Int128($1) })
  }

  private func textField(_ field: Range<Int>) -> Bytes { Bytes(block)[field].beforeZero }

  private static func parsePAXTime(_ record: Bytes) -> Duration? {
    let (integerPart, fraction) = record.name.splitOnce(at: ".")
    guard let seconds = Int64(integerPart) else { return nil }
    let nanoseconds = seconds < 0 ? nil : UInt32(((fraction ?? "") + "000000000").prefix(9))
    return .seconds(seconds) + .nanoseconds(nanoseconds ?? 0)
  }
}

extension Bytes {
  var beforeZero: Bytes { prefix(firstOffset { $0 == 0 } ?? count) }

  /// The string before the first zero, with U+FFFD in place of invalid UTF-8.
  var name: String { beforeZero.text }
}

extension ImageError {
  static func malformedTar(_ reason: String) -> ImageError {
    .malformed("the tar archive", reason: reason)
  }
}
