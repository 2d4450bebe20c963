/// Splits a template into literal text and the tokens of its actions. Comments are dropped.
struct TemplateLexer {
  private var rest: ArraySlice<UInt8>

  enum Token: Equatable {
    case text(String)
    /// Punctuation such as `{{` and `|`, a keyword, a number, or a name with its fields.
    case word(String)
    case string(String)
  }

  private static let spaces = " \t\r\n".utf8
  private static let signs = [":=", "=", "|", ",", "("]

  init(_ text: String) { rest = Array(text.utf8)[...] }

  mutating func tokenize() throws(TemplateError) -> [Token] {
    var tokens: [Token] = []
    while !rest.isEmpty {
      var text = consume(upTo: "{{")
      let hasAction = consume("{{")
      // `{{-` trims white space only if a space follows it. Otherwise the minus sign belongs to a
      // number.
      if rest.dropFirst().first.map(Self.spaces.contains) == true, consume("-") {
        while text.last.map(Self.spaces.contains) == true { text.removeLast() }
      }
      tokens.append(.text(String(decoding: text, as: UTF8.self)))
      if hasAction { tokens += try scanAction() }
    }
    return tokens
  }

  private mutating func scanAction() throws(TemplateError) -> [Token] {
    skipSpaces()
    if consume("/*") {
      _ = consume(upTo: "*/")
      guard consume("*/"), consumeActionEnd() else { throw .unclosed("comment") }
      return []
    }
    var tokens = [Token.word("{{")]
    while !consumeActionEnd() { tokens.append(try scanToken()) }
    return tokens + [.word("}}")]
  }

  private mutating func consumeActionEnd() -> Bool {
    skipSpaces()
    guard consume("-}}") else { return consume("}}") }
    skipSpaces()
    return true
  }

  private mutating func scanToken() throws(TemplateError) -> Token {
    guard let first = rest.first else { throw .unclosed("action") }
    if "\"`".utf8.contains(first) {
      do { return .string(try QuotedString.read(from: &rest)) } catch {
        throw .unexpected("string: \(error)")
      }
    }
    if let sign = Self.signs.first(where: { consume($0) }) { return .word(sign) }
    // A closing parenthesis and the fields that follow it form one token, as in `(first .).Value`.
    let end = rest.dropFirst().prefix { !" \t\r\n:=|,()}\"`".utf8.contains($0) }.endIndex
    defer { rest = rest[end...] }
    return .word(String(decoding: rest[..<end], as: UTF8.self))
  }

  private mutating func skipSpaces() { rest = rest.drop(while: Self.spaces.contains) }

  private mutating func consume(_ sign: String) -> Bool {
    guard rest.starts(with: sign.utf8) else { return false }
    rest.removeFirst(sign.utf8.count)
    return true
  }

  private mutating func consume(upTo sign: String) -> ArraySlice<UInt8> {
    let start = rest
    while !rest.isEmpty, !rest.starts(with: sign.utf8) { rest.removeFirst() }
    return start[..<rest.startIndex]
  }
}
