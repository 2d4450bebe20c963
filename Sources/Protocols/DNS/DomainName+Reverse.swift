public import IP

/// The names under which addresses are looked up.
extension DomainName {
  /// The domain `in-addr.arpa` (RFC 1035 §3.5).
  public static let reverseIPv4 = DomainName(octets: Array("\u{7}in-addr\u{4}arpa".utf8))
  /// The domain `ip6.arpa` (RFC 3596 §2.5).
  public static let reverseIPv6 = DomainName(octets: Array("\u{3}ip6\u{4}arpa".utf8))

  /// The address 192.0.2.1 for the name `1.2.0.192.in-addr.arpa`.
  public var reversedIPv4: IPv4Address? {
    guard let octets = stem(in: .reverseIPv4)?.labels, octets.count == 4 else { return nil }
    return IPv4Address(canonical: octets.reversed().joined(separator: "."))
  }

  /// The range 192.0.2.0/24 for the name `2.0.192.in-addr.arpa`, which leads to its addresses.
  public var reversedIPv4Range: IPv4Range? {
    guard let octets = stem(in: .reverseIPv4)?.labels, (1...3).contains(octets.count) else {
      return nil
    }
    let text = (octets.reversed() + repeatElement("0", count: 4 - octets.count)).joined(
      separator: ".")
    return IPv4Address(canonical: text).map { IPv4Range($0, prefixLength: UInt8(8 * octets.count)) }
  }

  /// The address for a name of 32 hexadecimal digits, the last one first, in `ip6.arpa`.
  public var reversedIPv6: IPv6Address? {
    guard let digits = stem(in: .reverseIPv6)?.labels, digits.count == 32 else { return nil }
    var (high, low): (UInt64, UInt64) = (0, 0)
    for digit in digits.reversed() {
      guard digit.utf8.count == 1, let value = UInt64(digit, radix: 16) else { return nil }
      (high, low) = (high << 4 | low >> 60, low << 4 | value)
    }
    return IPv6Address(high: high, low: low)
  }
}
