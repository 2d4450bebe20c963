import Base

/// A token of a CEL expression.
struct CELToken {
  let kind: Kind
  /// The zero-based position, in Unicode scalars.
  let offset: Int

  enum Kind {
    case name(String)
    /// An operator, a bracket, or `in`.
    case symbol(String)
    /// The magnitude of an integer literal. Whether it fits an `int` depends on the preceding sign.
    case integer(UInt64)
    case literal(Value)
    case end
  }
}

/// Splits an expression into tokens.
struct CELLexer {
  typealias Issue = CompileError.Issue

  private let scalars: [Unicode.Scalar]
  private var position = 0

  /// The maximum length of an expression, as in Kubernetes.
  private static let lengthMax = 100_000
  private static let symbols =
    ["==", "!=", "<=", ">=", "&&", "||"] + "<>!?:.,+-*/%()[]{}".map(String.init)
  private static let escapes: [Unicode.Scalar: UInt8] = [
    "a": 7, "b": 8, "t": 9, "n": 10, "v": 11, "f": 12, "r": 13, "\"": 34, "'": 39, "?": 63,
    "\\": 92, "`": 96,
  ]

  /// Returns the tokens of an expression, followed by `.end`.
  static func tokens(of text: String) throws(Issue) -> [CELToken] {
    var lexer = CELLexer(scalars: Array(text.unicodeScalars))
    guard lexer.scalars.count <= lengthMax else {
      throw Issue(
        "expression code point size exceeds limit: size: \(lexer.scalars.count), limit \(lengthMax)",
        at: 0)
    }
    var tokens: [CELToken] = []
    while true {
      lexer.skipSpace()
      let start = lexer.position
      guard start < lexer.scalars.count else {
        return tokens + [CELToken(kind: .end, offset: start)]
      }
      tokens.append(CELToken(kind: try lexer.scanToken(), offset: start))
    }
  }

  private mutating func skipSpace() {
    while true {
      _ = consume { " \t\r\n\u{C}".unicodeScalars.contains($0) }
      guard consume("//") else { return }
      _ = consume { $0 != "\n" }
    }
  }

  private mutating func scanToken() throws(Issue) -> CELToken.Kind {
    let start = position
    if isDigit(at: start) || (scalars[start] == "." && isDigit(at: start + 1)) {
      return try scanNumber()
    }
    let word = consume {
      $0 == "_" || ($0.isASCII && ($0.properties.isAlphabetic || ("0"..."9").contains($0)))
    }
    if ["", "r", "b", "br"].contains(word.lowercased()),
      let quote = ["\"\"\"", "'''", "\"", "'"].first(where: { consume($0) })
    {
      let isBytes = word.lowercased().hasPrefix("b")
      let text = try scanQuoted(
        until: quote, isRaw: word.lowercased().hasSuffix("r"), isBytes: isBytes, from: start)
      return .literal(isBytes ? .bytes(text) : .string(text))
    }
    switch word {
    case "true", "false": return .literal(.bool(word == "true"))
    case "null": return .literal(.null)
    case "in": return .symbol(word)
    case "":
      if let symbol = Self.symbols.first(where: { consume($0) }) { return .symbol(symbol) }
      let character = "'\(scalars[start])'"
      throw Issue(
        scalars[start] == "`"
          ? "unsupported syntax: \(character)"
          : "Syntax error: token recognition error at: \(character)", at: start)
    default: return .name(word)
    }
  }

  private mutating func scanNumber() throws(Issue) -> CELToken.Kind {
    let start = position
    let isHex = consume("0x")
    var text = consume { isHex ? $0.properties.isASCIIHexDigit : ("0"..."9").contains($0) }
    let integerEnd = position
    if !isHex, isDigit(at: position + 1), consume(".") {
      text += "." + consume { ("0"..."9").contains($0) }
    }
    for exponentPrefix in ["e", "E", "e+", "E+", "e-", "E-"]
    where !isHex && isDigit(at: position + exponentPrefix.count) && consume(exponentPrefix) {
      text += exponentPrefix + consume { ("0"..."9").contains($0) }
      break
    }
    guard position == integerEnd else {
      guard let number = Double(text), number.isFinite else {
        throw Issue("invalid double literal", at: start)
      }
      return .literal(.double(number))
    }
    let isUnsigned = consume("u") || consume("U")
    guard let number = UInt64(text, radix: isHex ? 16 : 10) else {
      throw Issue("invalid \(isUnsigned ? "uint" : "int") literal", at: start)
    }
    return isUnsigned ? .literal(.uint(number)) : .integer(number)
  }

  private mutating func scanQuoted(until quote: String, isRaw: Bool, isBytes: Bool, from start: Int)
    throws(Issue) -> Bytes
  {
    var bytes: [UInt8] = []
    while !consume(quote) {
      guard position < scalars.count,
        quote.count == 3 || (scalars[position] != "\n" && scalars[position] != "\r")
      else { throw Issue("Syntax error: unterminated string literal", at: start) }
      if !isRaw, consume("\\") {
        bytes += try scanEscape(isBytes: isBytes)
      } else if consume("\r\n") || consume("\r") {
        bytes.append(UInt8(ascii: "\n"))
      } else {
        bytes += scalars[position].utf8
        position += 1
      }
    }
    return Bytes(bytes)
  }

  /// Scans an escape sequence. `\xFF` is one byte in a bytes literal, and U+00FF in a string.
  private mutating func scanEscape(isBytes: Bool) throws(Issue) -> [UInt8] {
    let issue = Issue("Syntax error: invalid escape sequence", at: position - 1)
    if position < scalars.count, let byte = Self.escapes[scalars[position]] {
      position += 1
      return [byte]
    }
    let (count, radix) =
      consume("x") || consume("X")
      ? (2, 16) : consume("u") ? (4, 16) : consume("U") ? (8, 16) : (3, 8)
    let digits = scalars[position...].prefix(count).prefix { $0.properties.isASCIIHexDigit }
    position += digits.count
    guard digits.count == count,
      let value = UInt32(String(String.UnicodeScalarView(digits)), radix: radix),
      let scalar = Unicode.Scalar(value), count > 3 ? !isBytes : value <= 0xFF
    else { throw issue }
    return isBytes ? [UInt8(value)] : Array(scalar.utf8)
  }

  private func isDigit(at index: Int) -> Bool {
    index < scalars.count && ("0"..."9").contains(scalars[index])
  }

  private mutating func consume(_ text: String) -> Bool {
    guard scalars[position...].starts(with: text.unicodeScalars) else { return false }
    position += text.unicodeScalars.count
    return true
  }

  private mutating func consume(while predicate: (Unicode.Scalar) -> Bool) -> String {
    let matched = scalars[position...].prefix(while: predicate)
    position += matched.count
    return String(String.UnicodeScalarView(matched))
  }
}
