import Base

/// Interns recently parsed strings, such as member names, UIDs and timestamps, so that equal
/// strings share storage.
///
/// It is a fixed-size, direct-mapped cache: on a collision, the new string replaces the old one.
struct InternedStrings: Sendable {
  /// The lengths that are interned. Shorter strings are stored inline in `String`, and longer ones
  /// rarely repeat.
  static let bytes = 16...64
  /// The number of cache slots, which must be a power of two.
  private static let countMax = 4096

  private var texts: [String] = []

  /// Returns the interned string for a range of valid UTF-8, whose length must be within `bytes`.
  mutating func intern(_ range: Range<Int>, of text: [UInt8]) -> String {
    if texts.isEmpty { texts = [String](repeating: "", count: Self.countMax) }
    let slot = Self.slotIndex(of: range, in: text)
    let known = texts[slot]
    if known.hasSameBytes(of: text, in: range) { return known }
    let string = String(decoding: text, in: range)
    texts[slot] = string
    return string
  }

  /// Hashes only the length and the first and last eight bytes.
  private static func slotIndex(of range: Range<Int>, in text: [UInt8]) -> Int {
    let multiplier: UInt64 = 0x9E37_79B9_7F4A_7C15
    let start = (text.word(at: range.lowerBound) &+ UInt64(range.count)) &* multiplier
    let hash = (start ^ start >> 32 ^ text.word(at: range.upperBound - 8)) &* multiplier
    // Only the top bits of a product depend on all bits of its factors.
    return Int(hash >> (64 - countMax.trailingZeroBitCount))
  }
}
