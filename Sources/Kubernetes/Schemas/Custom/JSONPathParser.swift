import JSON

/// Parses a `JSONPath`. Each function returns nil on a syntax error.
struct JSONPathParser {
  private var rest: Substring
  private var depth = 0

  private static let depthMax = 8

  init(_ text: String) { rest = text[...] }

  mutating func parse() -> JSONPath? {
    _ = consume("$")
    let path = parsePath()
    skipWhitespace()
    return rest.isEmpty ? path : nil
  }

  private mutating func parsePath() -> JSONPath? {
    var steps: [JSONPath.Step] = []
    while true {
      if consume("[") {
        guard let step = parseBrackets() else { return nil }
        steps.append(step)
      } else if consume(".") {
        if consume(".") { steps.append(.descendants) }
        let name = parseName()
        if !name.isEmpty { steps.append(name == "*" ? .children : .field(name)) }
      } else {
        return JSONPath(steps: steps)
      }
    }
  }

  private mutating func parseName() -> String {
    let terminators = depth > 0 ? " .,[]{}()<>=!" : " .,[]{}"
    var name = ""
    while let character = rest.first, !terminators.contains(character) {
      rest.removeFirst()
      name.append(character == "\\" ? rest.popFirst() ?? character : character)
    }
    return name
  }

  private mutating func parseBrackets() -> JSONPath.Step? {
    if consume("?(") { return parseFilter() }
    var steps: [JSONPath.Step] = []
    repeat {
      skipWhitespace()
      guard let step = parseSelector() else { return nil }
      steps.append(step)
      skipWhitespace()
    } while consume(",")
    return consume("]") ? .union(steps) : nil
  }

  private mutating func parseSelector() -> JSONPath.Step? {
    if consume("*") { return .children }
    if rest.first == "'" || rest.first == "\"" {
      return parseQuotedString().map(JSONPath.Step.field)
    }
    let start = parseInteger()
    guard consume(":") else { return start.map(JSONPath.Step.index) }
    let end = parseInteger()
    let stride = consume(":") ? parseInteger() ?? 1 : 1
    return stride > 0 ? .slice(start: start, end: end, stride: stride) : nil
  }

  private mutating func parseFilter() -> JSONPath.Step? {
    depth += 1
    defer { depth -= 1 }
    guard depth <= Self.depthMax, let left = parseOperand() else { return nil }
    guard let comparison = JSONPath.Comparison.allCases.first(where: { consume($0.rawValue) })
    else { return consume(")]") ? .filter(left, nil) : nil }
    guard let right = parseOperand(), consume(")]") else { return nil }
    return .filter(left, (comparison, right))
  }

  private mutating func parseOperand() -> JSONPath.Operand? {
    skipWhitespace()
    defer { skipWhitespace() }
    if consume("@") || rest.first == "." { return parsePath().map(JSONPath.Operand.path) }
    if rest.first == "'" || rest.first == "\"" {
      return parseQuotedString().map { .literal(.string($0)) }
    }
    if consume("true") { return .literal(true) }
    if consume("false") { return .literal(false) }
    let digits = rest.prefix { $0.isNumber || "+-.".contains($0) }
    rest = rest[digits.endIndex...]
    let number = Int64(digits).map { JSONNumber($0) } ?? Double(digits).flatMap { JSONNumber($0) }
    return number.map { .literal(.number($0)) }
  }

  private mutating func parseQuotedString() -> String? {
    let quote = rest.popFirst()
    var text = ""
    while let character = rest.popFirst() {
      if character == quote { return text }
      text.append(character == "\\" ? rest.popFirst() ?? character : character)
    }
    return nil
  }

  /// Parses an array index. It is limited to 32 bits, so that sums with it cannot overflow.
  private mutating func parseInteger() -> Int? {
    let digits = rest.prefix { $0.isNumber || $0 == "-" }
    guard let number = Int32(digits) else { return nil }
    rest = rest[digits.endIndex...]
    return Int(number)
  }

  private mutating func consume(_ prefix: String) -> Bool {
    guard rest.hasPrefix(prefix) else { return false }
    rest = rest.dropFirst(prefix.count)
    return true
  }

  private mutating func skipWhitespace() { rest = rest.drop(while: \.isWhitespace) }
}
