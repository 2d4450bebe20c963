/// Parses RE2 syntax into a tree. Characters and classes are parsed in `PatternParser+Classes`.
struct PatternParser {
  let scalars: [Unicode.Scalar]
  var position = 0
  var flags = Flags()
  /// The name of each capturing group; empty for an unnamed group.
  private(set) var groupNames: [String] = []
  private let isCapturing: Bool
  private var depth = 0

  /// `(?i)`, `(?m)`, `(?s)` and `(?U)` set these until the end of their group.
  struct Flags {
    var ignoresCase = false
    var isMultiline = false
    var dotMatchesNewline = false
    var isLazy = false
  }

  /// An expression and the largest product of its nested repeat counts.
  private struct ExpressionWithRepeatCount {
    var expression: RegexExpression
    var count = 1
  }

  private static let depthMax = 100
  private static let countMax = 1000
  private static let lengthMax = 100_000

  init(_ text: String, isCapturing: Bool = false) {
    self.isCapturing = isCapturing
    scalars = Array(text.unicodeScalars)
  }

  mutating func parse() throws(PatternError) -> RegexExpression {
    guard scalars.count <= Self.lengthMax else { throw makeError(.size, from: 0, to: 20) }
    let root = try parseAlternation()
    guard next == nil else { throw makeError(.unexpectedParenthesis, from: 0, to: scalars.count) }
    return root.expression
  }

  // MARK: - Reading

  var next: Unicode.Scalar? { position < scalars.count ? scalars[position] : nil }

  mutating func consume() -> Unicode.Scalar? {
    defer { position = min(position + 1, scalars.count) }
    return next
  }

  mutating func consume(_ text: String) -> Bool {
    guard scalars[position...].starts(with: text.unicodeScalars) else { return false }
    position += text.unicodeScalars.count
    return true
  }

  func sourceText(_ range: Range<Int>) -> String {
    String(String.UnicodeScalarView(scalars[range]))
  }

  func makeError(_ kind: PatternError.Kind, from start: Int, to end: Int? = nil) -> PatternError {
    PatternError(kind: kind, part: sourceText(start..<(end ?? position)))
  }

  // MARK: - Structure

  private mutating func parseAlternation() throws(PatternError) -> ExpressionWithRepeatCount {
    var options = [try parseConcatenation()]
    while consume("|") { options.append(try parseConcatenation()) }
    return options.count == 1 ? options[0] : Self.join(options, RegexExpression.choice)
  }

  private static func join(
    _ parts: [ExpressionWithRepeatCount], _ make: ([RegexExpression]) -> RegexExpression
  ) -> ExpressionWithRepeatCount {
    ExpressionWithRepeatCount(
      expression: make(parts.map(\.expression)), count: parts.map(\.count).max() ?? 1)
  }

  private mutating func parseConcatenation() throws(PatternError) -> ExpressionWithRepeatCount {
    var parts: [ExpressionWithRepeatCount] = []
    var lastOperator: Int?
    while let scalar = next, scalar != "|", scalar != ")" {
      let start = position
      guard let (least, most) = try parseRepetitionBounds() else {
        parts += try parseAtoms()
        lastOperator = nil
        continue
      }
      let isLazy = consume("?") != flags.isLazy
      if let lastOperator { throw makeError(.nestedRepetition, from: lastOperator) }
      guard let body = parts.popLast() else { throw makeError(.missingArgument, from: start) }
      let count = body.count * max(1, most ?? least)
      guard count <= Self.countMax else { throw makeError(.repeatCount, from: start) }
      parts.append(
        ExpressionWithRepeatCount(
          expression: .repetition(body.expression, minCount: least, maxCount: most, isLazy: isLazy),
          count: count))
      try checkDepth(of: parts[parts.count - 1].expression)
      lastOperator = start
    }
    return Self.join(parts, RegexExpression.sequence)
  }

  /// Checks the nesting depth of repetitions. Flags between two operators, as in `a*(?i)*`, nest
  /// repetitions without any group.
  private func checkDepth(of expression: RegexExpression) throws(PatternError) {
    var (inner, levels) = (expression, 0)
    while case .repetition(let body, _, _, _) = inner { (inner, levels) = (body, levels + 1) }
    guard levels <= 4 else { throw makeError(.depth, from: 0, to: scalars.count) }
  }

