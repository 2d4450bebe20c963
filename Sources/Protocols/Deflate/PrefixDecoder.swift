/// Decodes the symbols of a `PrefixCode`: short codes with a table lookup, long codes bit by bit.
struct PrefixDecoder: Sendable {
  /// Maps the next bits to a symbol. The length is 0 if the code is too long for the table.
  private var table = [(symbol: Int16, length: Int16)](repeating: (0, 0), count: 1 << tableBits)
  /// The symbols of each code length, ordered by code word.
  private var symbols = [[Int]](repeating: [], count: BlockFormat.codeBitsMax + 1)

  private static let tableBits = 10

  init(_ code: PrefixCode) {
    for (symbol, length) in code.lengths.enumerated() where length > 0 {
      symbols[length].append(symbol)
      guard length <= Self.tableBits else { continue }
      for index in stride(from: code.codeWords[symbol], to: table.count, by: 1 << length) {
        table[index] = (Int16(symbol), Int16(length))
      }
    }
  }

  /// Creates a decoder from untrusted code lengths. Throws if they oversubscribe the code space.
  init(checking lengths: [Int]) throws(InflateError) {
    let codeSpace = 1 << BlockFormat.codeBitsMax
    guard lengths.reduce(0, { $1 == 0 ? $0 : $0 + codeSpace >> $1 }) <= codeSpace else {
      throw .badCode
    }
    self.init(PrefixCode(lengths: lengths))
  }

  func readSymbol(from input: inout DeflateBitReader) throws(InflateError) -> Int {
    let entry = table[input.lookahead & (1 << Self.tableBits - 1)]
    if entry.length > 0 {
      try input.skip(Int(entry.length))
      return Int(entry.symbol)
    }
    var rank = 0
    for candidates in symbols.dropFirst() {
      rank = try rank << 1 | input.readBits(1)
      if rank < candidates.count { return candidates[rank] }
      rank -= candidates.count
    }
    throw .badCode
  }
}
