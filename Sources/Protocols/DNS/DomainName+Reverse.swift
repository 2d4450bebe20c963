public import Base

extension DomainName {
  /// The domain `in-addr.arpa` (RFC 1035 §3.5).
  public static let reverseIPv4 = DomainName(octets: Array("\u{7}in-addr\u{4}arpa".utf8))
  /// The domain `ip6.arpa` (RFC 3596 §2.5).
  public static let reverseIPv6 = DomainName(octets: Array("\u{3}ip6\u{4}arpa".utf8))

  /// The address range of a reverse name: 192.0.2.0/24 for `2.0.192.in-addr.arpa`, and 2001::/16
  /// for `1.0.0.2.ip6.arpa`. The name of a single address gives a range with only that address.
  public var reversedRange: IPRange? {
    reverseLookupRange(of: .v4, in: .reverseIPv4, labelBits: 8, radix: 10)
      ?? reverseLookupRange(of: .v6, in: .reverseIPv6, labelBits: 4, radix: 16)
  }

  private func reverseLookupRange(
    of family: IPFamily, in domain: DomainName, labelBits: Int, radix: Int
  ) -> IPRange? {
    guard let labels = relativeName(in: domain)?.labels else { return nil }
    let length = labels.count * labelBits
    guard length <= family.addressBits else { return nil }
    var prefix: UInt128 = 0
    for label in labels.reversed() {
      // Accepts only the canonical form, without a sign or leading zeros.
      guard let value = UInt8(label, radix: radix), value >> labelBits == 0,
        String(value, radix: radix) == label.lowercased()
      else { return nil }
      prefix = prefix << labelBits | UInt128(value)
    }
    let first = IPAddress(family, bits: prefix << (Int(family.addressBits) - length))
    return IPRange(first, prefixLength: UInt8(length))
  }
}
