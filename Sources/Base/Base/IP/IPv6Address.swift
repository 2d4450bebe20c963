/// An IPv6 address: sixteen octets as two big-endian halves.
public struct IPv6Address: Hashable, Comparable, Sendable, LosslessStringConvertible {
  public let high: UInt64
  public let low: UInt64

  public init(high: UInt64, low: UInt64) {
    self.high = high
    self.low = low
  }

  /// Reads `2001:db8::1` or `::ffff:192.0.2.1` (RFC 4291 section 2.2); no brackets, no zone.
  public init?(_ text: String) {
    let groups: [UInt16]
    // A second `::` leaves an empty group in the tail, which `parseGroups` rejects.
    if let gap = text.indices.first(where: { text[$0...].starts(with: "::") }) {
      guard let head = Self.parseGroups(text[..<gap], mayEndInV4: false),
        let tail = Self.parseGroups(text[gap...].dropFirst(2)), head.count + tail.count <= 7
      else { return nil }
      groups = head + Array(repeating: 0, count: 8 - head.count - tail.count) + tail
    } else {
      guard let all = Self.parseGroups(text[...]), all.count == 8 else { return nil }
      groups = all
    }
    let half = { (part: ArraySlice<UInt16>) in part.reduce(UInt64(0)) { $0 << 16 | UInt64($1) } }
    self.init(high: half(groups[..<4]), low: half(groups[4...]))
  }

  public static func < (left: Self, right: Self) -> Bool {
    (left.high, left.low) < (right.high, right.low)
  }

  private static func parseGroups(_ text: Substring, mayEndInV4: Bool = true) -> [UInt16]? {
    if text.isEmpty { return [] }
    let parts = text.split(separator: ":", omittingEmptySubsequences: false)
    guard parts.count <= 8 else { return nil }
    var groups: [UInt16] = []
    for (position, part) in parts.enumerated() {
      if mayEndInV4, position == parts.count - 1, part.contains(".") {
        guard let word = IPv4Address(canonical: String(part))?.bits else { return nil }
        groups += [UInt16(word >> 16), UInt16(truncatingIfNeeded: word)]
        continue
      }
      guard (1...4).contains(part.utf8.count), part.utf8.allSatisfy(\.isHexDigit),
        let group = UInt16(part, radix: 16)
      else { return nil }
      groups.append(group)
    }
    return groups
  }

  /// Canonical text (RFC 5952): lower case, the longest run of zero groups as `::`.
  public var description: String {
    if high == 0, low >> 32 == 0xFFFF {
      return "::ffff:" + IPv4Address(bits: UInt32(truncatingIfNeeded: low)).description
    }
    let groups = [high, low].flatMap { half in
      (0..<4).map { UInt16(truncatingIfNeeded: half >> (48 - 16 * UInt64($0))) }
    }
    var longest = 0..<0
    var start = 0
    while start < 8 {
      var end = start
      while end < 8 && groups[end] == 0 { end += 1 }
      // A single zero group is not shortened (RFC 5952 section 4.2.2). The first run wins a tie.
      if end - start > max(longest.count, 1) { longest = start..<end }
      start = max(end, start + 1)
    }
    let hex = { (part: ArraySlice<UInt16>) in
      part.map { String($0, radix: 16) }.joined(separator: ":")
    }
    if longest.isEmpty { return hex(groups[...]) }
    return hex(groups[..<longest.lowerBound]) + "::" + hex(groups[longest.upperBound...])
  }
}
