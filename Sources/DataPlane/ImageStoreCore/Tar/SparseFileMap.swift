import Base

/// The positions of the data in a sparse file, in the PAX formats 0.0, 0.1 and 1.0 of GNU tar (GNU
/// tar manual, "Storing Sparse Files"). The archive contains only the data, without the holes.
struct SparseFileMap: Sendable {
  /// The offset and the length of each range of data, alternating.
  private var numbers: [Int64] = []
  /// In format 1.0, the number of ranges precedes the map, and a number can span two blocks.
  private var rangeCount: Int64?
  private var digits: [UInt8] = []

  /// A hole and the data that follows it.
  struct Segment: Equatable {
    let holeBytes: Int64
    let dataBytes: Int64
  }

  static let invalid = ImageError.malformedTar("the map of a sparse file is invalid")
  private static let numbersMax = 1 << 19

  /// Reads a PAX record of format 0.0 or 0.1, and ignores all other records.
  mutating func read(record key: Bytes, _ value: Bytes) throws(ImageError) {
    guard key == "GNU.sparse.offset" || key == "GNU.sparse.numbytes" || key == "GNU.sparse.map"
    else { return }
    for text in value.array.split(separator: UInt8(ascii: ",")) {
      numbers.append(try Self.parseDecimal(Array(text)))
    }
  }

  /// Reads the next block of a map in format 1.0. Returns whether the map is complete.
  mutating func read(block: Bytes) throws(ImageError) -> Bool {
    for byte in block.array {
      guard digits.count <= 20, numbers.count <= Self.numbersMax else { throw Self.invalid }
      guard byte == UInt8(ascii: "\n") else {
        digits.append(byte)
        continue
      }
      let number = try Self.parseDecimal(digits)
      digits = []
      if rangeCount == nil { (rangeCount, numbers) = (number, []) } else { numbers.append(number) }
      if Int64(numbers.count / 2) == rangeCount { return true }
    }
    return false
  }

  /// Returns the segments of a file of `sizeBytes`, of which the archive contains `storedBytes`.
  func segments(sizeBytes: Int64, storedBytes: Int64) throws(ImageError) -> [Segment] {
    guard numbers.count.isMultiple(of: 2) else { throw Self.invalid }
    var (segments, end, total) = ([Segment](), Int64(0), Int64(0))
    for index in stride(from: 0, to: numbers.count, by: 2) {
      let (offset, length) = (numbers[index], numbers[index + 1])
      guard offset >= end, length <= sizeBytes - offset else { throw Self.invalid }
      segments.append(Segment(holeBytes: offset - end, dataBytes: length))
      (end, total) = (offset + length, total + length)
    }
    guard total == storedBytes else { throw Self.invalid }
    return segments + [Segment(holeBytes: sizeBytes - end, dataBytes: 0)]
  }

  static func parseDecimal(_ digits: [UInt8]) throws(ImageError) -> Int64 {
    guard let number = Int64(String(decoding: digits, as: UTF8.self)), number >= 0 else {
      throw invalid
    }
    return number
  }
}
