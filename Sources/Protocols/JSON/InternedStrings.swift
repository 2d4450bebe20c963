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

  /// Returns the interned string, or nil for invalid UTF-8. The length must be within `bytes`.
  mutating func intern(of bytes: ArraySlice<UInt8>) -> String? {
    if texts.isEmpty { texts = [String](repeating: "", count: Self.countMax) }
    let slot = Self.slotIndex(of: bytes)
    if Self.isEqual(texts[slot], bytes) { return texts[slot] }
    guard let text = String(utf8: bytes) else { return nil }
    texts[slot] = text
    return text
  }

  /// Hashes only the length and the first and last eight bytes.
  private static func slotIndex(of bytes: ArraySlice<UInt8>) -> Int {
    var hash = UInt64(bytes.count)
    for offset in 0..<8 {
      let pair =
        UInt64(bytes[bytes.startIndex + offset]) << 8 | UInt64(bytes[bytes.endIndex - 1 - offset])
      hash = (hash ^ pair) &* 0x9E37_79B9_7F4A_7C15
    }
    return Int(truncatingIfNeeded: hash >> 40) & (countMax - 1)
  }

  private static func isEqual(_ text: String, _ bytes: ArraySlice<UInt8>) -> Bool {
    let utf8 = text.utf8.span
    guard utf8.count == bytes.count else { return false }
    let first = bytes.startIndex
    for offset in 0..<utf8.count where utf8[offset] != bytes[first + offset] { return false }
    return true
  }
}
