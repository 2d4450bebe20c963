/// An absolute DNS name. Case is preserved, but ignored in comparisons (RFC 4343).
public struct DomainName: Hashable, Sendable, CustomStringConvertible {
  /// The length-prefixed labels, without the terminating zero.
  let octets: [UInt8]
  /// `octets` in lower case. Length bytes are less than `A`, so they are unchanged.
  let folded: [UInt8]

  /// The limit of RFC 1035 §2.3.4, excluding the terminating zero.
  static let octetsMax = 254
  static let labelOctetsMax = 63

  public static let root = DomainName(octets: [])

  init(octets: [UInt8]) {
    let capitals = UInt8(ascii: "A")...UInt8(ascii: "Z")
    self.octets = octets
    folded =
      octets.contains(where: capitals.contains)
      ? octets.map { capitals.contains($0) ? $0 | 0x20 : $0 } : octets
  }

  /// Parses dot-separated labels and prepends them to `domain`. A trailing dot is optional. Returns
  /// nil if a label is empty, or if a label or the name is too long.
  public init?(_ text: String, in domain: DomainName = .root) {
    var labels = text.utf8.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
    if labels.count > 1, labels.last?.isEmpty == true { labels.removeLast() }
    var octets: [UInt8] = []
    for label in labels {
      guard (1...Self.labelOctetsMax).contains(label.count) else { return nil }
      octets.append(UInt8(label.count))
      octets += label
    }
    guard octets.count + domain.octets.count <= Self.octetsMax else { return nil }
    self.init(octets: octets + domain.octets)
  }

  /// The labels from left to right, in lower case.
  public var labels: [String] {
    labelStarts.map { String(decoding: folded[($0 + 1)...($0 + Int(folded[$0]))], as: UTF8.self) }
  }

  public var description: String { labels.joined(separator: ".") + "." }

  /// Returns the labels before `domain`, or nil if the name is not in that domain.
  public func relativeName(in domain: DomainName) -> DomainName? {
    let cut = octets.count - domain.octets.count
    guard cut == octets.count || labelStarts.contains(cut), folded[cut...] == domain.folded[...]
    else { return nil }
    return DomainName(octets: Array(octets[..<cut]))
  }

  /// Returns nil if the result would be too long.
  public func appending(_ domain: DomainName) -> DomainName? {
    let joined = octets + domain.octets
    return joined.count <= Self.octetsMax ? DomainName(octets: joined) : nil
  }

  var labelStarts: some Sequence<Int> {
    sequence(state: 0) { start in
      guard start < octets.count else { return nil }
      defer { start += 1 + Int(octets[start]) }
      return start
    }
  }

  public static func == (left: Self, right: Self) -> Bool { left.folded == right.folded }

  public func hash(into hasher: inout Hasher) { hasher.combine(folded) }
}
