/// A version of the Internet Protocol. The raw value is its name in Kubernetes' API.
public enum IPFamily: String, CaseIterable, Comparable, Sendable, CustomStringConvertible {
  case v4 = "IPv4"
  case v6 = "IPv6"

  public var description: String { rawValue }

  public var addressBits: UInt8 { self == .v4 ? 32 : 128 }

  public var addressBytes: Int { Int(addressBits / 8) }

  public static func < (left: Self, right: Self) -> Bool { left == .v4 && right == .v6 }
}
