/// Whether a text is an IP address or a network, as Kubernetes asks it of its fields.
///
/// Old fields take whatever Go's parser took once: zeros before a number, IPv4 within IPv6,
/// networks with bits behind their prefix (IsValidIPForLegacyField). New ones want the one
/// canonical text (IsValidIP). None takes a zone.
public enum AddressSyntax {
  static func isAddress(_ text: String) -> Bool { AddressLiteral(text) != nil }

  /// `10.9.8.0/24`, `2001:db8::/64`
  static func isNetwork(_ text: String) -> Bool { NetworkLiteral(text) != nil }

  static let invalidAddressMessage = "must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)"
  static let invalidNetworkMessage =
    "must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)"

  /// What is wrong with the text of a new field's address.
  static func addressErrors(_ text: String) -> [String] {
    guard let address = AddressLiteral(text) else { return [invalidAddressMessage] }
    if address.text == text { return [] }
    if AddressLiteral.hasLeadingZeros(text) { return ["must not have leading 0s"] }
    return address.isMapped
      ? ["must not be an IPv4-mapped IPv6 address"]
      : ["must be in canonical form (\"\(address.text)\")"]
  }

  /// The same of a network.
  static func networkErrors(_ text: String) -> [String] {
    guard let network = NetworkLiteral(text) else { return [invalidNetworkMessage] }
    if network.text == text { return [] }
    if network.hasLeadingZeros { return ["must not have leading 0s in IP or prefix length"] }
    if network.base.isMapped { return ["must not have an IPv4-mapped IPv6 address"] }
    return network.base == network.first
      ? ["must be in canonical form (\"\(network.text)\")"]
      : ["must not have bits set beyond the prefix length"]
  }

  // MARK: - Warnings

  private static let deprecationNotice = "will be considered invalid in a future Kubernetes release"

  /// Of an old field's address that is not written as it should be (GetWarningsForIP); none for a
  /// text that is no address.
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

  /// The same of a network (GetWarningsForCIDR).
  public static func networkWarnings(_ text: String, at path: String) -> [String] {
    guard let network = NetworkLiteral(text), network.text != text else { return [] }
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
