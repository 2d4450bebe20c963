extension String {
  /// The longest run of combining marks that input may contain. The standard library sorts such a
  /// run in quadratic time whenever it hashes or compares the string.
  public static let combiningMarksMax = 128

  public static let combiningMarksMessage =
    "more than \(combiningMarksMax) consecutive Unicode combining marks"

  public var hasTooManyCombiningMarks: Bool {
    guard utf8.count > 2 * Self.combiningMarksMax, !utf8Span.isKnownASCII else { return false }
    var run = 0
    for scalar in unicodeScalars {
      // Some marks have combining class 0 but decompose into marks of other classes.
      let isMark =
        scalar.value >= 0x300
        && (scalar.properties.canonicalCombiningClass != .notReordered
          || scalar.properties.isGraphemeExtend)
      run = isMark ? run + 1 : 0
      if run > Self.combiningMarksMax { return true }
    }
    return false
  }

  /// The string, truncated and followed by `...` if it is longer than `bytesMax`. Use it where many
  /// messages can repeat the same input.
  public func truncated(bytesMax: Int = 512) -> String {
    guard utf8.count > bytesMax else { return self }
    return String(decoding: utf8.prefix(bytesMax), as: UTF8.self) + "..."
  }
}
