import Base

/// An IP address, parsed like Go's netutils.ParseIPSloppy.
public struct AddressLiteral: Sendable {
  /// 4 or 16 bytes. An IPv4-mapped IPv6 address (`::ffff:10.9.8.7`) counts as IPv4, as in Go.
  public let bytes: [UInt8]
  let isMapped: Bool

  private static let mappedPrefix: [UInt8] = Array(repeating: 0, count: 10) + [0xFF, 0xFF]

  public init?(_ text: String) {
    if let bytes = Self.parseIPv4(text.utf8[...]) {
      self.init(ipv4: bytes)
    } else if let bytes = Self.parseIPv6(text.utf8[...]) {
      self.init(ipv6: bytes)
    } else {
      return nil
    }
  }

  public init(ipv6 bytes: [UInt8]) {
    isMapped = bytes.starts(with: Self.mappedPrefix)
    self.bytes = isMapped ? Array(bytes.suffix(4)) : bytes
  }

  public init(ipv4 bytes: [UInt8]) {
    self.bytes = bytes
    isMapped = false
  }

  public var isIPv4: Bool { bytes.count == 4 }
  var isUnspecified: Bool { bytes.allSatisfy { $0 == 0 } }
  var isLoopback: Bool {
    isIPv4 ? bytes[0] == 127 : bytes.dropLast().allSatisfy { $0 == 0 } && bytes[15] == 1
  }
  var isLinkLocal: Bool {
    isIPv4
      ? bytes[0] == 169 && bytes[1] == 254 : bytes[0] == 0xFE && bytes[1] & 0xC0 == 0x80
  }
  var isLinkLocalMulticast: Bool {
    isIPv4
      ? bytes[0] == 224 && bytes[1] == 0 && bytes[2] == 0
      : bytes[0] == 0xFF && bytes[1] & 0x0F == 0x02
  }

  // MARK: - Text

  /// The canonical text (RFC 5952), such as `10.9.8.7` or `2001:db8::1`.
  public var text: String {
    if isIPv4 { return bytes.map(String.init).joined(separator: ".") }
    let groups = stride(from: 0, to: 16, by: 2).map { offset in
      String(UInt16(bytes[offset]) << 8 | UInt16(bytes[offset + 1]), radix: 16)
    }
    var longest = 0..<0
    var start = 0
    while start < groups.count {
      let length = groups[start...].prefix { $0 == "0" }.count
      if length > max(longest.count, 1) { longest = start..<start + length }
      start += max(length, 1)
    }
    guard !longest.isEmpty else { return groups.joined(separator: ":") }
    return groups[..<longest.lowerBound].joined(separator: ":") + "::"
      + groups[longest.upperBound...].joined(separator: ":")
  }

  /// Whether the text has leading zeros that Go's strict parser (netip) rejects: any in IPv4, or
  /// more than four digits in an IPv6 group.
  static func hasLeadingZeros(_ text: String) -> Bool {
    text.split(byte: ":").contains { part in
      let numbers = part.split(byte: ".")
      return numbers.count > 1
        ? numbers.contains { $0.utf8.count > 1 && $0.hasPrefix("0") } : part.utf8.count > 4
    }
  }

  // MARK: - Parsing

  static func parseIPv4(_ text: Substring.UTF8View) -> [UInt8]? {
    let parts = text.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
    let bytes = parts.compactMap { parseDecimal($0, max: 255).map(UInt8.init) }
    return parts.count == 4 && bytes.count == 4 ? bytes : nil
  }

  /// Parses an unsigned decimal number, allowing leading zeros.
  static func parseDecimal(_ text: Substring.UTF8View, max: Int) -> Int? {
    guard !text.isEmpty else { return nil }
    var value = 0
    for byte in text {
      guard (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte) else { return nil }
      value = value * 10 + Int(byte - UInt8(ascii: "0"))
      if value > max { return nil }
    }
    return value
  }

