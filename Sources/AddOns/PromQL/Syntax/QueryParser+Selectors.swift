import Base
import Regex

/// Reads a metric name and the matchers in braces after it.
extension QueryParser {
  private static let context = "label matching"

  mutating func parseVectorSelector(name: QueryToken?, at offset: Int) throws(ParseError) -> Node {
    let matchers = try parseMatchers(name: name)
    if let name, let second = matchers.dropFirst().first(where: { $0.name == Labels.metricName }) {
      let both =
        "\(GoStringFormatting.quoted(name.text)) or \(GoStringFormatting.quoted(second.value))"
      throw makeError("metric name must not be set twice: \(both)", at: offset)
    }
    guard matchers.contains(where: { !$0.accepts("") }) else {
      throw makeError("vector selector must contain at least one non-empty matcher", at: offset)
    }
    return Node(expression: .selector(matchers, TimeModifiers()), offset: offset)
  }

  mutating func parseMatchers(name: QueryToken?) throws(ParseError) -> [LabelMatcher] {
    var matchers: [LabelMatcher] = []
    if let name {
      matchers = [try compileMatcher(Labels.metricName, .equals, name.text, at: name.offset)]
    }
    guard consume("{") else { return matchers }
    while !consume("}") {
      matchers.append(try parseMatcher())
      guard consume(",") || token.text == "}" else {
        throw unexpectedTokenError(in: Self.context, expected: #""," or "}""#)
      }
    }
    return matchers
  }

  /// Reads a label name, with or without quotes, if one is next.
  mutating func parseLabelName() -> String? {
    guard case .string(let name) = token.kind else {
      return Labels.isValidUnquoted(name: token.text) ? consumeToken().text : nil
    }
    consumeToken()
    return name
  }

  private mutating func parseMatcher() throws(ParseError) -> LabelMatcher {
    let first = token
    guard let name = parseLabelName() else {
      throw unexpectedTokenError(in: Self.context, expected: #"identifier or "}""#)
    }
    guard let relation = LabelMatcher.Relation(rawValue: token.text) else {
      guard case .string = first.kind else {
        throw unexpectedTokenError(in: Self.context, expected: "label matching operator")
      }
      return try compileMatcher(Labels.metricName, .equals, name, at: first.offset)
    }
    consumeToken()
    guard case .string(let value) = token.kind else {
      throw unexpectedTokenError(in: Self.context, expected: "string")
    }
    consumeToken()
    return try compileMatcher(name, relation, value, at: first.offset)
  }

  private mutating func compileMatcher(
    _ name: String, _ relation: LabelMatcher.Relation, _ value: String, at offset: Int
  ) throws(ParseError) -> LabelMatcher {
    let matcher: LabelMatcher
    do { matcher = try LabelMatcher(name, relation, value) } catch {
      throw makeError(error.description, at: offset)
    }
    patternSize += matcher.patternSize
    guard patternSize <= QueryLimits.patternSizeMax else {
      throw makeError(
        "the combined size of the regular expressions in the query is too large", at: offset)
    }
    return matcher
  }
}
