import Base

/// One word, number, string or punctuation token of a query.
struct QueryToken: CustomStringConvertible {
  let kind: Kind
  let text: String
  /// The byte offset from the start of the query.
  let offset: Int

  enum Kind: Equatable {
    case word, sign, duration, end
    case number(Double)
    case string(String)
    /// A lexer error, which is reported when the parser reaches this token.
    case invalid(String)
  }

  static let keywords: Set = [
    "bool", "by", "group_left", "group_right", "ignoring", "offset", "on", "without",
  ]

  /// The text for comparisons. Words are lowercased, because keywords are case-insensitive.
  var spelling: String { kind == .word ? text.lowercased() : text }

  /// Names the token as Prometheus' messages do.
  var description: String {
    let quoted = GoStringFormatting.quoted(String(text.prefix(10))) + (text.count > 10 ? "..." : "")
    if BinaryOperation.Kind(spelling) != nil || ["=~", "!~", "@"].contains(text) {
      return "<op:\(text)>"
    }
    return switch kind {
    case .end: "end of input"
    case .word where Self.keywords.contains(spelling): "<\(text)>"
    case .word where Aggregation.Kind(rawValue: spelling) != nil: "<aggr:\(text)>"
    case .word:
      (text.contains(":") ? "metric identifier " : "identifier ") + GoStringFormatting.quoted(text)
    case .number: "number \(quoted)"
    case .duration: "duration \(quoted)"
    case .string: "string \(quoted)"
    case .sign, .invalid: quoted
    }
  }
}
