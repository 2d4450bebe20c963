import Base

/// A Go time layout (time.Parse), used to produce the same error messages as Kubernetes.
struct GoTimeParser {
  let example: String
  private let layout: String
  private let elements: [LayoutElement]

  private enum LayoutElement {
    /// A number: its text in Go's layout, its digit count, its range, and its name in Go's errors.
    case number(String, digits: Int, ClosedRange<Int>, String)
    case literal(String)
    /// Fractional seconds: exactly six digits in MicroTime, and otherwise optional.
    case fraction(digits: Int)
    case zone
  }

  private static let date: [LayoutElement] = [
    .number("2006", digits: 4, 0...9999, "year"), .literal("-"),
    .number("01", digits: 2, 1...12, "month"), .literal("-"),
    .number("02", digits: 2, 1...31, "day"), .literal("T"),
    .number("15", digits: 2, 0...23, "hour"), .literal(":"),
    .number("04", digits: 2, 0...59, "minute"), .literal(":"),
    .number("05", digits: 2, 0...59, "second"),
  ]

  /// The layout of meta/v1 Time, which also accepts a fraction.
  static let seconds = GoTimeParser(
    example: "2006-01-02T15:04:05Z", layout: "2006-01-02T15:04:05Z07:00",
    elements: date + [.fraction(digits: 0), .zone])

  /// meta/v1 MicroTime
  static let micro = GoTimeParser(
    example: "2006-01-02T15:04:05.000000Z", layout: "2006-01-02T15:04:05.000000Z07:00",
    elements: date + [.fraction(digits: 6), .zone])

  /// Returns whether the text, if it is an RFC 3339 time, is written as Go would write it: in UTC,
  /// with the same number of fractional digits, and without a leap second.
  func hasCanonicalLayout(_ text: String) -> Bool {
    let utf8 = text.utf8
    let bytes = utf8.span
    guard bytes.count == example.utf8.count else { return false }
    let (separator, tensOfSeconds, zone) = (bytes[10], bytes[17], bytes[bytes.count - 1])
    return separator == UInt8(ascii: "T") && tensOfSeconds < UInt8(ascii: "6")
      && zone == UInt8(ascii: "Z")
  }

  /// Returns Go's parse error, or nil if the text is a valid time.
  func parseError(in text: String) -> String? {
    hasCanonicalLayout(text) && WallTime(rfc3339: text) != nil ? nil : firstMismatch(in: text)
  }

  /// Does the same as `parseError`, by matching each element of the layout.
  func firstMismatch(in text: String) -> String? {
    var rest = Array(text.utf8)[...]
    var numbers: [Int] = []
    numbers.reserveCapacity(6)
    func cannotParseMessage(_ element: String) -> String {
      "parsing time \"\(text)\" as \"\(layout)\": "
        + "cannot parse \"\(String(decoding: rest, as: UTF8.self))\" as \"\(element)\""
    }
    for element in elements {
      switch element {
      case .literal(let literal):
        guard rest.starts(with: literal.utf8) else { return cannotParseMessage(literal) }
        rest = rest.dropFirst(literal.utf8.count)
      case .number(let name, let digits, let range, let unit):
        guard let number = Self.parseNumber(rest.prefix(digits), digits: digits) else {
          return cannotParseMessage(name)
        }
        guard range.contains(number) else {
          return "parsing time \"\(text)\": \(unit) out of range"
        }
        numbers.append(number)
        rest = rest.dropFirst(digits)
      case .fraction(let digits):
        guard let left = Self.skippingFraction(rest, digits: digits) else {
          return cannotParseMessage(".000000")
        }
        rest = left
      case .zone:
        guard let left = Self.skippingZone(rest) else { return cannotParseMessage("Z07:00") }
        rest = left
      }
    }
    if !rest.isEmpty {
      let extra = String(decoding: rest, as: UTF8.self)
      return "parsing time \"\(text)\": extra text: \"\(extra)\""
    }
    // Every layout starts with the date.
    guard Self.isValidDay(numbers[2], month: numbers[1], year: numbers[0]) else {
      return "parsing time \"\(text)\": day out of range"
    }
    // Go also parses a comma and an offset of 24 hours, but such a time could not be encoded again.
    guard let time = WallTime(rfc3339: text), (0...9999).contains(CivilTime(time).year) else {
      return "parsing time \"\(text)\": not an RFC 3339 time in the years 0 to 9999"
    }
    return nil
  }

