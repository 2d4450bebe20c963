/// An address of either family. IPv4 addresses sort before IPv6 addresses.
public enum IPAddress: Hashable, Comparable, Sendable, LosslessStringConvertible {
  case v4(IPv4Address)
  case v6(IPv6Address)

  public init?(_ text: String) {
    guard let address = IPv4Address(text).map(Self.v4) ?? IPv6Address(text).map(Self.v6) else {
      return nil
    }
    self = address
  }

  /// Creates an address from its numeric value. Bits beyond the family's length are dropped.
  public init(_ family: IPFamily, bits: UInt128) {
    switch family {
    case .v4: self = .v4(IPv4Address(bits: UInt32(truncatingIfNeeded: bits)))
    case .v6:
      self = .v6(IPv6Address(high: UInt64(bits >> 64), low: .init(truncatingIfNeeded: bits)))
    }
  }

  /// Reads 4 or 16 bytes in network order. Returns nil for any other count.
  public init?(octets: some Collection<UInt8>) {
    guard octets.count == 4 || octets.count == 16 else { return nil }
    self.init(octets.count == 4 ? .v4 : .v6, bits: octets.reduce(0) { $0 << 8 | UInt128($1) })
  }

  public var description: String {
    switch self {
    case .v4(let address): address.description
    case .v6(let address): address.description
    }
  }

  public var family: IPFamily { ipv4 == nil ? .v6 : .v4 }

  public var ipv4: IPv4Address? { if case .v4(let address) = self { address } else { nil } }
  public var ipv6: IPv6Address? { if case .v6(let address) = self { address } else { nil } }

  public var bits: UInt128 {
    switch self {
    case .v4(let address): UInt128(address.bits)
    case .v6(let address): UInt128(address.high) << 64 | UInt128(address.low)
    }
  }

  /// The address's 4 or 16 bytes in network order.
  public var octets: [UInt8] {
    (0..<family.addressBytes).reversed().map { UInt8(truncatingIfNeeded: bits >> (8 * $0)) }
  }

  public var isLoopback: Bool { ipv4?.isLoopback ?? (bits == 1) }

  /// Whether the address can identify one machine or pod. A link-local IPv6 address cannot, because
  /// it is meaningless without its link (RFC 4291 section 2.5.6).
  public var isUnicast: Bool {
    switch self {
    case .v4(let address): (1..<224).contains(address.bits >> 24) && !address.isLoopback
    case .v6(let address): address.high != 0 && address.high >> 48 < 0xFE80
    }
  }

  /// Returns a link-local address in fe80::/64.
  public static func linkLocal(_ number: UInt64) -> IPAddress {
    .v6(IPv6Address(high: 0xFE80 << 48, low: number))
  }

  /// Returns a later address. Counting wraps around at the end of the family's addresses.
  public func advanced(by count: UInt128) -> IPAddress { IPAddress(family, bits: bits &+ count) }
}

extension Sequence<IPAddress> {
  public func first(of family: IPFamily) -> IPAddress? { first { $0.family == family } }
}
