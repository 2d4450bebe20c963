import Base

/// The decimal digits of the magnitude of a finite double. The value is 0.DIGITS times ten to the
/// power of `point`.
struct DecimalDigits {
  private var digits: [UInt8]
  private var point: Int

  /// Returns the shortest text that parses back to the number, formatted as by Go's `%g`.
  static func shortestText(of number: Double) -> String {
    if let text = nonFiniteText(for: number) { return text }
    let decimal = DecimalDigits(shortest: number.magnitude)
    let sign = number.sign == .minus ? "-" : ""
    guard !(-4..<6).contains(decimal.point - 1) else {
      return sign + decimal.text(precision: max(0, decimal.digits.count - decimal.point))
    }
    let (mantissa, exponent) = decimal.scientific(precision: decimal.digits.count - 1)
    return sign + mantissa + (exponent < 0 ? "e-" : "e+") + (abs(exponent) < 10 ? "0" : "")
      + "\(abs(exponent))"
  }

  static func nonFiniteText(for number: Double) -> String? {
    number.isFinite ? nil : number.isNaN ? "NaN" : number < 0 ? "-Inf" : "+Inf"
  }

  private init(shortest number: Double) {
    let parts = number.description.split(byte: "e")
    let mantissa = Array(parts[0].utf8)
    digits = mantissa.filter { $0 != UInt8(ascii: ".") }.map { $0 - UInt8(ascii: "0") }
    point =
      (mantissa.firstIndex(of: UInt8(ascii: ".")) ?? mantissa.count)
      + (parts.dropFirst().first.flatMap { Int($0) } ?? 0)
    trim()
  }

  /// Computes all digits exactly. A double has up to 767.
  init(exactly number: Double) {
    let significand = number.significandBitPattern | (number.isNormal ? 1 << 52 : 0)
    let exponent = max(1, Int(number.exponentBitPattern)) - 1075
    digits = "\(significand)".utf8.map { $0 - UInt8(ascii: "0") }
    // Halving is multiplying by five and moving the decimal point.
    for _ in 0..<abs(exponent) {
      var carry: UInt8 = 0
      for index in digits.indices.reversed() {
        (carry, digits[index]) = (digits[index] * (exponent < 0 ? 5 : 2) + carry)
          .quotientAndRemainder(dividingBy: 10)
      }
      if carry > 0 { digits.insert(carry, at: 0) }
    }
    point = digits.count + min(0, exponent)
    trim()
  }

  /// Returns the number with the given count of digits after the decimal point.
  func text(precision: Int) -> String {
    let rounded = rounded(to: point + precision)
    func digit(_ index: Int) -> String {
      rounded.digits.indices.contains(index) ? "\(rounded.digits[index])" : "0"
    }
    let integerPart = rounded.point > 0 ? (0..<rounded.point).map(digit).joined() : "0"
    return integerPart + (precision > 0 ? "." : "")
      + (0..<precision).map { digit(rounded.point + $0) }.joined()
  }

  /// Returns the mantissa, with one digit before the decimal point, and the exponent.
  func scientific(precision: Int) -> (mantissa: String, exponent: Int) {
    var mantissa = rounded(to: precision + 1)
    let exponent = mantissa.point - 1
    mantissa.point = 1
    return (mantissa.text(precision: precision), exponent)
  }

  /// Rounds to the given count of digits. Ties round to even.
  private func rounded(to count: Int) -> DecimalDigits {
    guard count < digits.count else { return self }
    var result = self
    result.digits = Array(digits.prefix(max(0, count)))
    let isTie = count == digits.count - 1 && digits[count] == 5
    if count >= 0, isTie ? (result.digits.last ?? 0) % 2 == 1 : digits[count] >= 5 {
      while result.digits.last == 9 { result.digits.removeLast() }
      if result.digits.isEmpty { result.point += 1 }
      result.digits.append((result.digits.popLast() ?? 0) + 1)
    }
    result.trim()
    return result
  }

  private mutating func trim() {
    while digits.last == 0 { digits.removeLast() }
    let zeros = digits.prefix { $0 == 0 }.count
    digits.removeFirst(zeros)
    point = digits.isEmpty ? 1 : point - zeros
  }
}
