import Base

/// Formats numbers exactly as Go's strconv and encoding/json do, because other programs compare the
/// text.
enum GoNumber {
  /// Formats a float64 as encoding/json does: without an exponent from 1e-6 up to 1e21 (encode.go
  /// floatEncoder).
  static func jsonText(_ number: Double) -> String {
    let decimal = Decimal(number.magnitude.description)
    let magnitude =
      number != 0 && (number.magnitude < 1e-6 || number.magnitude >= 1e21)
      ? decimal.scientificNotation(exponentDigitsMin: 1) : decimal.plain
    return (number.sign == .minus ? "-" : "") + magnitude
  }

  /// Formats a number as `%g` of a float32, as kubectl's YAML parser does for numeric keys.
  static func keyText(_ number: Double) -> String {
    let narrow = Float(number)
    guard narrow.isFinite else { return narrow > 0 ? ".inf" : narrow < 0 ? "-.inf" : ".nan" }
    let decimal = Decimal(narrow.magnitude.description)
    let magnitude =
      (-3...6).contains(decimal.pointPosition)
      ? decimal.plain : decimal.scientificNotation(exponentDigitsMin: 2)
    return (narrow.sign == .minus ? "-" : "") + magnitude
  }

  /// The shortest decimal representation of a number: 0.DIGITS times ten to the power of
  /// `pointPosition`.
  private struct Decimal {
    let digits: String
    let pointPosition: Int

    /// `text` is Swift's description of a finite, non-negative number.
    init(_ text: String) {
      let parts = text.split(byte: "e", omittingEmptySubsequences: false)
      let exponent = parts.count > 1 ? Int(parts[1]) ?? 0 : 0
      let mantissa = parts[0].split(byte: ".", omittingEmptySubsequences: false)
      let integerPart = mantissa[0]
      let fraction = mantissa.count > 1 ? mantissa[1] : ""
      let all = integerPart + fraction
      let leading = all.prefix { $0 == "0" }.count
      var significant = all.dropFirst(leading)
      while significant.last == "0" { significant.removeLast() }
      digits = significant.isEmpty ? "0" : String(significant)
      pointPosition = significant.isEmpty ? 1 : integerPart.count - leading + exponent
    }

    var plain: String {
      if pointPosition <= 0 { return "0." + String(repeating: "0", count: -pointPosition) + digits }
      guard digits.count > pointPosition else {
        return digits + String(repeating: "0", count: pointPosition - digits.count)
      }
      return digits.prefix(pointPosition) + "." + digits.dropFirst(pointPosition)
    }

    func scientificNotation(exponentDigitsMin: Int) -> String {
      let exponent = pointPosition - 1
      let power = String(exponent.magnitude)
      let padding = String(repeating: "0", count: max(0, exponentDigitsMin - power.count))
      let fraction = digits.count > 1 ? "." + digits.dropFirst() : ""
      return digits.prefix(1) + fraction + "e" + (exponent < 0 ? "-" : "+") + padding + power
    }
  }
}

extension JSONNumber {
  /// Formats a float as Go does. Returns nil for infinities and NaN, which JSON cannot represent.
  init?(go number: Double) {
    guard number.isFinite else { return nil }
    let text = GoNumber.jsonText(number)
    self.init(checked: text == "-0" ? "0" : text)
  }

  /// The number after Go decodes it into an untyped value and encodes it again: 64-bit integers are
  /// unchanged, and all others become float64.
  var goNormalized: JSONNumber {
    int64 == nil ? double.flatMap(JSONNumber.init(go:)) ?? self : self
  }
}
