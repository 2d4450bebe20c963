import Base

/// An IPv4 or IPv6 address.
private struct IPAddressValue: OpaqueValue, CustomStringConvertible {
  static let typeName = "net.IP"

  /// An IPv4 address uses the highest 32 bits.
  var bits: UInt128
  let isV6: Bool

  /// Zones, leading zeros and IPv4-mapped IPv6 addresses are rejected, because programs interpret
  /// them differently.
  init(_ text: String) throws(CELRuntimeError) {
    if let address = IPv4Address(canonical: text) {
      (bits, isV6) = (UInt128(address.bits) << 96, false)
    } else if let address = IPv6Address(text) {
      (bits, isV6) = (UInt128(address.high) << 64 | UInt128(address.low), true)
      guard bits >> 32 != 0xFFFF else {
        throw .failed("IPv4-mapped IPv6 address \"\(text)\" is not allowed")
      }
    } else {
      let isShort = !text.contains(":") && (1...2).contains(text.count { $0 == "." })
      let reason = isShort ? "IPv4 address too short" : "unable to parse IP"
      throw .failed(
        "IP Address \"\(text)\" parse error during conversion from string: ParseAddr(\"\(text)\"): \(reason)"
      )
    }
  }

  var description: String {
    isV6
      ? "\(IPv6Address(high: UInt64(bits >> 64), low: UInt64(truncatingIfNeeded: bits)))"
      : "\(IPv4Address(bits: UInt32(bits >> 96)))"
  }

  /// Returns whether the first 32 bits match `v4` or `v6` under the corresponding mask.
  func hasPrefix(v4: (UInt32, mask: UInt32), v6: (UInt32, mask: UInt32)) -> Bool {
    UInt32(bits >> 96) & (isV6 ? v6 : v4).mask == (isV6 ? v6 : v4).0
  }

  var isLoopback: Bool { isV6 ? bits == 1 : bits >> 120 == 127 }
  var isLinkLocalUnicast: Bool {
    hasPrefix(v4: (0xA9FE_0000, 0xFFFF_0000), v6: (0xFE80_0000, 0xFFC0_0000))
  }
  var isLinkLocalMulticast: Bool {
    hasPrefix(v4: (0xE000_0000, 0xFFFF_FF00), v6: (0xFF02_0000, 0xFF0F_0000))
  }

  /// Private addresses such as 10.0.0.1 count as global too, as in Go's `netip`, which Kubernetes
  /// uses.
  var isGlobalUnicast: Bool {
    let isMulticast = hasPrefix(v4: (0xE000_0000, 0xF000_0000), v6: (0xFF00_0000, 0xFF00_0000))
    return bits != 0 && !isLoopback && !isLinkLocalUnicast && !isMulticast
      && (isV6 || bits >> 96 != 0xFFFF_FFFF)
  }
}

/// An address with the length of its network's prefix.
private struct CIDRValue: OpaqueValue, CustomStringConvertible {
  static let typeName = "net.CIDR"

  var address: IPAddressValue
  let length: Int

  init(_ address: IPAddressValue) {
    self.address = address
    length = address.isV6 ? 128 : 32
  }

  init(_ text: String) throws(CELRuntimeError) {
    func parseError(_ reason: String) -> CELRuntimeError {
      let messagePrefix = "network address parse error during conversion from string: "
      return .failed(messagePrefix + messagePrefix + "netip.ParsePrefix(\"\(text)\"): " + reason)
    }
    let parts = text.split(byte: "/", omittingEmptySubsequences: false)
    guard parts.count == 2 else { throw parseError("no '/'") }
    address = try IPAddressValue(String(parts[0]))
    guard let length = Int(parts[1]), "\(length)" == parts[1] else {
      throw parseError("bad bits after slash: \"\(parts[1])\"")
    }
    guard (0...(address.isV6 ? 128 : 32)).contains(length) else {
      throw parseError("prefix length out of range")
    }
    self.length = length
  }

  var description: String { "\(address)/\(length)" }

  var mask: UInt128 { ~(UInt128.max >> length) }

  func contains(_ other: CIDRValue) -> Bool {
    address.isV6 == other.address.isV6 && length <= other.length
      && (address.bits ^ other.address.bits) & mask == 0
  }
}

extension FunctionLibrary {
  mutating func addAddressFunctions() {
    let (ip, cidr) = (IPAddressValue.type, CIDRValue.type)
    @Sendable func addressArgument(_ arguments: FunctionArguments, _ index: Int = 0)
      -> IPAddressValue
    {
      arguments.opaqueValue(index, IPAddressValue.self)
    }
    @Sendable func cidrArgument(_ arguments: FunctionArguments, _ index: Int = 0) -> CIDRValue {
      arguments.opaqueValue(index, CIDRValue.self)
    }
    addParseAndTestFunctions("ip", test: "isIP", IPAddressValue.init)
    addParseAndTestFunctions("cidr", test: "isCIDR", CIDRValue.init)
    addFunction("ip.isCanonical", [.string], .bool, runtimeCost: Self.scanCost) {
      arguments throws(CELRuntimeError) in
      .bool(try IPAddressValue(arguments.stringValue(0)).description == arguments.stringValue(0))
    }
    for type in [ip, cidr] {
      addFunction("string", [type], .string, resultSize: .atMost { _ in 43 }) {
        Value($0[0].plainText)
      }
    }
    addFunction(".family", [ip], .int) { .int(addressArgument($0).isV6 ? 6 : 4) }
    addFunction(".isUnspecified", [ip], .bool) { .bool(addressArgument($0).bits == 0) }
    addFunction(".isLoopback", [ip], .bool) { .bool(addressArgument($0).isLoopback) }
    addFunction(".isLinkLocalUnicast", [ip], .bool) {
      .bool(addressArgument($0).isLinkLocalUnicast)
    }
    addFunction(".isLinkLocalMulticast", [ip], .bool) {
      .bool(addressArgument($0).isLinkLocalMulticast)
    }
    addFunction(".isGlobalUnicast", [ip], .bool) { .bool(addressArgument($0).isGlobalUnicast) }
    addFunction(".ip", [cidr], ip, resultSize: .likeFirst) { .opaque(cidrArgument($0).address) }
    addFunction(".prefixLength", [cidr], .int) { .int(Int64(cidrArgument($0).length)) }
    addFunction(".masked", [cidr], cidr, resultSize: .likeFirst) {
      var masked = cidrArgument($0)
      masked.address.bits &= masked.mask
      return .opaque(masked)
    }
    let stringCost: Overload.SizeFunction = { 1 + EvaluationCost.ofTraversal(over: $0[1]) }
    addFunction(".containsIP", [cidr, ip], .bool) {
      .bool(cidrArgument($0).contains(CIDRValue(addressArgument($0, 1))))
    }
    addFunction(".containsCIDR", [cidr, cidr], .bool) {
      .bool(cidrArgument($0).contains(cidrArgument($0, 1)))
    }
    addFunction(".containsIP", [cidr, .string], .bool, cost: stringCost) {
      arguments throws(CELRuntimeError) in
      .bool(
        cidrArgument(arguments).contains(CIDRValue(try IPAddressValue(arguments.stringValue(1)))))
    }
    addFunction(".containsCIDR", [cidr, .string], .bool, cost: stringCost) {
      arguments throws(CELRuntimeError) in
      .bool(cidrArgument(arguments).contains(try CIDRValue(arguments.stringValue(1))))
    }
  }
}
