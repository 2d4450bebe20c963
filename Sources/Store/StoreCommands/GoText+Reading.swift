import Base

/// Parses transaction strings and formats IDs as etcdctl does.
extension GoStringFormatting {
  // MARK: - Quoted strings

  /// Consumes a double-quoted or back-quoted string at the start of `text` (`%q` of fmt.Sscanf).
  /// Returns nil and consumes nothing if there is none.
  static func consumeQuoted(from text: inout Substring) -> Bytes? {
    var rest = text
    guard let quote = rest.popFirst(), quote == "\"" || quote == "`" else { return nil }
    var content: [UInt8] = []
    while let character = rest.popFirst() {
      if character == quote {
        text = rest
        return Bytes(content)
      }
      if character == "\\" && quote == "\"" {
        guard let unescaped = consumeEscape(from: &rest) else { return nil }
        content += unescaped
      } else {
        content += Array(String(character).utf8)
      }
    }
    return nil
  }

  private static func consumeEscape(from text: inout Substring) -> [UInt8]? {
    guard let letter = text.popFirst() else { return nil }
    switch letter {
    case "a": return [7]
    case "b": return [8]
    case "f": return [12]
    case "n": return [10]
    case "r": return [13]
    case "t": return [9]
    case "v": return [11]
    case "\\", "\"": return Array(String(letter).utf8)
    case "x": return consumeNumber(from: &text, digits: 2, radix: 16).map { [UInt8($0)] }
    case "u": return consumeScalar(from: &text, digits: 4)
    case "U": return consumeScalar(from: &text, digits: 8)
    case "0"..."7":
      text = letter.description + text
      let number = consumeNumber(from: &text, digits: 3, radix: 8)
      return number.flatMap { UInt8(exactly: $0) }.map { [$0] }
    default: return nil
    }
  }

  private static func consumeScalar(from text: inout Substring, digits: Int) -> [UInt8]? {
    guard let number = consumeNumber(from: &text, digits: digits, radix: 16),
      let scalar = Unicode.Scalar(number)
    else { return nil }
    return Array(String(Character(scalar)).utf8)
  }

  private static func consumeNumber(from text: inout Substring, digits: Int, radix: Int) -> UInt32?
  {
    let front = text.prefix(digits)
    guard front.count == digits, front.allSatisfy({ $0.isHexDigit }),
      let number = UInt32(front, radix: radix)
    else { return nil }
    text = text.dropFirst(digits)
    return number
  }

  // MARK: - Numbers

  /// Formats a lease or member ID like `%x`.
  static func hex(_ number: UInt64) -> String { String(number, radix: 16) }

  /// Formats a lease ID like `%016x`.
  static func paddedHex(_ number: Int64) -> String { Hex.zeroPadded(UInt64(bitPattern: number)) }

  /// Returns the error message of strconv.ParseInt for `text`.
  static func parseIntErrorMessage(_ text: String) -> String {
    let digits = text.drop { $0 == "-" || $0 == "+" }
    let isNumber = !digits.isEmpty && digits.allSatisfy { $0.isASCII && $0.isNumber }
    let reason = isNumber ? "value out of range" : "invalid syntax"
    return "strconv.ParseInt: parsing \(quoted(text)): \(reason)"
  }

  /// Formats a size like go-humanize's Bytes: decimal units, with one decimal place below 10.
  static func humanReadableSize(_ bytes: Int64) -> String {
    let units = ["B", "kB", "MB", "GB", "TB", "PB", "EB"]
    var value = Double(max(bytes, 0))
    var unit = 0
    if bytes < 10 { return "\(max(bytes, 0)) B" }
    while value >= 1000 && unit < units.count - 1 {
      value /= 1000
      unit += 1
    }
    let tenths = Int64((value * 10 + 0.5).rounded(.down))
    if tenths < 100 { return "\(tenths / 10).\(tenths % 10) \(units[unit])" }
    // "%.0f" rounds a half to even.
    return "\(Int64((Double(tenths) / 10).rounded(.toNearestOrEven))) \(units[unit])"
  }
}
