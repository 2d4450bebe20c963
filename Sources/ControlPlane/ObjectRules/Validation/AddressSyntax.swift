/// Validates IP addresses and CIDRs as Kubernetes does.
///
/// Legacy fields accept whatever Go's old parser did: leading zeros, IPv4-mapped IPv6, and CIDRs
/// with bits after the prefix (IsValidIPForLegacyField). New fields require the canonical form
/// (IsValidIP). Neither accepts a zone.
public enum AddressSyntax {
  static func isAddress(_ text: String) -> Bool { AddressLiteral(text) != nil }

  /// Whether the text is a CIDR such as `10.9.8.0/24` or `2001:db8::/64`.
  static func isCIDR(_ text: String) -> Bool { CIDRLiteral(text) != nil }

  static let invalidAddressMessage = "must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)"
  static let invalidNetworkMessage =
    "must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)"

  /// Returns the validation errors for an IP address in a new field.
  static func addressErrors(_ text: String) -> [String] {
    guard let address = AddressLiteral(text) else { return [invalidAddressMessage] }
    if address.text == text { return [] }
    if AddressLiteral.hasLeadingZeros(text) { return ["must not have leading 0s"] }
    return address.isMapped
      ? ["must not be an IPv4-mapped IPv6 address"]
      : ["must be in canonical form (\"\(address.text)\")"]
  }

  /// Returns the validation errors for a CIDR in a new field.
  static func cidrErrors(_ text: String) -> [String] {
    guard let network = CIDRLiteral(text) else { return [invalidNetworkMessage] }
    if network.text == text { return [] }
    if network.hasLeadingZeros { return ["must not have leading 0s in IP or prefix length"] }
    if network.base.isMapped { return ["must not have an IPv4-mapped IPv6 address"] }
    return network.base == network.first
      ? ["must be in canonical form (\"\(network.text)\")"]
      : ["must not have bits set beyond the prefix length"]
  }

  // MARK: - Warnings

  private static let deprecationNotice = "will be considered invalid in a future Kubernetes release"

  /// Returns the warnings for a non-canonical IP address in a legacy field (GetWarningsForIP), or
  /// none if the text is not an address.
  public static func warnings(_ text: String, at path: String) -> [String] {
    guard let address = AddressLiteral(text), address.text != text else { return [] }
    let isStandard = !address.isMapped && !AddressLiteral.hasLeadingZeros(text)
    return [
      isStandard
        ? "\(path): IPv6 address \"\(text)\" should be in RFC 5952 canonical format "
          + "(\"\(address.text)\")"
        : "\(path): non-standard IP address \"\(text)\" \(deprecationNotice): use \"\(address.text)\""
    ]
  }

  /// Returns the warnings for a non-canonical CIDR in a legacy field (GetWarningsForCIDR).
  public static func cidrWarnings(_ text: String, at path: String) -> [String] {
    guard let network = CIDRLiteral(text), network.text != text else { return [] }
    var warnings: [String] = []
    if network.base != network.first {
      let single = "\(network.base.text)/\(network.base.bytes.count * 8)"
      warnings.append(
        "\(path): CIDR value \"\(text)\" is ambiguous in this context "
          + "(should be \"\(network.text)\" or \"\(single)\"?)")
    }
    if network.hasLeadingZeros || network.base.isMapped {
      warnings.append(
        "\(path): non-standard CIDR value \"\(text)\" \(deprecationNotice): use \"\(network.text)\""
      )
    }
    guard warnings.isEmpty else { return warnings }
    return [
      "\(path): IPv6 CIDR value \"\(text)\" should be in RFC 5952 canonical format "
        + "(\"\(network.text)\")"
    ]
  }
}
