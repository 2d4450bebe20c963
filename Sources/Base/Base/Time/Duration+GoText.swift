extension Duration {
  private static let nanosecondsByUnit: [String: Int128] = [
    "ns": 1, "us": 1000, "\u{B5}s": 1000, "\u{3BC}s": 1000, "ms": 1_000_000, "s": 1_000_000_000,
    "m": 60_000_000_000, "h": 3_600_000_000_000,
  ]

  /// Parses a duration such as `300ms` or `-1h30.5m`, like Go's time.ParseDuration.
  ///
  /// Fractions of a nanosecond are dropped. Returns nil if the text is malformed, or if the
  /// duration does not fit in 64 bits of nanoseconds (292 years).
  public init?(goText: String) {
    var rest = Array(goText.utf8)[...]
    func skip(_ symbol: Unicode.Scalar) -> Bool {
      rest.first == UInt8(ascii: symbol) && rest.popFirst() != nil
    }
    func consume(while matches: (UInt8) -> Bool) -> String {
      let consumed = rest.prefix(while: matches)
      rest = rest[consumed.endIndex...]
      return String(decoding: consumed, as: UTF8.self)
    }

    let isNegative = !skip("+") && skip("-")
    // The only duration that needs no unit is `0`.
    if rest.elementsEqual("0".utf8) { rest.append(UInt8(ascii: "s")) }
    var total: Int128 = 0
    repeat {
      let integerPart = consume(while: \.isDigit)
      let fraction = skip(".") ? consume(while: \.isDigit).prefix(19) : ""
      let name = consume { !$0.isDigit && $0 != UInt8(ascii: ".") }
      guard !integerPart.isEmpty || !fraction.isEmpty, let unit = Self.nanosecondsByUnit[name],
        let count = UInt64("0" + integerPart), let numerator = UInt64("0\(fraction)")
      else { return nil }
      let denominator: Int128 = fraction.reduce(1) { power, _ in power * 10 }
      total += Int128(count) * unit
      total += Int128(numerator) * unit / denominator
      guard total <= 1 << 63 else { return nil }
    } while !rest.isEmpty
    guard let nanoseconds = Int64(exactly: isNegative ? -total : total) else { return nil }
    self = .nanoseconds(nanoseconds)
  }

  /// The duration in the format of Go's time.Duration.String: `0s`, `1.5ms`, `1h0m30s`.
  public var goText: String {
    let (sign, count) = (nanoseconds < 0 ? "-" : "", nanoseconds.magnitude)
    if count == 0 { return "0s" }
    if count < 1000 { return "\(sign)\(count)ns" }
    if count < 1_000_000 { return "\(sign)\(Self.formatDecimal(count, per: 1000))µs" }
    if count < 1_000_000_000 { return "\(sign)\(Self.formatDecimal(count, per: 1_000_000))ms" }
    let (minutes, rest) = count.quotientAndRemainder(dividingBy: 60_000_000_000)
    var text = sign
    if minutes >= 60 { text += "\(minutes / 60)h" }
    if minutes > 0 { text += "\(minutes % 60)m" }
    return "\(text)\(Self.formatDecimal(rest, per: 1_000_000_000))s"
  }

  /// Formats `count / unit` without trailing zeros. The unit is a power of ten.
  private static func formatDecimal(_ count: UInt64, per unit: UInt64) -> String {
    let digits = String(unit + count % unit).dropFirst()
    guard let end = digits.lastIndex(where: { $0 != "0" }) else { return "\(count / unit)" }
    return "\(count / unit).\(digits[...end])"
  }
}
