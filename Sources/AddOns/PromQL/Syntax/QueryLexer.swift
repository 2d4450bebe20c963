import Base

/// Splits a query into tokens, one at a time.
struct QueryLexer {
  let text: [UInt8]
  private var offset = 0
  private var openParentheses = 0
  private var isInBraces = false
  /// Whether the lexer is within square brackets, where a colon separates two durations. Elsewhere
  /// a colon is part of a metric name.
  private var isInBrackets = false

  private static let signsInBraces = ["=~", "!~", "!=", "=", ",", "}"]
  private static let signs = ["==", "!=", "<=", ">="] + "=<>+-*/%^@,:()[]{".map(String.init)

  init(_ text: String) { self.text = Array(text.utf8) }

  mutating func next() -> QueryToken {
    skipSpaceAndComments()
    let start = offset
    let kind = scanToken()
    return QueryToken(kind: kind, text: scannedText(since: start), offset: start)
  }

  private mutating func skipSpaceAndComments() {
    skip(while: " \t\r\n".utf8.contains)
    while consume("#") {
      skip { !"\r\n".utf8.contains($0) }
      skip(while: " \t\r\n".utf8.contains)
    }
  }

  private mutating func scanToken() -> QueryToken.Kind {
    guard offset < text.count else {
      if isInBraces { return .invalid("unexpected end of input inside braces") }
      if openParentheses > 0 { return .invalid("unclosed left parenthesis") }
      return isInBrackets ? .invalid("unclosed left bracket") : .end
    }
    let first = text[offset]
    if "\"'`".utf8.contains(first) { return scanString() }
    let isFraction = first == UInt8(ascii: ".") && text[(offset + 1)...].first?.isDigit == true
    if first.isDigit || isFraction {
      return isInBraces ? scanPunctuation() : scanNumberOrDuration()
    }
    let (start, allowsColons) = (offset, !isInBraces && !isInBrackets)
    skip { $0.isWordPart || (allowsColons && $0 == UInt8(ascii: ":")) }
    return switch scannedText(since: start).lowercased() {
    case "": scanPunctuation()
    case "inf" where !isInBraces: .number(.infinity)
    case "nan" where !isInBraces: .number(.nan)
    default: .word
    }
  }

  private mutating func scanString() -> QueryToken.Kind {
    var rest = text[offset...]
    do {
      let value = try QuotedString.read(from: &rest)
      offset = rest.startIndex
      return .string(value)
    } catch {
      return .invalid(error.description)
    }
  }

  private mutating func scanNumberOrDuration() -> QueryToken.Kind {
    let start = offset
    skip { $0.isDigit || $0 == UInt8(ascii: ".") }
    _ = ["e+", "e-", "E+", "E-"].contains { consume($0) }
    skip { $0.isWordPart }
    let word = scannedText(since: start)
    if word.hasPrefix("0"), let octal = Int64(word, radix: 8) { return .number(Double(octal)) }
    if let number = Double(word), number.isFinite { return .number(number) }
    if word.allSatisfy("0123456789.smhdwy".contains) { return .duration }
    return .invalid("bad number or duration syntax: \(GoStringFormatting.quoted(word))")
  }

  private mutating func scanPunctuation() -> QueryToken.Kind {
    switch (isInBraces ? Self.signsInBraces : Self.signs).first(where: { consume($0) }) {
    case nil:
      let character = String(decoding: text[offset...].prefix(4), as: UTF8.self).prefix(1)
      let shown = GoStringFormatting.quoted(String(character)).dropFirst().dropLast()
      return .invalid("unexpected character\(isInBraces ? " inside braces" : ""): '\(shown)'")
    case "(": openParentheses += 1
    case ")" where openParentheses == 0: return .invalid("unexpected right parenthesis ')'")
    case ")": openParentheses -= 1
    case "{", "}": isInBraces.toggle()
    case "[": isInBrackets = true
    case "]": isInBrackets = false
    default: break
    }
    return .sign
  }

  private mutating func consume(_ sign: String) -> Bool {
    guard text[offset...].starts(with: sign.utf8) else { return false }
    offset += sign.utf8.count
    return true
  }

  private mutating func skip(while matches: (UInt8) -> Bool) {
    while offset < text.count, matches(text[offset]) { offset += 1 }
  }

  private func scannedText(since start: Int) -> String {
    String(decoding: text[start..<offset], as: UTF8.self)
  }
}
