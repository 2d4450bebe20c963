/// The addresses of one family that share a prefix, written `10.244.0.0/24` or `fd00:244::/64`.
public struct IPRange: Hashable, Comparable, Sendable, LosslessStringConvertible {
  public let first: IPAddress
  /// The prefix length: at most 32 for IPv4, and at most 128 for IPv6.
  public let prefixLength: UInt8

  public init(_ address: IPAddress, prefixLength: UInt8) {
    precondition(prefixLength <= address.family.addressBits, "a prefix is a part of an address")
    let free = address.family.addressBits - prefixLength
    first = IPAddress(address.family, bits: (address.bits >> free) << free)
    self.prefixLength = prefixLength
  }

  public init(only address: IPAddress) {
    self.init(address, prefixLength: address.family.addressBits)
  }

  public init(all family: IPFamily) {
    self.init(IPAddress(family, bits: 0), prefixLength: 0)
  }

  public init(_ range: IPv4Range) {
    self.init(.v4(range.first), prefixLength: range.prefixLength)
  }

  public init?(_ text: String) {
    let parts = text.split(separator: "/", omittingEmptySubsequences: false)
    guard parts.count == 2, let address = IPAddress(String(parts[0])),
      let length = UInt8(digits: parts[1]), length <= address.family.addressBits
    else { return nil }
    self.init(address, prefixLength: length)
  }

  public var description: String { "\(first)/\(prefixLength)" }

  public var family: IPFamily { first.family }

  public var ipv4: IPv4Range? { first.ipv4.map { IPv4Range($0, prefixLength: prefixLength) } }

  /// The address in which exactly the bits of the prefix are set.
  public var mask: IPAddress {
    IPAddress(family, bits: .max << (family.addressBits - prefixLength))
  }

  public var last: IPAddress { IPAddress(family, bits: first.bits | ~mask.bits) }

  public func contains(_ address: IPAddress) -> Bool {
    address.family == family && address.bits & mask.bits == first.bits
  }

  public func contains(_ other: IPRange) -> Bool {
    other.prefixLength >= prefixLength && contains(other.first)
  }

  public func overlaps(_ other: IPRange) -> Bool {
    contains(other.first) || other.contains(first)
  }

  /// Returns the subnet at `index` with a longer prefix, or nil if the index is out of range.
  public func subnet(_ index: Int, prefixLength length: UInt8) -> IPRange? {
    guard (prefixLength...family.addressBits).contains(length), let index = UInt128(exactly: index),
      index >> (length - prefixLength) == 0
    else { return nil }
    return IPRange(first.advanced(by: index << (family.addressBits - length)), prefixLength: length)
  }

  public static func < (left: Self, right: Self) -> Bool {
    (left.first, left.prefixLength) < (right.first, right.prefixLength)
  }
}

extension Sequence<IPRange> {
  public func first(of family: IPFamily) -> IPRange? { first { $0.family == family } }
}
