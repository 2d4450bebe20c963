import Base

/// Works on UTF-8. CEL's positions count Unicode scalars.
extension Bytes {
  var scalarCount: Int { (0..<count).count(where: beginsScalar) }

  /// The offset of each scalar, and then that of the end.
  var scalarOffsets: [Int] { (0..<count).filter(beginsScalar) + [count] }

  private func beginsScalar(_ offset: Int) -> Bool { self[offset] & 0xC0 != 0x80 }

  /// Returns all offsets at which a text occurs, in time that is linear in both (Knuth, Morris and
  /// Pratt). An empty one occurs before each scalar, and at the end.
  func occurrences(of sought: Bytes, overlapping: Bool = true) -> [Int] {
    guard !sought.isEmpty else { return scalarOffsets }
    guard sought.count <= count else { return [] }
    var borders = [0]
    func extend(_ matched: Int, by byte: UInt8) -> Int {
      var matched = matched
      while matched > 0, matched == sought.count || sought[matched] != byte {
        matched = borders[matched - 1]
      }
      return sought[matched] == byte ? matched + 1 : 0
    }
    for offset in 1..<sought.count {
      borders.append(extend(borders[offset - 1], by: sought[offset]))
    }
    var (found, matched): ([Int], Int) = ([], 0)
    for offset in 0..<count {
      matched = extend(matched, by: self[offset])
      guard matched == sought.count else { continue }
      found.append(offset + 1 - matched)
      if !overlapping { matched = 0 }
    }
    return found
  }

  /// Returns what lies around separators of one length at these offsets.
  func pieces(around offsets: some Sequence<Int>, ofLength length: Int) -> [Bytes] {
    let ends = Array(offsets)
    return zip([0] + ends.map { $0 + length }, ends + [count]).map { self[$0..<$1] }
  }

  init(_ pieces: [Bytes], separator: Bytes) {
    self.init(joining: Array(pieces.flatMap { [separator, $0] }.dropFirst()))
  }
}
