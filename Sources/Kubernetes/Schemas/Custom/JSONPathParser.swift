import JSON

/// Reads the text of a `JSONPath`. Each function returns nil for wrong syntax.
struct JSONPathParser {
  private var rest: Substring
  private var depth = 0

  /// Filters may stand within filters up to this depth.
  private static let depthMax = 8

  init(_ text: String) { rest = text[...] }

  mutating func wholePath() -> JSONPath? {
    _ = take("$")
    let path = path()
    skipBlanks()
    return rest.isEmpty ? path : nil
  }

  private mutating func path() -> JSONPath? {
    var steps: [JSONPath.Step] = []
    while true {
      if take("[") {
        guard let step = brackets() else { return nil }
        steps.append(step)
      } else if take(".") {
        if take(".") { steps.append(.descendants) }
        let name = name()
        if !name.isEmpty { steps.append(name == "*" ? .children : .field(name)) }
      } else {
        return JSONPath(steps: steps)
      }
    }
  }

  private mutating func name() -> String {
    let ends = depth > 0 ? " .,[]{}()<>=!" : " .,[]{}"
    var name = ""
    while let sign = rest.first, !ends.contains(sign) {
      rest.removeFirst()
      name.append(sign == "\\" ? rest.popFirst() ?? sign : sign)
    }
    return name
  }

  private mutating func brackets() -> JSONPath.Step? {
    if take("?(") { return filter() }
    var steps: [JSONPath.Step] = []
    repeat {
      skipBlanks()
      guard let step = selector() else { return nil }
      steps.append(step)
      skipBlanks()
    } while take(",")
    return take("]") ? .union(steps) : nil
  }

  private mutating func selector() -> JSONPath.Step? {
    if take("*") { return .children }
    if rest.first == "'" || rest.first == "\"" { return quoted().map(JSONPath.Step.field) }
    let start = integer()
    guard take(":") else { return start.map(JSONPath.Step.index) }
    let end = integer()
    let stride = take(":") ? integer() ?? 1 : 1
    return stride > 0 ? .slice(start: start, end: end, stride: stride) : nil
  }

  private mutating func filter() -> JSONPath.Step? {
    depth += 1
    defer { depth -= 1 }
    guard depth <= Self.depthMax, let left = operand() else { return nil }
    guard let comparison = JSONPath.Comparison.allCases.first(where: { take($0.rawValue) }) else {
      return take(")]") ? .filter(left, nil) : nil
    }
    guard let right = operand(), take(")]") else { return nil }
    return .filter(left, (comparison, right))
  }

  private mutating func operand() -> JSONPath.Operand? {
    skipBlanks()
    defer { skipBlanks() }
    if take("@") || rest.first == "." { return path().map(JSONPath.Operand.path) }
    if rest.first == "'" || rest.first == "\"" { return quoted().map { .literal(.string($0)) } }
    if take("true") { return .literal(true) }
    if take("false") { return .literal(false) }
    let digits = rest.prefix { $0.isNumber || "+-.".contains($0) }
    rest = rest[digits.endIndex...]
    let number = Int64(digits).map { JSONNumber($0) } ?? Double(digits).flatMap { JSONNumber($0) }
    return number.map { .literal(.number($0)) }
  }

  private mutating func quoted() -> String? {
    let quote = rest.popFirst()
    var text = ""
    while let sign = rest.popFirst() {
      if sign == quote { return text }
      text.append(sign == "\\" ? rest.popFirst() ?? sign : sign)
    }
    return nil
  }

  /// An index has 32 bits, so that sums with it cannot overflow.
  private mutating func integer() -> Int? {
    let digits = rest.prefix { $0.isNumber || $0 == "-" }
    guard let number = Int32(digits) else { return nil }
    rest = rest[digits.endIndex...]
    return Int(number)
  }

  private mutating func take(_ signs: String) -> Bool {
    guard rest.hasPrefix(signs) else { return false }
    rest = rest.dropFirst(signs.count)
    return true
  }

  private mutating func skipBlanks() { rest = rest.drop(while: \.isWhitespace) }
}
