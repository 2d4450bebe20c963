import Base

/// The tags of the YAML core schema (YAML 1.2.2 chapter 10), and the resolution of plain scalars.
enum YAMLTag: String {
  case text = "string"
  case integer, float, boolean, null
  case binary = "base64 string"
  /// `!` or any non-core tag. A scalar with this tag is always a string.
  case other = "string or collection"

  init(_ tag: String) {
    var name = Substring(tag)
    if name.hasPrefix("!!") {
      name = name.dropFirst(2)
    } else if name.hasPrefix("!<tag:yaml.org,2002:"), name.hasSuffix(">") {
      name = name.dropFirst("!<tag:yaml.org,2002:".count).dropLast()
    } else {
      name = ""
    }
    switch name {
    case "str": self = .text
    case "int": self = .integer
    case "float": self = .float
    case "bool": self = .boolean
    case "null": self = .null
    case "binary": self = .binary
    default: self = .other
    }
  }

  /// Resolves a scalar by its tag or, if it is plain and untagged, by its content.
  static func resolveScalar(
    _ text: String, _ isPlain: Bool, _ tag: YAMLTag?, at position: TextPosition
  ) throws(YAMLError) -> JSONValue {
    guard let tag else {
      return isPlain ? try resolvePlainScalar(text, at: position) : .string(text)
    }
    let problem = YAMLError(reason: .invalidForTag(tag.rawValue, value: text), position: position)
    if tag == .binary {
      let digits = text.utf8.filter { $0 != 0x0A && $0 != 0x0D }
      guard let bytes = Base64.decode(String(decoding: digits, as: UTF8.self)) else {
        throw problem
      }
      return .string(JSONParser.replacingInvalidUTF8(bytes.array[...]))
    }
    if tag == .text || tag == .other { return .string(text) }
    switch (tag, try resolvePlainScalar(text, at: position)) {
    case (.null, .null): return .null
    case (.boolean, .bool(let flag)): return .bool(flag)
    case (.float, .number(let number)): return .number(number)
    case (.integer, .number(let number)) where number.int64 != nil || number.uint64 != nil:
      return .number(number)
    default: throw problem
    }
  }

  /// Converts a key to a string. Like kubectl, it converts numbers and Booleans. Returns nil for
  /// other types.
  ///
  /// `token` is the key's source token, because `1e6` and `1000000` are equal numbers but different
  /// keys.
  static func keyText(_ key: JSONValue, token: YAMLToken.Content) -> String? {
    switch key {
    case .string(let text): return text
    case .bool(let flag): return flag ? "true" : "false"
    case .number(let number):
      guard case .scalar(let text, isPlain: true) = token, isFloat(text) else { return number.text }
      return GoNumber.keyText(number.double ?? 0)
    case .null, .array, .object: return nil
    }
  }

  static func resolvesToString(_ text: String) -> Bool {
    (try? resolvePlainScalar(text, at: TextPosition(line: 1, column: 1)).string != nil
      && text != "<<") ?? false
  }

  private static func resolvePlainScalar(_ text: String, at position: TextPosition)
    throws(YAMLError) -> JSONValue
  {
    switch text {
    case "", "~", "null", "Null", "NULL": return .null
    case "true", "True", "TRUE", "yes", "Yes", "YES", "y", "Y", "on", "On", "ON": return true
    case "false", "False", "FALSE", "no", "No", "NO", "n", "N", "off", "Off", "OFF": return false
    case ".inf", ".Inf", ".INF", "+.inf", "+.Inf", "+.INF", "-.inf", "-.Inf", "-.INF", ".nan",
      ".NaN", ".NAN":
      throw YAMLError(reason: .notFinite(text), position: position)
    case "<<": return .string(text)
    default: break
    }
    guard let first = text.utf8.first, isNumberStart(first) else { return .string(text) }
    return parseNumber(text) ?? .string(text)
  }

  private static func isNumberStart(_ byte: UInt8) -> Bool {
    byte.isDigit || byte == UInt8(ascii: "+") || byte == UInt8(ascii: "-")
      || byte == UInt8(ascii: ".")
  }

  // MARK: - Numbers

  private static func parseNumber(_ text: String) -> JSONValue? {
    let (unsigned, isNegative) = splitSign(of: text)
    return parseInteger(unsigned, isNegative).map(JSONValue.number)
      ?? parseFloat(unsigned, isNegative)
  }

  private static func isFloat(_ text: String) -> Bool {
    let (unsigned, isNegative) = splitSign(of: text)
    return parseInteger(unsigned, isNegative) == nil
  }

  /// Returns the number without underscores and sign, and whether it is negative.
  private static func splitSign(of text: String) -> (unsigned: String, isNegative: Bool) {
    let bytes = text.utf8.filter { $0 != UInt8(ascii: "_") }
    let isNegative = bytes.first == UInt8(ascii: "-")
    let hasSign = isNegative || bytes.first == UInt8(ascii: "+")
    return (String(decoding: bytes.dropFirst(hasSign ? 1 : 0), as: UTF8.self), isNegative)
  }

  /// Parses an integer: decimal, `0x`, `0o`, `0b`, or octal with a leading 0 as in YAML 1.1.
  private static func parseInteger(_ unsigned: String, _ isNegative: Bool) -> JSONNumber? {
    var digits = Substring(unsigned)
    var radix = 10
    let prefix = digits.prefix(2).lowercased()
    if let prefixRadix = ["0x": 16, "0o": 8, "0b": 2][prefix] {
      radix = prefixRadix
      digits = digits.dropFirst(2)
    } else if digits.count > 1, digits.first == "0" {
      radix = 8
    }
    guard let first = digits.first, first.isASCII, first.isHexDigit else { return nil }
    guard let magnitude = UInt64(digits, radix: radix) else { return nil }
    if !isNegative { return JSONNumber(magnitude) }
    guard magnitude <= UInt64(Int64.max) + 1 else { return nil }
    return JSONNumber(Int64(truncatingIfNeeded: 0 &- magnitude))
  }

  /// Parses a float of the form `[-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?`.
  private static func parseFloat(_ unsigned: String, _ isNegative: Bool) -> JSONValue? {
    var rest = Substring(unsigned)
    let integerPart = consumeDigits(&rest)
    var fraction = Substring()
    if rest.first == "." {
      rest = rest.dropFirst()
      fraction = consumeDigits(&rest)
    }
    guard !integerPart.isEmpty || !fraction.isEmpty else { return nil }
    if let letter = rest.first, letter == "e" || letter == "E" {
      rest = rest.dropFirst()
      if let sign = rest.first, sign == "-" || sign == "+" { rest = rest.dropFirst() }
      guard !consumeDigits(&rest).isEmpty else { return nil }
    }
    // Go treats a number outside the range of a double as a string.
    guard rest.isEmpty, let magnitude = Double(unsigned), magnitude.isFinite else { return nil }
    return JSONNumber(go: isNegative ? -magnitude : magnitude).map(JSONValue.number)
  }

  private static func consumeDigits(_ rest: inout Substring) -> Substring {
    let digits = rest.prefix { $0.utf8.count == 1 && $0.utf8.first.map(\.isDigit) == true }
    rest = rest.dropFirst(digits.count)
    return digits
  }
}