  /// Parses an IPv6 address (RFC 4291 section 2.2).
  static func parseIPv6(_ text: Substring.UTF8View) -> [UInt8]? {
    let colon = UInt8(ascii: ":")
    var bytes: [UInt8] = []
    var gap: Int?
    var rest = text
    if rest.starts(with: "::".utf8) {
      gap = 0
      rest = rest.dropFirst(2)
    }
    while bytes.count < 16, !rest.isEmpty {
      let digits = rest.prefix { $0 != colon }
      if digits.contains(UInt8(ascii: ".")) {
        guard bytes.count == 12 || gap != nil && bytes.count < 12, digits.endIndex == rest.endIndex,
          let last = parseIPv4(digits)
        else { return nil }
        bytes += last
        rest = rest[rest.endIndex...]
        break
      }
      guard let group = parseHexGroup(digits) else { return nil }
      bytes += [UInt8(group >> 8), UInt8(truncatingIfNeeded: group)]
      rest = rest[digits.endIndex...]
      if rest.isEmpty { break }
      rest = rest.dropFirst()
      if rest.first == colon {
        guard gap == nil else { return nil }
        gap = bytes.count
        rest = rest.dropFirst()
      } else if rest.isEmpty {
        return nil
      }
    }
    guard rest.isEmpty else { return nil }
    guard let gap else { return bytes.count == 16 ? bytes : nil }
    guard bytes.count < 16 else { return nil }
    let zeros = [UInt8](repeating: 0, count: 16 - bytes.count)
    return Array(bytes[..<gap]) + zeros + Array(bytes[gap...])
  }

  private static func parseHexGroup(_ digits: Substring.UTF8View) -> Int? {
    guard !digits.isEmpty else { return nil }
    var value = 0
    for byte in digits {
      let letter = byte | 0x20
      switch byte {
      case UInt8(ascii: "0")...UInt8(ascii: "9"): value = value << 4 + Int(byte - 0x30)
      case _ where (UInt8(ascii: "a")...UInt8(ascii: "f")).contains(letter):
        value = value << 4 + Int(letter - 0x57)
      default: return nil
      }
      if value > 0xFFFF { return nil }
    }
    return value
  }
}

extension AddressLiteral: Equatable {
  public static func == (left: AddressLiteral, right: AddressLiteral) -> Bool {
    left.bytes == right.bytes
  }
}

/// A CIDR such as `10.9.8.0/24`, parsed like Go's netutils.ParseCIDRSloppy.
public struct CIDRLiteral: Sendable {
  /// The address as written, including any bits after the prefix.
  public let base: AddressLiteral
  public let length: Int
  let hasLeadingZeros: Bool

  public init?(_ text: String) {
    let parts = text.utf8.split(
      separator: UInt8(ascii: "/"), maxSplits: 1, omittingEmptySubsequences: false)
    guard parts.count == 2 else { return nil }
    hasLeadingZeros =
      AddressLiteral.hasLeadingZeros(String(Substring(parts[0])))
      || parts[1].count > 1 && parts[1].first == UInt8(ascii: "0")
    if let bytes = AddressLiteral.parseIPv4(parts[0]) {
      guard let length = AddressLiteral.parseDecimal(parts[1], max: 32) else { return nil }
      (base, self.length) = (AddressLiteral(ipv4: bytes), length)
    } else if let bytes = AddressLiteral.parseIPv6(parts[0]) {
      guard let length = AddressLiteral.parseDecimal(parts[1], max: 128) else { return nil }
      base = AddressLiteral(ipv6: bytes)
      self.length = base.isMapped ? max(length - 96, 0) : length
    } else {
      return nil
    }
  }

  /// The first address of the network.
  public var first: AddressLiteral {
    let bytes = base.bytes.enumerated().map { offset, byte in
      let bits = min(max(length - offset * 8, 0), 8)
      return byte & UInt8(truncatingIfNeeded: 0xFF00 >> bits)
    }
    return base.isIPv4 ? AddressLiteral(ipv4: bytes) : AddressLiteral(ipv6: bytes)
  }

  public var text: String { "\(first.text)/\(length)" }

  public func contains(_ address: AddressLiteral) -> Bool {
    guard address.bytes.count == base.bytes.count else { return false }
    for (offset, pair) in zip(address.bytes, base.bytes).enumerated() {
      let bits = min(max(length - offset * 8, 0), 8)
      let mask = UInt8(truncatingIfNeeded: 0xFF00 >> bits)
      if pair.0 & mask != pair.1 & mask { return false }
    }
    return true
  }
}