  private static func parseNumber(_ bytes: ArraySlice<UInt8>, digits: Int) -> Int? {
    guard bytes.count == digits, bytes.allSatisfy(\.isDigit) else { return nil }
    return bytes.reduce(0) { $0 * 10 + Int($1 - UInt8(ascii: "0")) }
  }

  /// Returns the text after the fraction, or nil if the required digits are missing. If `digits` is
  /// 0, any number of digits is accepted.
  private static func skippingFraction(_ rest: ArraySlice<UInt8>, digits: Int) -> ArraySlice<UInt8>?
  {
    guard rest.first == UInt8(ascii: ".") || rest.first == UInt8(ascii: ",") else {
      return digits == 0 ? rest : nil
    }
    let afterPoint = rest.dropFirst()
    let count = afterPoint.prefix(while: \.isDigit).count
    guard digits == 0 ? count > 0 : count == digits else { return digits == 0 ? rest : nil }
    return afterPoint.dropFirst(count)
  }

  private static func skippingZone(_ rest: ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
    guard let sign = rest.first else { return nil }
    if sign == UInt8(ascii: "Z") { return rest.dropFirst() }
    let zone = Array(rest.prefix(6))
    guard sign == UInt8(ascii: "+") || sign == UInt8(ascii: "-"), zone.count == 6,
      zone[3] == UInt8(ascii: ":"), let hours = parseNumber(zone[1...2], digits: 2),
      let minutes = parseNumber(zone[4...5], digits: 2), hours <= 24, minutes < 60
    else { return nil }
    return rest.dropFirst(6)
  }

  private static func isValidDay(_ day: Int, month: Int, year: Int) -> Bool {
    let isLeap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0)
    let days = [31, isLeap ? 29 : 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]
    return day <= days[month - 1]
  }
}

/// Validates padded Base64 as Go's encoding/base64 does.
enum GoBase64 {
  /// Returns the offset at which decoding fails, or nil if the text is valid. Line breaks are
  /// skipped.
  static func invalidByteOffset(in text: String) -> Int? {
    // Skip the leading groups of four digits, which are usually all but the last group.
    let start = Base64.hasOnlyDigitsBeforePadding(text) ? max(0, text.utf8.count - 2) / 4 * 4 : 0
    return invalidByteOffset(in: Array(text.utf8.dropFirst(start))).map { start + $0 }
  }

  private static func invalidByteOffset(in bytes: [UInt8]) -> Int? {
    var digits = 0
    for (offset, byte) in bytes.enumerated() where byte != 0x0A && byte != 0x0D {
      guard Base64.isDigit(byte) else {
        return byte == UInt8(ascii: "=") ? invalidPaddingOffset(bytes, offset, digits % 4) : offset
      }
      digits += 1
    }
    // Go counts back from the end to where the last group began.
    return digits % 4 == 0 ? nil : bytes.count - digits % 4
  }

  /// Returns where the padding at `offset` is invalid, if anywhere. `groupDigits` is the number of
  /// digits in the last group before it.
  private static func invalidPaddingOffset(_ bytes: [UInt8], _ offset: Int, _ groupDigits: Int)
    -> Int?
  {
    guard groupDigits >= 2 else { return offset }
    var remaining = 4 - groupDigits
    for index in offset..<bytes.count where bytes[index] != 0x0A && bytes[index] != 0x0D {
      guard remaining > 0 else { return index }
      guard bytes[index] == UInt8(ascii: "=") else { return index - 1 }
      remaining -= 1
    }
    return remaining == 0 ? nil : bytes.count
  }
}

extension Quantity {
  /// Returns whether the text matches the Kubernetes regular expression for a quantity, even if its
  /// suffix is invalid.
  static func matchesPattern(_ text: String) -> Bool {
    func withoutSign(_ bytes: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
      bytes.first.map("+-".utf8.contains) == true ? bytes.dropFirst() : bytes
    }
    let unsigned = withoutSign(Array(text.utf8)[...])
    let suffix = unsigned.drop { $0.isDigit || $0 == UInt8(ascii: ".") }
    let exponent = withoutSign(suffix.drop(while: "eEinumkKMGTP".utf8.contains))
    return suffix.count < unsigned.count && exponent.allSatisfy(\.isDigit)
  }
}
