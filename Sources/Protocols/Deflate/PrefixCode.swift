import Base

/// A canonical Huffman code (RFC 1951 §3.2.2), defined by the code lengths of its symbols.
struct PrefixCode: Sendable {
  /// The code length of each symbol in bits; 0 for an unused symbol.
  let lengths: [Int]
  /// The code word of each symbol, with its first bit in the least significant position.
  let codeWords: [Int]

  init(lengths: [Int]) {
    var codeWords = [Int](repeating: 0, count: lengths.count)
    var next = 0
    for length in 1...BlockFormat.codeBitsMax {
      for symbol in lengths.indices where lengths[symbol] == length {
        codeWords[symbol] = (0..<length).reduce(0) { reversed, bit in
          reversed << 1 | next >> bit & 1
        }
        next += 1
      }
      next <<= 1
    }
    self.lengths = lengths
    self.codeWords = codeWords
  }

  /// Builds a Huffman code for the given symbol frequencies.
  init(counts: [Int], bitsMax: Int = BlockFormat.codeBitsMax) {
    var weights = counts
    // A complete code has at least two symbols, and some decoders reject incomplete codes.
    for symbol in 0..<2 where weights.count(where: { $0 > 0 }) < 2 { weights[symbol] += 1 }
    var lengths = Self.huffmanCodeLengths(weights)
    while lengths.contains(where: { $0 > bitsMax }) {
      // More uniform weights give a flatter tree.
      weights = weights.map { ($0 + 1) / 2 }
      lengths = Self.huffmanCodeLengths(weights)
    }
    self.init(lengths: lengths)
  }

  /// Returns each symbol's depth in the Huffman tree. Uses two queues: the sorted leaves, and the
  /// inner nodes in order of creation.
  private static func huffmanCodeLengths(_ weights: [Int]) -> [Int] {
    let leaves = weights.indices.filter { weights[$0] > 0 }.sorted { weights[$0] < weights[$1] }
    var nodes = leaves.map { weights[$0] }
    var parents = [Int](repeating: 0, count: 2 * leaves.count - 1)
    var (leaf, inner) = (0, leaves.count)
    while nodes.count < parents.count {
      var weight = 0
      for _ in 0..<2 {
        let isLeaf = leaf < leaves.count && (inner == nodes.count || nodes[leaf] <= nodes[inner])
        let lightest = isLeaf ? leaf : inner
        if isLeaf { leaf += 1 } else { inner += 1 }
        parents[lightest] = nodes.count
        weight += nodes[lightest]
      }
      nodes.append(weight)
    }
    var depths = [Int](repeating: 0, count: nodes.count)
    for node in nodes.indices.dropLast().reversed() { depths[node] = depths[parents[node]] + 1 }
    var lengths = [Int](repeating: 0, count: weights.count)
    for (symbol, depth) in zip(leaves, depths) { lengths[symbol] = depth }
    return lengths
  }

  func encodedBitCount(for counts: [Int]) -> Int {
    zip(counts, lengths).reduce(0) { $0 + $1.0 * $1.1 }
  }

  func write(_ symbol: Int, to output: inout DeflateBitWriter) {
    output.write(codeWords[symbol], bits: lengths[symbol])
  }
}
