import Base

/// One word, number, string or sign of a query.
struct QueryToken: CustomStringConvertible {
  let kind: Kind
  let text: String
  /// The offset counts bytes from the query's start.
  let offset: Int

  enum Kind: Equatable {
    case word, sign, duration, end
    case number(Double)
    case string(String)
    /// The lexer stopped here for this reason, which is told when the parser gets so far.
    case invalid(String)
  }

  static let keywords: Set = [
    "bool", "by", "group_left", "group_right", "ignoring", "offset", "on", "without",
  ]

  /// Keywords are the same in any case, so the parser compares this.
  var spelling: String { kind == .word ? text.lowercased() : text }

  /// Names the token as Prometheus' messages do.
  var description: String {
    let quoted = GoText.quoted(String(text.prefix(10))) + (text.count > 10 ? "..." : "")
    if BinaryOperation.Kind(spelling) != nil || ["=~", "!~", "@"].contains(text) {
      return "<op:\(text)>"
    }
    return switch kind {
    case .end: "end of input"
    case .word where Self.keywords.contains(spelling): "<\(text)>"
    case .word where Aggregation.Kind(rawValue: spelling) != nil: "<aggr:\(text)>"
    case .word: (text.contains(":") ? "metric identifier " : "identifier ") + GoText.quoted(text)
    case .number: "number \(quoted)"
    case .duration: "duration \(quoted)"
    case .string: "string \(quoted)"
    case .sign, .invalid: quoted
    }
  }
}
