import Base

extension Double {
  /// Reads a sample's value: a decimal number with or without an exponent, `NaN`, or `±Inf`.
  init?(exposed text: ArraySlice<UInt8>) {
    guard let value = Self.parseShortDecimal(text) ?? Self.parseGeneralNumber(text) else {
      return nil
    }
    self = value
  }

  /// The fast path for most values: up to 15 digits with a decimal point. Both the digits and the
  /// power of ten are then exact as doubles, so their quotient is rounded correctly.
  private static func parseShortDecimal(_ text: ArraySlice<UInt8>) -> Double? {
    guard text.count <= 15, text.first?.isDigit == true else { return nil }
    var (digits, divisor, hasPoint) = (0, 1, false)
    for byte in text {
      if byte.isDigit {
        digits = digits * 10 + Int(byte - UInt8(ascii: "0"))
        if hasPoint { divisor *= 10 }
      } else {
        guard byte == UInt8(ascii: "."), !hasPoint else { return nil }
        hasPoint = true
      }
    }
    return Double(digits) / Double(divisor)
  }

  private static func parseGeneralNumber(_ text: ArraySlice<UInt8>) -> Double? {
    // Reject hexadecimal numbers and NaNs with a payload, such as the stale marker, which Swift's
    // parser would accept.
    guard !text.contains(where: { $0 == 0 || $0 | 0x20 == UInt8(ascii: "x") }),
      let value = Double(String(decoding: text, as: UTF8.self))
    else { return nil }
    guard value.isNaN else { return value }
    return text.count == 3 ? .nan : nil
  }
}
