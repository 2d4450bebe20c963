public import Base

/// The header and the trailer around compressed blocks.
public enum DeflateFraming: Hashable, Sendable {
  /// No header or trailer (RFC 1951).
  case raw
  /// The zlib format (RFC 1950), with an optional preset dictionary that matches can reference as
  /// if it preceded the data.
  case zlib(dictionary: Bytes = Bytes())
  /// The gzip format (RFC 1952).
  case gzip

  private static let deflateMethod = 8
  private static let gzipMagic = 0x8B1F
  private static let zlibHasDictionary = 0x20

  private enum GzipFlag {
    static let headerChecksum = 2
    static let extra = 4
    static let name = 8
    static let comment = 16
    static let reserved = 0xE0
  }

  var dictionary: [UInt8] {
    if case .zlib(let dictionary) = self { dictionary.array } else { [] }
  }

  var header: [UInt8] {
    switch self {
    case .raw: []
    // A window of 32 KiB and fast compression; the first two bytes are a multiple of 31.
    case .zlib: dictionary.isEmpty ? [0x78, 0x5E] : [0x78, 0x7D] + dictionaryID
    // No flags, no time, an unknown operating system.
    case .gzip: [0x1F, 0x8B, 8, 0, 0, 0, 0, 0, 0, 0xFF]
    }
  }

  private var dictionaryID: [UInt8] {
    var checksum = StreamChecksum(self)
    checksum.add(dictionary[...])
    return checksum.trailer
  }

  /// Reads a header and returns the preset dictionary, which may be empty.
  func readHeader(_ input: inout DeflateBitReader) throws(InflateError) -> [UInt8] {
    switch self {
    case .raw: return []
    case .zlib:
      let (method, flags) = (try input.readBits(8), try input.readBits(8))
      guard method & 15 == Self.deflateMethod, method >> 4 <= 7, (method << 8 | flags) % 31 == 0
      else { throw .badHeader }
      guard flags & Self.zlibHasDictionary != 0 else { return [] }
      guard try input.readBytes(4) == dictionaryID[...] else { throw .dictionaryMismatch }
      return dictionary
    case .gzip:
      try Self.skipGzipHeader(&input)
      return []
    }
  }

  private static func skipGzipHeader(_ input: inout DeflateBitReader) throws(InflateError) {
    guard try input.readBits(16) == gzipMagic, try input.readBits(8) == deflateMethod else {
      throw .badHeader
    }
    let flags = try input.readBits(8)
    guard flags & GzipFlag.reserved == 0 else { throw .badHeader }
    _ = try input.readBytes(6)
    if flags & GzipFlag.extra != 0 { _ = try input.readBytes(input.readBits(16)) }
    for text in [GzipFlag.name, GzipFlag.comment] where flags & text != 0 {
      while try input.readBits(8) != 0 {}
    }
    if flags & GzipFlag.headerChecksum != 0 { _ = try input.readBytes(2) }
  }
}
