import Base

/// The header block of an entry in a tar archive (POSIX.1-2017, pax, "ustar Interchange Format").
struct TarHeader {
  private let block: [UInt8]

  static let blockBytes = 512
  static let ustarMagic = Array("ustar\u{0}00".utf8)
  /// The maximum length of a path on Linux.
  private static let pathBytesMax = 4095
  private static let attributePrefix: Bytes = "SCHILY.xattr."

  enum Field {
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
    let (storedChecksum, sum) = (number(Field.checksum), Self.checksum(of: block))
    guard storedChecksum == sum || storedChecksum == sum - 256 * Int64(block.count { $0 >= 0x80 })
    else {
      throw .tar("a header has an invalid checksum; the file is corrupt or is not in tar format")
    }
  }

  /// Returns the sum of the bytes, with the checksum field counted as spaces.
  static func checksum(of block: [UInt8]) -> Int64 {
    block.reduce(0) { $0 + Int64($1) } + block[Field.checksum].reduce(0) { $0 + 32 - Int64($1) }
  }

  /// Returns the number of zero bytes that pad `size` to a multiple of the block size.
  static func padding(after size: Int64) -> Int { Int(-size & Int64(blockBytes - 1)) }

  var type: Unicode.Scalar { Unicode.Scalar(block[Field.type.lowerBound]) }

  /// Reads the entry. The preceding PAX `records` override the fields of the block.
  func entry(with all: [Bytes: Bytes]) throws(ImageError) -> TarEntry {
    let records = all.filter { !$0.value.isEmpty }
    let prefix = block[Field.magic].elementsEqual(Self.ustarMagic) ? text(Field.prefix) : Bytes()
    let name =
      (records["GNU.sparse.name"] ?? records["path"])?.beforeZero
      ?? Bytes(joining: [prefix, "/", text(Field.name)])
    guard name.count <= Self.pathBytesMax else {
      throw .tar("a file name in it is longer than \(Self.pathBytesMax) bytes")
    }
    var entry = TarEntry(
      path: TarPath(bytes: name), kind: try kind(of: name, records),
      mode: try value(Field.mode) & 0o7777,
      user: try value(Field.user, or: records["uid"]),
      group: try value(Field.group, or: records["gid"]))
    entry.modified = records["mtime"].flatMap(Self.time) ?? .seconds(number(Field.modified) ?? 0)
    for (key, value) in all where key.hasPrefix(Self.attributePrefix) {
      entry.attributes[key.dropFirst(Self.attributePrefix.count)] = value
    }
    return entry
  }

  private func kind(of name: Bytes, _ records: [Bytes: Bytes]) throws(ImageError) -> TarEntry.Kind {
    let link = records["linkpath"]?.beforeZero ?? text(Field.link)
    switch type {
    case "\0" where name.array.last == UInt8(ascii: "/"), "5": return .directory
    case "\0", "0", "7": return .file(sizeBytes: try value(Field.size, or: records["size"]))
    case "1": return .hardLink(to: TarPath(bytes: link))
    case "2": return .symbolicLink(to: link)
    case "3": return try .characterDevice(major: value(Field.major), minor: value(Field.minor))
    case "4": return try .blockDevice(major: value(Field.major), minor: value(Field.minor))
    case "6": return .fifo
    case "S":
      throw .tar(
        "\(name) is a sparse file in the old GNU format; create the layer with 'tar --format=pax'")
    default: throw .tar("the entry \(name) has the unknown file type '\(type)'")
    }
  }

  /// Parses a non-negative number from the PAX record if there is one, or else from the field.
  func value<Value: FixedWidthInteger>(
    _ field: Range<Int>, or record: Bytes? = nil
  ) throws(ImageError) -> Value {
    let found = if let record { Int64(record.name) } else { number(field) }
    guard let found, found >= 0, let value = Value(exactly: found) else {
      throw .tar("a numeric field in a file header is invalid or out of range")
    }
    return value
  }

  /// Parses a numeric field: octal digits, or a binary number if the highest bit is set (GNU
  /// format).
  private func number(_ field: Range<Int>) -> Int64? {
    guard block[field.lowerBound] == 0x80 else {
      let digits = block[field].filter { $0 != 0 && $0 != UInt8(ascii: " ") }
      return digits.isEmpty ? 0 : Int64(String(decoding: digits, as: UTF8.self), radix: 8)
    }
    return Int64(exactly: block[field].dropFirst().reduce(Int128(0)) { $0 << 8 | Int128($1) })
  }

  private func text(_ field: Range<Int>) -> Bytes { Bytes(block)[field].beforeZero }

  private static func time(_ record: Bytes) -> Duration? {
    let (integerPart, fraction) = record.name.cut(at: ".")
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
  static func tar(_ reason: String) -> ImageError { .malformed("the tar archive", reason: reason) }
}
