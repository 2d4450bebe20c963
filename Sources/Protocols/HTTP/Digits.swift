import Base

/// Parses decimal digits. Returns nil for a sign, a space or an overflow.
func parseDecimal(_ text: Bytes) -> UInt64? {
  guard !text.isEmpty else { return nil }
  var value: UInt64 = 0
  for offset in 0..<text.count {
    let digit = text[offset] &- UInt8(ascii: "0")
    guard digit < 10 else { return nil }
    let (scaled, overflow) = value.multipliedReportingOverflow(by: 10)
    let (sum, carry) = scaled.addingReportingOverflow(UInt64(digit))
    if overflow || carry { return nil }
    value = sum
  }
  return value
}
