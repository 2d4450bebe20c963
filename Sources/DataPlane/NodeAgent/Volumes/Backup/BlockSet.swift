/// A set of the blocks of a device, with one bit for each block.
struct BlockSet {
  private let sizeBytes: UInt64
  private var words: [UInt64]

  static let blockBytes: UInt64 = 16 << 10

  init(sizeBytes: UInt64) {
    self.sizeBytes = sizeBytes
    words = [UInt64](repeating: 0, count: Int(sizeBytes / Self.blockBytes / 64) + 1)
  }

  /// Creates the set of all blocks that do not lie entirely within the byte ranges `free`.
  init(sizeBytes: UInt64, except free: [Range<UInt64>]) {
    self.init(sizeBytes: sizeBytes)
    var start: UInt64 = 0
    for extent in free.sorted(by: { $0.lowerBound < $1.lowerBound }) + [UInt64.max..<UInt64.max] {
      if start < extent.lowerBound { insertBlocks(start..<extent.lowerBound) }
      start = max(start, extent.upperBound)
    }
  }

  /// Adds every block that overlaps this byte range.
  mutating func insertBlocks(_ bytes: Range<UInt64>) {
    let bytes = bytes.clamped(to: 0..<sizeBytes)
    guard !bytes.isEmpty else { return }
    for block in bytes.lowerBound / Self.blockBytes...(bytes.upperBound - 1) / Self.blockBytes {
      words[Int(block / 64)] |= 1 << (block % 64)
    }
  }

  /// The byte ranges that the blocks cover, in ascending order. Each spans at most 64 blocks.
  var ranges: [Range<UInt64>] {
    var ranges: [Range<UInt64>] = []
    for (index, word) in words.enumerated() where word != 0 {
      var (rest, block) = (word, UInt64(index) * 64)
      while rest != 0 {
        let gap = rest.trailingZeroBitCount
        let count = (~(rest >> gap)).trailingZeroBitCount
        let start = (block + UInt64(gap)) * Self.blockBytes
        ranges.append(start..<min(start + UInt64(count) * Self.blockBytes, sizeBytes))
        (rest, block) = (rest >> (gap + count), block + UInt64(gap + count))
      }
    }
    return ranges
  }
}
