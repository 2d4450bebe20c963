/// Writes numbers as Go's `strconv.FormatFloat` does.
///
/// Without a precision the digits are the fewest that read back as the same number.
public enum GoFloat {
  /// Formats as `%f`. The precision is the number of digits after the decimal point.
  public static func formatFixed(_ number: Double, precision: Int? = nil) -> String {
    formatNumber(number, isExact: precision != nil) { decimal in
      if let precision { decimal.round(toDigits: decimal.point + precision) }
      return decimal.formatFixed(places: precision)
    }
  }

  /// Formats as `%e`. The precision is the number of digits after the decimal point.
  public static func formatScientific(_ number: Double, precision: Int? = nil) -> String {
    formatNumber(number, isExact: precision != nil) { decimal in
      if let precision { decimal.round(toDigits: precision + 1) }
      return decimal.formatScientific(places: precision)
    }
  }

  /// Formats as `%g`: with an exponent only if it is large. The precision is the number of
  /// significant digits.
  public static func formatGeneral(_ number: Double, precision: Int? = nil) -> String {
    formatNumber(number, isExact: precision != nil) { decimal in
      let digits = max(1, precision ?? 6)
      if precision != nil { decimal.round(toDigits: digits) }
      return (-4..<digits).contains(decimal.point - 1)
        ? decimal.formatFixed(places: nil) : decimal.formatScientific(places: nil)
    }
  }

  private static func formatNumber(
    _ number: Double, isExact: Bool, _ format: (inout DecimalDigits) -> String
  ) -> String {
    guard number.isFinite else { return number.isNaN ? "NaN" : number < 0 ? "-Inf" : "+Inf" }
    let size = number.magnitude
    var decimal = isExact && size > 0 ? DecimalDigits(exactly: size) : DecimalDigits(shortest: size)
    return (number.sign == .minus ? "-" : "") + format(&decimal)
  }
}

/// A finite number without its sign, as decimal digits.
private struct DecimalDigits {
  /// Each is 0 to 9, and neither the first nor the last is 0.
  private var digits: [UInt8]
  /// The number of digits before the decimal point. It is negative if zeros follow the point.
  private(set) var point: Int

  init(shortest number: Double) {
    let parts = Array(number.description.utf8).split(separator: UInt8(ascii: "e"))
    let exponent = parts.dropFirst().first.flatMap { Int(String(decoding: $0, as: UTF8.self)) }
    digits = parts[0].filter { $0.isDigit }.map { $0 - UInt8(ascii: "0") }
    point = parts[0].prefix { $0.isDigit }.count + (exponent ?? 0)
    trimZeros()
  }

  /// Computes all digits. A double is an integer times a power of two, and each division by two is
  /// done as a multiplication by five and a shift of the decimal point.
  init(exactly number: Double) {
    let width = number.significandWidth
    let integerPart = UInt64(number.significand * Double(1 << width))
    let exponent = number.exponent - width
    digits = String(integerPart).utf8.map { $0 - UInt8(ascii: "0") }
    point = digits.count + min(0, exponent)
    for _ in 0..<abs(exponent) { multiply(by: exponent > 0 ? 2 : 5) }
    trimZeros()
  }

  /// Rounds half to even.
  mutating func round(toDigits count: Int) {
    guard count < digits.count else { return }
    let isTie = self[count] == 5 && digits.count == count + 1
    let roundsUp = isTie ? self[count - 1] % 2 == 1 : self[count] >= 5
    digits.removeLast(digits.count - max(0, count))
    if roundsUp { multiply(by: 1, adding: 1) }
    trimZeros()
  }

  func formatFixed(places: Int?) -> String {
    let places = places ?? digits.count - point
    let integerPart = point > 0 ? text(0..<point) : "0"
    return places > 0 ? integerPart + "." + text(point..<(point + places)) : integerPart
  }

  func formatScientific(places: Int?) -> String {
    var mantissa = self
    mantissa.point = 1
    let exponent = abs(point - 1)
    return
      "\(mantissa.formatFixed(places: places))e\(point > 0 ? "+" : "-")\(exponent / 10)\(exponent % 10)"
  }

  private subscript(index: Int) -> UInt8 { digits.indices.contains(index) ? digits[index] : 0 }

  private func text(_ indices: Range<Int>) -> String {
    String(decoding: indices.map { self[$0] + UInt8(ascii: "0") }, as: UTF8.self)
  }

  private mutating func multiply(by factor: UInt8, adding term: UInt8 = 0) {
    var carry = term
    for index in digits.indices.reversed() {
      (carry, digits[index]) = (digits[index] * factor + carry).quotientAndRemainder(dividingBy: 10)
    }
    guard carry > 0 else { return }
    digits.insert(carry, at: 0)
    point += 1
  }

  private mutating func trimZeros() {
    while digits.last == 0 { digits.removeLast() }
    let zeros = digits.prefix { $0 == 0 }.count
    digits.removeFirst(zeros)
    point = digits.isEmpty ? 1 : point - zeros
  }
}
