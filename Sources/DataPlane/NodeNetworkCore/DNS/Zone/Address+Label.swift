import Base
import DNS

/// Converts between an address and a DNS label with dashes: `10-244-0-5` or `2001-db8--1`.
extension IPAddress {
  init?(label: String) {
    func replacingDashes(_ separator: Character) -> String {
      String(label.map { $0 == "-" ? separator : $0 })
    }
    let address =
      IPv4Address(canonical: replacingDashes(".")).map(Self.v4)
      ?? IPv6Address(replacingDashes(":")).map(Self.v6)
    guard let address else { return nil }
    self = address
  }

  var label: String {
    let text = description
    // A host name neither begins nor ends with a dash.
    let padded = (text.hasPrefix(":") ? "0" : "") + text + (text.hasSuffix(":") ? "0" : "")
    return String(padded.map { $0 == "." || $0 == ":" ? "-" : $0 })
  }

  var record: RecordData {
    switch self {
    case .v4(let address): .a(address)
    case .v6(let address): .aaaa(address)
    }
  }
}
