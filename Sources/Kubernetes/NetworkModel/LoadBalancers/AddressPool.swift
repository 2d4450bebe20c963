public import Base

/// The addresses that load balancers may get, written `192.0.2.16/28,192.0.2.40-192.0.2.49`.
public struct AddressPool: Equatable, Sendable {
  private var spans: [ClosedRange<IPAddress>] = []

  public struct ParseError: Error, Equatable, CustomStringConvertible {
    public let description: String
  }

  public init() {}

  /// Parses a comma-separated list of CIDRs, ranges and single addresses of both families.
  public init(parsing text: String) throws(ParseError) {
    for part in text.split(whereSeparator: { $0 == "," || $0 == " " }) {
      guard let span = Self.parseAddressRange(String(part)) else {
        throw ParseError(
          description: "\"\(part)\" is not an IP address, a CIDR such as 192.0.2.16/28, or a range "
            + "such as 192.0.2.40-192.0.2.49")
      }
      guard span.lowerBound.isUnicast, span.upperBound.isUnicast else {
        throw ParseError(description: "\(part) includes addresses that are not unicast addresses")
      }
      // A value such as 192.0.2.200/24 is unlikely to mean the entire network, including its
      // router.
      if let range = IPRange(String(part)),
        IPAddress(String(part.prefix { $0 != "/" })) != range.first
      {
        throw ParseError(
          description:
            "\(part) has host bits set; use \(range) for the whole network, or a range FIRST-LAST")
      }
      spans.append(span)
    }
  }

  private static func parseAddressRange(_ text: String) -> ClosedRange<IPAddress>? {
    if let range = IPRange(text) { return range.first...range.last }
    let ends = text.split(byte: "-", maxSplits: 1, omittingEmptySubsequences: false)
    guard let first = IPAddress(String(ends[0])),
      let last = IPAddress(String(ends[ends.count - 1])), first.family == last.family, first <= last
    else { return nil }
    return first...last
  }

  public var isEmpty: Bool { spans.isEmpty }

  public func hasAddresses(_ family: IPFamily) -> Bool {
    spans.contains { $0.lowerBound.family == family }
  }

  public func contains(_ address: IPAddress) -> Bool { spans.contains { $0.contains(address) } }

  public func overlaps(_ range: IPRange) -> Bool {
    spans.contains { $0.overlaps(range.first...range.last) }
  }

  /// Returns a free address from the first range that has one. `seed` selects the starting
  /// position, so that Services created at the same time rarely pick the same address.
  public func pickFreeAddress(_ family: IPFamily, seed: UInt32, isFree: (IPAddress) -> Bool)
    -> IPAddress?
  {
    for span in spans where span.lowerBound.family == family {
      let count = span.upperBound.bits - span.lowerBound.bits + 1
      for step in 0..<count {
        let address = span.lowerBound.advanced(by: (UInt128(seed) + step) % count)
        if !address.looksReserved, isFree(address) { return address }
      }
    }
    return nil
  }
}

extension IPAddress {
  /// Whether the address is typically a network, broadcast or router anycast address.
  fileprivate var looksReserved: Bool {
    switch self {
    case .v4(let address): [0, 255].contains(address.bits & 255)
    case .v6(let address): address.low == 0
    }
  }
}
