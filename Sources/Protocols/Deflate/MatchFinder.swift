/// A literal byte or a back-reference to earlier bytes.
enum BlockToken {
  case literal(UInt8)
  case match(length: UInt16, distance: UInt16)
}

/// Finds repeated strings using hash chains of four-byte sequences (RFC 1951 §4).
///
/// Greedily picks the longest of a few candidates, because responses are compressed while a client
/// waits.
struct MatchFinder {
  private let bytes: [UInt8]
  /// The most recent position of each hash.
  private var chainHeads = [Int](repeating: noPosition, count: 1 << hashBits)
  /// For each position in the window, the previous position with the same hash.
  private var previousPositions: [Int]

  private static let hashBits = 14
  private static let hashedBytes = 4
  private static let candidatesMax = 4
  private static let noPosition = -BlockFormat.windowBytes

  /// The first `knownCount` bytes are history that the decompressor already has.
  init(_ bytes: [UInt8], knownCount: Int) {
    self.bytes = bytes
    previousPositions = [Int](
      repeating: Self.noPosition, count: min(bytes.count, BlockFormat.windowBytes))
    for position in 0..<knownCount { insertIntoChain(position) }
  }

  /// Returns the tokens for a range of bytes. Each range must start where the previous one ended.
  mutating func tokens(of range: Range<Int>) -> [BlockToken] {
    var tokens: [BlockToken] = []
    var position = range.lowerBound
    while position < range.upperBound {
      let lengthMax = min(BlockFormat.matchBytesMax, range.upperBound - position)
      // This call is a separate statement. As an argument of `longestMatch`, it would mutate `self`
      // while `self` is shared, which copies both tables.
      let first = insertIntoChain(position)
      let (length, distance) = longestMatch(at: position, first: first, upTo: lengthMax)
      guard length >= Self.hashedBytes else {
        tokens.append(.literal(bytes[position]))
        position += 1
        continue
      }
      tokens.append(.match(length: UInt16(length), distance: UInt16(distance)))
      for covered in position + 1..<position + length { insertIntoChain(covered) }
      position += length
    }
    return tokens
  }

  /// Inserts a position at the head of its chain and returns the previous head.
  @discardableResult private mutating func insertIntoChain(_ position: Int) -> Int {
    guard position + Self.hashedBytes <= bytes.count else { return Self.noPosition }
    var word: UInt32 = 0
    for step in 0..<Self.hashedBytes { word = word << 8 | UInt32(bytes[position + step]) }
    let hash = Int((word &* 0x9E37_79B1) >> (32 - Self.hashBits))
    let previousHead = chainHeads[hash]
    previousPositions[position % BlockFormat.windowBytes] = previousHead
    chainHeads[hash] = position
    return previousHead
  }

  private func longestMatch(
    at position: Int, first: Int, upTo lengthMax: Int
  ) -> (length: Int, distance: Int) {
    var best = (length: 0, distance: 0)
    var candidate = first
    for _ in 0..<Self.candidatesMax {
      guard position - candidate < BlockFormat.windowBytes, best.length < lengthMax else { break }
      var length = 0
      while length < lengthMax, bytes[candidate + length] == bytes[position + length] {
        length += 1
      }
      if length > best.length { best = (length, position - candidate) }
      candidate = previousPositions[candidate % BlockFormat.windowBytes]
    }
    return best
  }
}
