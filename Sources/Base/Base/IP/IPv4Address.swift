/// An IPv4 address.
public struct IPv4Address: Hashable, Comparable, Sendable, LosslessStringConvertible {
  public let bits: UInt32

  public init(bits: UInt32) {
    self.bits = bits
  }

  /// Reads four decimal numbers with dots between them.
  public init?(_ text: String) {
    let parts = text.split(separator: ".", omittingEmptySubsequences: false)
    let octets = parts.compactMap(UInt8.init(digits:))
    guard parts.count == 4, octets.count == 4 else { return nil }
    bits = octets.reduce(0) { $0 << 8 | UInt32($1) }
  }

  /// Accepts only the form that `description` writes, because some programs treat a leading zero as
  /// octal.
  public init?(canonical text: String) {
    self.init(text)
    guard description == text else { return nil }
  }

  public var description: String {
    "\(bits >> 24).\(bits >> 16 & 255).\(bits >> 8 & 255).\(bits & 255)"
  }

  public var isLoopback: Bool { bits >> 24 == 127 }

  public static func < (left: Self, right: Self) -> Bool { left.bits < right.bits }
}

extension UInt8 {
  /// Parses only digits. The standard initializer would also accept a sign.
  init?(digits: Substring) {
    guard digits.first?.isNumber == true else { return nil }
    self.init(digits)
  }
}
