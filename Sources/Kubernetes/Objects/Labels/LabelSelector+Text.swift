extension LabelSelector {
  /// Parses `a=b,c!=d,e in (x,y),g notin (z),f,!h,i>1,j<2` (apimachinery labels.Parse). An empty
  /// string selects everything.
  public init(parsing text: String) throws(LabelSelectorError) {
    var parser = SelectorParser(text)
    self.init(try parser.parseRequirements())
  }
}

private struct SelectorParser {
  private enum Token: Equatable {
    case word(String)
    case symbol(String)
    case end

    var text: String {
      switch self {
      case .word(let text), .symbol(let text): text
      case .end: ""
      }
    }
  }

  private var tokens: ArraySlice<Token>

  init(_ text: String) {
    let symbols = Set("=!()<>,".utf8)
    var tokens: [Token] = []
    var rest = Array(text.utf8)[...]
    while let byte = rest.first {
      if [0x20, 0x09, 0x0A, 0x0D].contains(byte) {
        rest = rest.dropFirst()
      } else if symbols.contains(byte) {
        let pair = String(decoding: rest.prefix(2), as: UTF8.self)
        let symbol = pair == "==" || pair == "!=" ? pair : String(Unicode.Scalar(byte))
        tokens.append(.symbol(symbol))
        rest = rest.dropFirst(symbol.utf8.count)
      } else {
        let word = rest.prefix { !symbols.contains($0) && ![0x20, 0x09, 0x0A, 0x0D].contains($0) }
        tokens.append(.word(String(decoding: word, as: UTF8.self)))
        rest = rest.dropFirst(word.count)
      }
    }
    self.tokens = tokens[...]
  }

  private var next: Token { tokens.first ?? .end }

  private mutating func consume() -> Token {
    tokens.popFirst() ?? .end
  }

  private mutating func consume(_ symbol: String) -> Bool {
    guard next == .symbol(symbol) else { return false }
    tokens = tokens.dropFirst()
    return true
  }

  mutating func parseRequirements() throws(LabelSelectorError) -> [LabelSelector.Requirement] {
    var requirements: [LabelSelector.Requirement] = []
    guard next != .end else { return requirements }
    while true {
      requirements.append(try parseRequirement())
      if next == .end { return requirements }
      guard consume(",") else { throw unexpectedTokenError(expected: "',' or 'end of string'") }
      guard next != .end else { throw unexpectedTokenError(expected: "identifier after ','") }
    }
  }

  private mutating func parseRequirement() throws(LabelSelectorError) -> LabelSelector.Requirement {
    let isNegated = consume("!")
    guard case .word(let key) = next else {
      throw .text("unable to parse requirement: found '\(next.text)', expected: identifier")
    }
    guard LabelSyntax.isQualifiedName(key) else {
      throw .text("unable to parse requirement: invalid label key \"\(key)\"")
    }
    _ = consume()
    if isNegated { return LabelSelector.Requirement(key, .doesNotExist) }
    if next == .end || next == .symbol(",") { return LabelSelector.Requirement(key, .exists) }
    switch consume() {
    case .symbol("="), .symbol("=="):
      return LabelSelector.Requirement(key, .equals(try parseValue()))
    case .symbol("!="): return LabelSelector.Requirement(key, .notEquals(try parseValue()))
    case .symbol(">"): return LabelSelector.Requirement(key, .greaterThan(try parseNumber()))
    case .symbol("<"): return LabelSelector.Requirement(key, .lessThan(try parseNumber()))
    case .word("in"): return LabelSelector.Requirement(key, .anyOf(try parseValueList()))
    case .word("notin"): return LabelSelector.Requirement(key, .noneOf(try parseValueList()))
    case let token:
      throw .text(
        "unable to parse requirement: found '\(token.text)', "
          + "expected: in, notin, =, ==, !=, gt, lt")
    }
  }

  /// Parses a label value. A missing value is the empty string.
  private mutating func parseValue() throws(LabelSelectorError) -> String {
    guard case .word(let text) = next else {
      guard next == .end || next == .symbol(",") else {
        throw unexpectedTokenError(expected: "identifier")
      }
      return ""
    }
    _ = consume()
    return try validatedLabelValue(text)
  }

  private mutating func parseNumber() throws(LabelSelectorError) -> Int64 {
    let text = try parseValue()
    guard let number = Int64(text) else {
      throw .text("for 'Gt', 'Lt' operators, the value must be an integer")
    }
    return number
  }

  private mutating func parseValueList() throws(LabelSelectorError) -> [String] {
    guard consume("(") else { throw unexpectedTokenError(expected: "'('") }
    if consume(")") { throw .text("for 'in', 'notin' operators, values set can't be empty") }
    var values: [String] = []
    while true {
      if case .word(let text) = next {
        _ = consume()
        values.append(try validatedLabelValue(text))
      } else {
        values.append("")
      }
      if consume(")") { return values }
      guard consume(",") else { throw unexpectedTokenError(expected: "',' or ')'") }
    }
  }

  private func validatedLabelValue(_ value: String) throws(LabelSelectorError) -> String {
    guard LabelSyntax.isValidValue(value) else { throw .text("invalid label value \"\(value)\"") }
    return value
  }

  private func unexpectedTokenError(expected: String) -> LabelSelectorError {
    .text("found '\(next.text)', expected: \(expected)")
  }
}
