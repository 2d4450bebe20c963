/// Parsing of the pattern elements that match one character.
extension PatternParser {
  private static let anyCharacter = CharacterClass([], isNegated: true)
  private static let anyExceptNewline = CharacterClass([.init(ranges: [10...10])], isNegated: true)
  private static let controls: [Unicode.Scalar: UInt32] = [
    "a": 7, "t": 9, "n": 10, "v": 11, "f": 12, "r": 13,
  ]

  mutating func parseCharacter() throws(PatternError) -> RegexExpression {
    if consume(".") {
      return .character(flags.dotMatchesNewline ? Self.anyCharacter : Self.anyExceptNewline)
    }
    if next == "[" { return try parseBracketClass() }
    guard let part = try parseNamedClass() else { return makeLiteral(try parseScalar()) }
    return .character(CharacterClass([part], ignoresCase: flags.ignoresCase))
  }

  func makeLiteral(_ value: UInt32) -> RegexExpression {
    .character(CharacterClass([.init(ranges: [value...value])], ignoresCase: flags.ignoresCase))
  }

  private mutating func parseBracketClass() throws(PatternError) -> RegexExpression {
    let start = position
    position += 1
    let isNegated = consume("^")
    var parts: [CharacterClass.BracketItem] = []
    // A closing bracket in the first position is a literal.
    while parts.isEmpty || !consume("]") {
      guard next != nil else { throw makeError(.missingBracket, from: start) }
      if let part = try parsePOSIXClass() {
        parts.append(part)
      } else if let part = try parseNamedClass() {
        parts.append(part)
      } else {
        parts.append(.init(ranges: [try parseRange()]))
      }
    }
    return .character(CharacterClass(parts, isNegated: isNegated, ignoresCase: flags.ignoresCase))
  }

  private mutating func parseRange() throws(PatternError) -> ClosedRange<UInt32> {
    let start = position
    let low = try parseScalar()
    guard next == "-", position + 1 < scalars.count, scalars[position + 1] != "]" else {
      return low...low
    }
    position += 1
    let high = try parseScalar()
    guard low <= high else { throw makeError(.characterRange, from: start) }
    return low...high
  }

  /// Reads `[:alpha:]` or `[:^alpha:]`.
  private mutating func parsePOSIXClass() throws(PatternError) -> CharacterClass.BracketItem? {
    let start = position
    guard consume("[:"),
      let end = (position..<scalars.count).dropLast().first(where: {
        scalars[$0] == ":" && scalars[$0 + 1] == "]"
      })
    else {
      position = start
      return nil
    }
    let isNegated = consume("^")
    let ranges = CharacterClass.posix[sourceText(position..<end)]
    position = end + 2
    guard let ranges else { throw makeError(.characterRange, from: start) }
    return .init(ranges: ranges, isNegated: isNegated)
  }

  /// Parses a class such as `\d`, `\pL`, `\p{Lu}` or `\p{Greek}`.
  private mutating func parseNamedClass() throws(PatternError) -> CharacterClass.BracketItem? {
    let start = position
    guard consume("\\"), let letter = consume(), "dswpDSWP".unicodeScalars.contains(letter) else {
      position = start
      return nil
    }
    var isNegated = letter.properties.isUppercase
    if let ranges = CharacterClass.perl[Unicode.Scalar(UInt8(letter.value | 0x20))] {
      return .init(ranges: ranges, isNegated: isNegated)
    }
    var name = consume().map(String.init) ?? ""
    if name == "{" {
      if consume("^") { isNegated.toggle() }
      let letters = scalars[position...].prefix { $0 != "}" }
      position += letters.count
      name = consume("}") ? sourceText(letters.indices) : ""
    }
    if name == "Any" { return .init(isNegated: !isNegated) }
    if GeneralCategory.exists(name) { return .init(category: name, isNegated: isNegated) }
    guard let ranges = UnicodeScripts.ranges[name] else {
      throw makeError(.characterRange, from: start)
    }
    return .init(ranges: ranges, isNegated: isNegated)
  }

  private mutating func parseScalar() throws(PatternError) -> UInt32 {
    let start = position
    guard consume("\\") else { return consume()?.value ?? 0 }
    guard let letter = consume() else { throw makeError(.trailingBackslash, from: position) }
    var value = Self.controls[letter]
    switch letter {
    case "0"..."7":
      position -= 1
      // An octal escape that does not start with 0 needs at least two digits, because a single
      // digit would be a backreference.
      value = parseDigits(radix: 8, count: letter == "0" ? 1...3 : 2...3)
      position = max(position, start + 2)
    case "x" where consume("{"):
      let number = parseDigits(radix: 16, count: 1...16)
      value = consume("}") ? number : nil
    case "x": value = parseDigits(radix: 16, count: 2...2)
    case "8"..."9", "a"..."z", "A"..."Z": break
    default: value = letter.isASCII ? letter.value : nil
    }
    guard let value, value <= 0x10_FFFF else { throw makeError(.escape, from: start) }
    return value
  }

  private mutating func parseDigits(radix: Int, count: ClosedRange<Int>) -> UInt32? {
    let found = scalars[position...].prefix(count.upperBound).prefix {
      $0.isASCII && Character($0).hexDigitValue ?? radix < radix
    }
    position += found.count
    return count.contains(found.count) ? UInt32(sourceText(found.indices), radix: radix) : nil
  }
}
