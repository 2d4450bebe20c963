public import Base

/// Reads the headers of a little-endian ELF executable; see elf(5).
public enum ELFProgram {
  private static let interpreterSegment = 3
  private static let pathBytesMax = 4096

  /// Returns the path of the program's dynamic loader, or nil if the file names none.
  /// `read` returns up to `count` bytes of the file.
  public static func interpreterPath(
    read: (_ count: Int, _ offset: UInt64) throws -> Bytes
  ) rethrows -> String? {
    let header = try read(64, 0)
    guard header.count == 64, header.hasPrefix("\u{7F}ELF"), header[5] == 1 else { return nil }
    // Addresses and offsets have 4 bytes in a 32-bit file, and 8 bytes in a 64-bit file.
    let word = header[4] == 1 ? 4 : 8
    let table = readLittleEndianInt(header, at: 24 + word, count: word)
    let entryBytes = readLittleEndianInt(header, at: 30 + 3 * word, count: 2)
    for index in 0..<readLittleEndianInt(header, at: 32 + 3 * word, count: 2) {
      let entry = try read(5 * word, UInt64(table + index * entryBytes))
      guard entry.count == 5 * word else { return nil }
      guard readLittleEndianInt(entry, at: 0, count: 4) == interpreterSegment else { continue }
      let count = min(readLittleEndianInt(entry, at: 4 * word, count: word), pathBytesMax)
      let offset = readLittleEndianInt(entry, at: word, count: word)
      return try read(count, UInt64(offset)).beforeZero.utf8
    }
    return nil
  }

  /// Reads at most the low 48 bits of a number, so that sums of numbers cannot overflow.
  private static func readLittleEndianInt(_ bytes: Bytes, at offset: Int, count: Int) -> Int {
    (0..<min(count, 6)).reduce(0) { $0 | Int(bytes[offset + $1]) << (8 * $1) }
  }
}
