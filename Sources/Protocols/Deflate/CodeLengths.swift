/// The lengths of a block's two dynamic Huffman codes, as encoded in the block header (RFC 1951
/// §3.2.7).
struct CodeLengths {
  let literals: [Int]
  let distances: [Int]

  private static let order = [16, 17, 18, 0, 8, 7, 9, 6, 10, 5, 11, 4, 12, 3, 13, 2, 14, 1, 15]
  private static let repeatLast = 16
  private static let fewZeros = 17
  private static let manyZeros = 18

  private static func repeatRange(_ symbol: Int) -> BlockFormat.SymbolRange {
    switch symbol {
    case repeatLast: BlockFormat.SymbolRange(base: 3, extraBits: 2)
    case fewZeros: BlockFormat.SymbolRange(base: 3, extraBits: 3)
    case manyZeros: BlockFormat.SymbolRange(base: 11, extraBits: 7)
    default: BlockFormat.SymbolRange(base: 1, extraBits: 0)
    }
  }

  static func read(from input: inout DeflateBitReader) throws(InflateError) -> CodeLengths {
    let literalCount = try BlockFormat.firstLengthSymbol + input.readBits(5)
    let count = try literalCount + 1 + input.readBits(5)
    var headerCodeLengths = [Int](repeating: 0, count: order.count)
    for symbol in order.prefix(try 4 + input.readBits(4)) {
      headerCodeLengths[symbol] = try input.readBits(3)
    }
    let code = try PrefixDecoder(checking: headerCodeLengths)
    var lengths: [Int] = []
    while lengths.count < count {
      let symbol = try code.readSymbol(from: &input)
      let span = repeatRange(symbol)
      let run = try span.base + input.readBits(span.extraBits)
      let length: Int? = symbol == repeatLast ? lengths.last : (symbol < repeatLast ? symbol : 0)
      guard let length, lengths.count + run <= count else { throw .badCode }
      lengths += repeatElement(length, count: run)
    }
    return CodeLengths(
      literals: Array(lengths[..<literalCount]), distances: Array(lengths[literalCount...]))
  }

  func write(to output: inout DeflateBitWriter) {
    let runs = runs
    var counts = [Int](repeating: 0, count: Self.order.count)
    for run in runs { counts[run.symbol] += 1 }
    let code = PrefixCode(counts: counts, bitsMax: 7)
    output.write(literals.count - BlockFormat.firstLengthSymbol, bits: 5)
    output.write(distances.count - 1, bits: 5)
    output.write(Self.order.count - 4, bits: 4)
    for symbol in Self.order { output.write(code.lengths[symbol], bits: 3) }
    for run in runs {
      let span = Self.repeatRange(run.symbol)
      code.write(run.symbol, to: &output)
      output.write(run.count - span.base, bits: span.extraBits)
    }
  }

  /// The run-length encoded lengths. Only zeros are combined, because other runs would save only a
  /// few bytes per block.
  private var runs: [(symbol: Int, count: Int)] {
    var rest = (literals + distances)[...]
    var runs: [(symbol: Int, count: Int)] = []
    while let length = rest.first {
      let zeros = rest.prefix(138).prefix { $0 == 0 }.count
      let run = zeros < 3 ? (length, 1) : (zeros < 11 ? Self.fewZeros : Self.manyZeros, zeros)
      runs.append(run)
      rest = rest.dropFirst(run.1)
    }
    return runs
  }
}
