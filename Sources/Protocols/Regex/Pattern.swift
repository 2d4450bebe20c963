public import Base

/// A regular expression in RE2's syntax, as Go and so Kubernetes read it.
///
/// One search takes time in proportion to the text's length times the pattern's size, whatever both
/// are. Texts are UTF-8, and a byte that is none counts as U+FFFD. Of several matches that begin at
/// one place, the one that Perl would choose counts.
public struct Pattern: Sendable {
  private let program: RegexProgram

  /// Throws for wrong syntax, and beyond the limits that `PatternError.Kind` names.
  public init(_ text: String) throws(PatternError) {
    var parser = PatternParser(text)
    program = try RegexProgram(try parser.parse(), of: text)
  }

  /// The number of its instructions. A search takes at most so many steps for each character.
  public var size: Int { program.instructions.count }

  /// Tells whether any part of the text matches.
  public func matches(in text: Bytes) -> Bool {
    var budget = Int.max
    return matches(in: text, budget: &budget)
  }

  /// Like `matches(in:)`, and subtracts its steps from `budget`. If that becomes negative, the
  /// search gives up and its result has no meaning.
  public func matches(in text: Bytes, budget: inout Int) -> Bool {
    var search = RegexSearch<NoCaptures>(program, in: text)
    // Preparing a search clears one word for each instruction.
    search.budget = budget - size / 16
    defer { budget = search.budget }
    return search.find(from: 0, acceptsAnyMatch: true) != nil
  }

  /// Returns the offsets of the first `limit` matches that do not overlap. As in Go, an empty match
  /// right behind another one does not count. Each match is a search of its own.
  public func ranges(in text: Bytes, limit: Int = .max) -> [Range<Int>] {
    var search = RegexSearch<NoCaptures>(program, in: text)
    return search.findAll(limit: limit).map { $0.range }
  }
}

/// Says why a text is no pattern, in the words of Go's `regexp`.
public struct PatternError: Error, Hashable, Sendable, CustomStringConvertible {
  public let kind: Kind
  /// The part of the pattern that is wrong.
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
    /// It would have more than 100,000 instructions, or capture more than 100 groups.
    case size = "expression too large"
  }

  public var description: String { "error parsing regexp: \(kind.rawValue): `\(part)`" }
}
