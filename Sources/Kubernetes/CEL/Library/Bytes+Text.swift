import Base

/// String operations on UTF-8. CEL positions count Unicode scalars.
extension Bytes {
  var scalarCount: Int { (0..<count).count(where: isScalarStart) }

  /// The offset of each scalar, and then that of the end.
  var scalarOffsets: [Int] { (0..<count).filter(isScalarStart) + [count] }

  private func isScalarStart(_ offset: Int) -> Bool { self[offset] & 0xC0 != 0x80 }

  /// Returns all offsets of a substring, in linear time (Knuth-Morris-Pratt). An empty substring
  /// occurs before each scalar and at the end.
  func occurrences(of pattern: Bytes, overlapping: Bool = true) -> [Int] {
    guard !pattern.isEmpty else { return scalarOffsets }
    guard pattern.count <= count else { return [] }
    var borders = [0]
    func extendMatch(_ matched: Int, by byte: UInt8) -> Int {
      var matched = matched
      while matched > 0, matched == pattern.count || pattern[matched] != byte {
        matched = borders[matched - 1]
      }
      return pattern[matched] == byte ? matched + 1 : 0
    }
    for offset in 1..<pattern.count {
      borders.append(extendMatch(borders[offset - 1], by: pattern[offset]))
    }
    var (found, matched): ([Int], Int) = ([], 0)
    for offset in 0..<count {
      matched = extendMatch(matched, by: self[offset])
      guard matched == pattern.count else { continue }
      found.append(offset + 1 - matched)
      if !overlapping { matched = 0 }
    }
    return found
  }

  /// Splits the bytes at separators of the given length at the given offsets.
  func splitParts(around offsets: some Sequence<Int>, ofLength length: Int) -> [Bytes] {
    let ends = Array(offsets)
    return zip([0] + ends.map { $0 + length }, ends + [count]).map { self[$0..<$1] }
  }

  init(_ pieces: [Bytes], separator: Bytes) {
    self.init(joining: Array(pieces.flatMap { [separator, $0] }.dropFirst()))
  }
}
