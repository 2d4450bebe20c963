import Base

/// Formats numbers exactly as Go's strconv and encoding/json do, because other programs compare the
/// text.
enum GoNumber {
  /// Formats a float64 as encoding/json does: without an exponent from 1e-6 up to 1e21 (encode.go
  /// floatEncoder).
  static func jsonText(_ number: Double) -> String {
    if number == 0 || (1e-6..<1e21).contains(number.magnitude) {
      return GoFloat.formatFixed(number)
    }
    return GoFloat.formatScientific(number).replacing(bytes: "e-0", with: "e-")
  }

  /// Formats a number as `%g` of a float32, as kubectl's YAML parser does for numeric keys.
  static func keyText(_ number: Double) -> String {
    let narrow = Float(number)
    guard narrow.isFinite else { return narrow > 0 ? ".inf" : narrow < 0 ? "-.inf" : ".nan" }
    // Parsing the description keeps the shortest digits of the float32, unlike a conversion.
    return GoFloat.formatGeneral(Double(narrow.description) ?? 0)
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
