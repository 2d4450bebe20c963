public import Base
public import ClusterCore

/// Parses address and range flags, which accept one comma-separated value for each IP family.
extension FlagValues {
  /// Returns one or two ranges, IPv4 first. Each has at least `freeBitsMin` host bits.
  public func ipRanges(_ name: String, freeBitsMin: UInt8) throws(InvalidFlagError) -> [IPRange] {
    guard let ranges = oneOfEachFamily(name, family: \IPRange.family),
      ranges.allSatisfy({ (8...$0.family.addressBits - freeBitsMin).contains($0.prefixLength) })
    else { throw Self.invalidRangesError(name, freeBitsMin: freeBitsMin) }
    return ranges
  }

  /// Parses ranges that must include an IPv4 range.
  public func dualStackRanges(_ name: String, freeBitsMin: UInt8) throws(InvalidFlagError) -> (
    v4: IPv4Range, v6: IPRange?
  ) {
    let ranges = try ipRanges(name, freeBitsMin: freeBitsMin)
    guard let first = ranges[0].ipv4 else {
      throw Self.invalidRangesError(name, freeBitsMin: freeBitsMin)
    }
    return (first, ranges.first(of: .v6))
  }

  /// Returns one or two addresses, IPv4 first, or nil if the value is invalid.
  public func addresses(_ name: String) -> [IPAddress]? { oneOfEachFamily(name, family: \.family) }

  private func oneOfEachFamily<Item: LosslessStringConvertible & Comparable>(
    _ name: String, family: (Item) -> IPFamily
  ) -> [Item]? {
    let texts = text(name).split { $0 == "," || $0.isWhitespace }
    let items = texts.compactMap { Item(String($0)) }
    return !texts.isEmpty && Set(items.map(family)).count == texts.count ? items.sorted() : nil
  }

  private static func invalidRangesError(_ name: String, freeBitsMin: UInt8) -> InvalidFlagError {
    InvalidFlagError(
      "--\(name): expected an IPv4 CIDR with a prefix length from 8 to \(32 - freeBitsMin), "
        + "such as 10.244.0.0/16; for dual-stack, add a comma and an IPv6 CIDR")
  }
}
