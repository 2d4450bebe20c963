/// Guesses what a user meant to type.
public enum Spelling {
  /// The candidate that the fewest changed letters turn `word` into, or nil where none is near. Of
  /// equally near ones the first wins.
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

  /// Counts insertions, deletions and replacements of one byte, and swaps of two neighbours, which
  /// are the commonest slip (optimal string alignment distance).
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