  /// Parses a repetition operator. A brace that does not start one is a literal.
  private mutating func parseRepetitionBounds() throws(PatternError) -> (least: Int, most: Int?)? {
    if consume("*") { return (0, nil) }
    if consume("+") { return (1, nil) }
    if consume("?") { return (0, 1) }
    let start = position
    if consume("{"), let least = parseNumber() {
      let most = consume(",") ? parseNumber() : least
      if consume("}") {
        guard max(least, most ?? 0) <= Self.countMax, least <= most ?? least else {
          throw makeError(.repeatCount, from: start)
        }
        return (least, most)
      }
    }
    position = start
    return nil
  }

  /// Parses a repeat count. Returns nil, and consumes nothing, if it has a leading zero.
  private mutating func parseNumber() -> Int? {
    let digits = scalars[position...].prefix { ("0"..."9").contains($0) }
    guard let first = digits.first, first != "0" || digits.count == 1 else { return nil }
    position += digits.count
    return Int(sourceText(digits.indices)) ?? .max
  }

  /// Parses the next item to which a repetition operator can apply. Returns no expression for a
  /// flag group such as `(?i)`, and one per character for `\Q...\E`.
  private mutating func parseAtoms() throws(PatternError) -> [ExpressionWithRepeatCount] {
    if next == "(" { return try parseGroup().map { [$0] } ?? [] }
    if consume("\\Q") {
      var quoted: [ExpressionWithRepeatCount] = []
      while !consume("\\E"), let scalar = consume() {
        quoted.append(ExpressionWithRepeatCount(expression: makeLiteral(scalar.value)))
      }
      return quoted
    }
    let assertions: [(String, Assertion)] = [
      ("^", flags.isMultiline ? .lineStart : .textStart),
      ("$", flags.isMultiline ? .lineEnd : .textEnd),
      ("\\A", .textStart), ("\\z", .textEnd), ("\\b", .wordBoundary), ("\\B", .noWordBoundary),
    ]
    for (text, assertion) in assertions where consume(text) {
      return [ExpressionWithRepeatCount(expression: .assertion(assertion))]
    }
    return [ExpressionWithRepeatCount(expression: try parseCharacter())]
  }

  private mutating func parseGroup() throws(PatternError) -> ExpressionWithRepeatCount? {
    let (start, outer) = (position, flags)
    position += 1
    let group = groupNames.count
    if consume("?P<") || consume("?<") {
      groupNames.append(try parseCaptureName(from: start))
    } else if !consume("?") {
      groupNames.append("")
    } else if try !readFlags(from: start) {
      return nil
    }
    let captures = isCapturing && groupNames.count > group
    depth += 1
    guard depth <= Self.depthMax else { throw makeError(.depth, from: 0, to: scalars.count) }
    var body = try parseAlternation()
    guard consume(")") else { throw makeError(.missingParenthesis, from: 0, to: scalars.count) }
    depth -= 1
    flags = outer
    if captures { body.expression = .capture(body.expression, group: group) }
    return body
  }

  private mutating func parseCaptureName(from start: Int) throws(PatternError) -> String {
    let name = scalars[position...].prefix { $0 != ">" }
    position += name.count
    let isWord = name.allSatisfy { scalar in
      CharacterClass.word.contains { $0.contains(scalar.value) }
    }
    guard consume(">"), !name.isEmpty, isWord else { throw makeError(.namedCapture, from: start) }
    return sourceText(name.indices)
  }

  /// Parses flags and returns whether a group follows them, as in `(?i:a)`.
  private mutating func readFlags(from start: Int) throws(PatternError) -> Bool {
    var (isOn, isComplete) = (true, true)
    while let scalar = consume() {
      switch scalar {
      case "i": flags.ignoresCase = isOn
      case "m": flags.isMultiline = isOn
      case "s": flags.dotMatchesNewline = isOn
      case "U": flags.isLazy = isOn
      case "-" where isOn: isOn = false
      case ":" where isComplete, ")" where isComplete: return scalar == ":"
      default: throw makeError(.perlSyntax, from: start)
      }
      isComplete = scalar != "-"
    }
    throw makeError(.perlSyntax, from: start)
  }
}
