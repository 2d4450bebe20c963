public import Base

/// A regular expression in RE2 syntax, as used by Go and Kubernetes.
///
/// A search takes time proportional to the text length times the pattern size. Text is UTF-8, and
/// an invalid byte is treated as U+FFFD. Among matches that start at the same position, the one
/// that Perl would choose wins.
public struct Pattern: Sendable {
  private let program: RegexProgram

  /// Throws for invalid syntax, or if a limit in `PatternError.Kind` is exceeded.
  public init(_ text: String) throws(PatternError) {
    var parser = PatternParser(text)
    program = try RegexProgram(try parser.parse(), of: text)
  }

  /// The number of compiled instructions. A search visits each at most once per character.
  public var size: Int { program.instructions.count }

  /// Returns whether any part of the text matches.
  public func matches(in text: Bytes) -> Bool {
    var budget = Int.max
    return matches(in: text, budget: &budget)
  }

  /// Like `matches(in:)`, but subtracts the number of visited instructions from `budget`. If the
  /// budget becomes negative, the search aborts and its result is meaningless.
  public func matches(in text: Bytes, budget: inout Int) -> Bool {
    var search = RegexSearch<NoCaptures>(program, in: text)
    // Subtract the setup cost of the search, which clears one word for each instruction.
    search.budget = budget - size / 16
    defer { budget = search.budget }
    return search.find(from: 0, acceptsAnyMatch: true) != nil
  }

  /// Returns the ranges of the first `limit` non-overlapping matches. As in Go, an empty match
  /// directly after another match is ignored. Each match requires a separate search.
  public func matchRanges(in text: Bytes, limit: Int = .max) -> [Range<Int>] {
    var search = RegexSearch<NoCaptures>(program, in: text)
    return search.findAll(limit: limit).map { $0.range }
  }
}

/// An error in compiling a pattern, with the messages of Go's `regexp`.
public struct PatternError: Error, Hashable, Sendable, CustomStringConvertible {
  public let kind: Kind
  /// The invalid part of the pattern.
  public let part: String

  public enum Kind: String, Sendable {
    case characterRange = "invalid character class range"
    case escape = "invalid escape sequence"
    case namedCapture = "invalid named capture"
    case perlSyntax = "invalid or unsupported Perl syntax"
    case nestedRepetition = "invalid nested repetition operator"
    /// A count is above 1,000, or nested counts multiply to more.
    case repeatCount = "invalid repeat count"
    case missingBracket = "missing closing ]"
    case missingParenthesis = "missing closing )"
    case missingArgument = "missing argument to repetition operator"
    case trailingBackslash = "trailing backslash at end of expression"
    case unexpectedParenthesis = "unexpected )"
    /// Groups are nested more than 100 deep.
    case depth = "expression nests too deeply"
    /// The pattern would have more than 100,000 instructions or more than 100 capture groups.
    case size = "expression too large"
  }

  public var description: String { "error parsing regexp: \(kind.rawValue): `\(part)`" }
}
