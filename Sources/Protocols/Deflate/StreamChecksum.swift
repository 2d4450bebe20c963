import Base

/// The running checksum of the uncompressed bytes, for the zlib or gzip trailer.
enum StreamChecksum: Sendable {
  case none
  /// RFC 1950 §8.2.
  case adler32(sum: Int, sumOfSums: Int)
  /// RFC 1952 §8, with the length modulo 2^32.
  case crc32(UInt32, length: UInt32)

  private static let adlerModulus = 65_521

  private static let crcTable: [UInt32] = (0..<256).map { (byte: UInt32) in
    (0..<8).reduce(byte) { rest, _ in rest >> 1 ^ (rest & 1 == 1 ? 0xEDB8_8320 : 0) }
  }

  init(_ framing: DeflateFraming) {
    switch framing {
    case .raw: self = .none
    case .zlib: self = .adler32(sum: 1, sumOfSums: 0)
    case .gzip: self = .crc32(0, length: 0)
    }
  }

  mutating func add(_ bytes: ArraySlice<UInt8>) {
    switch self {
    case .none: break
    case .adler32(var sum, var sumOfSums):
      for byte in bytes {
        sum = (sum + Int(byte)) % Self.adlerModulus
        sumOfSums = (sumOfSums + sum) % Self.adlerModulus
      }
      self = .adler32(sum: sum, sumOfSums: sumOfSums)
    case .crc32(let checksum, let length):
      let table = Self.crcTable
      var rest = ~checksum
      for byte in bytes { rest = table[Int(UInt8(truncatingIfNeeded: rest) ^ byte)] ^ rest >> 8 }
      self = .crc32(~rest, length: length &+ UInt32(truncatingIfNeeded: bytes.count))
    }
  }

  var trailer: [UInt8] {
    var buffer = ByteBuffer()
    switch self {
    case .none: break
    case .adler32(let sum, let sumOfSums): buffer.write(bigEndian: UInt32(sumOfSums << 16 | sum))
    case .crc32(let checksum, let length):
      buffer.write(littleEndian: checksum)
      buffer.write(littleEndian: length)
    }
    return buffer.take().array
  }
}
