/// The IPv4 addresses that share a prefix, written `10.244.0.0/24`.
public struct IPv4Range: Hashable, Sendable, LosslessStringConvertible {
  public let first: IPv4Address
  /// The prefix length, in 0...32.
  public let prefixLength: UInt8

  public init(_ address: IPv4Address, prefixLength: UInt8) {
    precondition(prefixLength <= 32, "an IPv4 address has 32 bits")
    first = IPv4Address(bits: address.bits & ~(UInt32.max >> prefixLength))
    self.prefixLength = prefixLength
  }

  public init?(_ text: String) {
    guard let range = IPRange(text)?.ipv4 else { return nil }
    self = range
  }

  public var description: String { "\(first)/\(prefixLength)" }

  public func contains(_ address: IPv4Address) -> Bool {
    IPv4Range(address, prefixLength: prefixLength) == self
  }

  public func contains(_ other: IPv4Range) -> Bool {
    other.prefixLength >= prefixLength && contains(other.first)
  }

  public func overlaps(_ other: IPv4Range) -> Bool {
    contains(other.first) || other.contains(first)
  }

  /// Returns the subnet at `index` with a longer prefix, or nil if the index is out of range.
  public func subnet(_ index: Int, prefixLength length: UInt8) -> IPv4Range? {
    IPRange(self).subnet(index, prefixLength: length)?.ipv4
  }
}
