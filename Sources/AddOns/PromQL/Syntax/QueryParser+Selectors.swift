import Base
import Regex

/// Reads a metric name and the matchers in braces after it.
extension QueryParser {
  private static let context = "label matching"

  mutating func selector(name: QueryToken?, at offset: Int) throws(ParseError) -> Node {
    let matchers = try matchers(name: name)
    if let name, let second = matchers.dropFirst().first(where: { $0.name == Labels.metricName }) {
      let both = "\(GoText.quoted(name.text)) or \(GoText.quoted(second.value))"
      throw failure("metric name must not be set twice: \(both)", at: offset)
    }
    guard matchers.contains(where: { !$0.accepts("") }) else {
      throw failure("vector selector must contain at least one non-empty matcher", at: offset)
    }
    return Node(expression: .selector(matchers, Timing()), offset: offset)
  }

  mutating func matchers(name: QueryToken?) throws(ParseError) -> [LabelMatcher] {
    var matchers: [LabelMatcher] = []
    if let name { matchers = [try compile(Labels.metricName, .equals, name.text, at: name.offset)] }
    guard consume("{") else { return matchers }
    while !consume("}") {
      matchers.append(try matcher())
      guard consume(",") || token.text == "}" else {
        throw unexpected(in: Self.context, expected: #""," or "}""#)
      }
    }
    return matchers
  }

  /// Reads a label name, with or without quotes, if one is next.
  mutating func labelName() -> String? {
    guard case .string(let name) = token.kind else {
      return Labels.isPlain(name: token.text) ? advance().text : nil
    }
    advance()
    return name
  }

  private mutating func matcher() throws(ParseError) -> LabelMatcher {
    let first = token
    guard let name = labelName() else {
      throw unexpected(in: Self.context, expected: #"identifier or "}""#)
    }
    guard let relation = LabelMatcher.Relation(rawValue: token.text) else {
      guard case .string = first.kind else {
        throw unexpected(in: Self.context, expected: "label matching operator")
      }
      return try compile(Labels.metricName, .equals, name, at: first.offset)
    }
    advance()
    guard case .string(let value) = token.kind else {
      throw unexpected(in: Self.context, expected: "string")
    }
    advance()
    return try compile(name, relation, value, at: first.offset)
  }

  private mutating func compile(
    _ name: String, _ relation: LabelMatcher.Relation, _ value: String, at offset: Int
  ) throws(ParseError) -> LabelMatcher {
    let matcher: LabelMatcher
    do {
      matcher = try LabelMatcher(name, relation, value)
    } catch {
      throw failure(error.description, at: offset)
    }
    patternSize += matcher.patternSize
    guard patternSize <= QueryLimits.patternSizeMax else {
      throw failure(
        "the combined size of the regular expressions in the query is too large", at: offset)
    }
    return matcher
  }
}
