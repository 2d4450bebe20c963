/// Suggests corrections for misspelled words.
public enum SpellingSuggester {
  /// Returns the candidate with the smallest edit distance from `word`, or nil if none is close.
  /// The first wins a tie.
  public static func nearest(to word: String, among candidates: [String]) -> String? {
    var best: (distance: Int, candidate: String)?
    for candidate in candidates {
      let distance = editDistance(Array(word.utf8), Array(candidate.utf8))
      if distance <= max(2, candidate.utf8.count / 4), distance < best?.distance ?? .max {
        best = (distance, candidate)
      }
    }
    return best?.candidate
  }

  /// Counts insertions, deletions and replacements of one byte, and swaps of adjacent bytes, which
  /// are the most common typo (optimal string alignment distance).
  private static func editDistance(_ source: [UInt8], _ target: [UInt8]) -> Int {
    var (older, above) = ([Int](), Array(0...target.count))
    for (line, byte) in source.enumerated() {
      var row = [line + 1]
      for (column, targetByte) in target.enumerated() {
        let replaced = above[column] + (byte == targetByte ? 0 : 1)
        let isSwap =
          line > 0 && column > 0 && byte == target[column - 1] && source[line - 1] == targetByte
        let swapped = isSwap ? older[column - 1] + 1 : .max
        row.append(min(replaced, swapped, row[column] + 1, above[column + 1] + 1))
      }
      (older, above) = (above, row)
    }
    return above[target.count]
  }
}
