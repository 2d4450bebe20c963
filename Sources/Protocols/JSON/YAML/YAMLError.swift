import Base

/// A line and column in a text, both starting at 1. Columns count Unicode scalars.
public struct TextPosition: Hashable, Comparable, Sendable {
  public let line: Int
  public let column: Int

  public init(line: Int, column: Int) {
    self.line = line
    self.column = column
  }

  public static func < (left: TextPosition, right: TextPosition) -> Bool {
    (left.line, left.column) < (right.line, right.column)
  }
}

/// An error in YAML input, or YAML that cannot be converted to JSON, with its position.
public struct YAMLError: Error, Hashable, Sendable {
  public enum Reason: Hashable, Sendable {
    /// The payload is the first invalid byte.
    case notUTF8(UInt8)
    /// A line was detected as UTF-16 or UTF-32, but is invalid in that encoding.
    case badEncoding(String)
    case tooLong(limit: Int)
    case tooDeep(limit: Int)
    /// Alias expansion produces more than this many values.
    case tooManyValues(limit: Int)
    case aliasesTooLarge(limit: Int)
    case tooManyCombiningMarks
    case controlCharacter(UInt8)
    /// A character that cannot start a token: `@`, a backquote or a stray indicator.
    case invalidStartCharacter(UInt8)
    case tabIndentation
    case noBreakSpace
    /// A construct at a position where it is not allowed, such as a block entry in the middle of a
    /// line.
    case notAllowedHere(String)
    case expected(String, found: String)
    /// The input ends inside a construct that starts at `from`.
    case unterminated(String, from: TextPosition)
    case unknownEscape(UInt8)
    case badEscape
    case unknownAnchor(String)
    /// A value that its tag does not allow.
    case invalidForTag(String, value: String)
    /// The key is a mapping, a sequence or null, which JSON does not allow.
    case nonScalarKey
    /// `.inf` and `.nan` have no JSON form.
    case notFinite(String)
    case unknownDirective(String)
    case badMerge
  }

  public let reason: Reason
  public let position: TextPosition

  public init(reason: Reason, position: TextPosition) {
    self.reason = reason
    self.position = position
  }

  /// Returns the error of a no-break space that is in the place of YAML's own spaces, if there is
  /// one. It looks like a space, and the parser often fails only on the next line.
  func blamingNoBreakSpace(in text: Bytes) -> YAMLError {
    let lines = text.text.split(byte: "\n", omittingEmptySubsequences: false)
    for number in [position.line, position.line - 1] where lines.indices.contains(number - 1) {
      var previous: Unicode.Scalar = ":"
      for (index, scalar) in lines[number - 1].unicodeScalars.enumerated() where scalar != " " {
        if scalar == "\u{A0}", previous == ":" || previous == "-" {
          return YAMLError(
            reason: .noBreakSpace, position: TextPosition(line: number, column: index + 1))
        }
        previous = scalar
      }
    }
    return self
  }
}

extension YAMLError: CustomStringConvertible {
  public var description: String {
    "line \(position.line), column \(position.column): \(reason.text)"
  }
}

extension YAMLError.Reason {
  public var text: String {
    switch self {
    case .notUTF8(let byte):
      "byte 0x\(String(byte, radix: 16, uppercase: true)) is not valid UTF-8; save the "
        + "file as UTF-8"
    case .badEncoding(let what): "the line \(what); save the file as UTF-8"
    case .tooLong(let limit): "input is longer than \(limit) bytes"
    case .tooDeep(let limit): "nested deeper than \(limit) levels"
    case .tooManyValues(let limit): "aliases expand to more than \(limit) values"
    case .aliasesTooLarge(let limit): "aliases expand to more than \(limit) bytes"
    case .tooManyCombiningMarks: String.combiningMarksMessage
    case .controlCharacter(let byte): "control character \(byte) is not allowed"
    case .invalidStartCharacter(let byte):
      "'\(Character(Unicode.Scalar(byte)))' cannot begin a value; put it in quotes"
    case .tabIndentation: "expected spaces before the value, found a tab"
    case .noBreakSpace:
      "unexpected character U+00A0 (no-break space); replace it with an ASCII space"
    case .notAllowedHere(let what): "\(what) is not allowed here; check the indentation"
    case .expected(let what, let found): "expected \(what), found \(found)"
    case .unterminated(let what, let from): "\(what) opened on line \(from.line) is not closed"
    case .unknownEscape(let byte): "invalid escape sequence \\\(Character(Unicode.Scalar(byte)))"
    case .badEscape: "invalid hexadecimal escape sequence"
    case .unknownAnchor(let name): "anchor &\(name) is not defined before this alias"
    case .invalidForTag(let tag, let value): "\"\(value)\" is not a valid \(tag)"
    case .nonScalarKey: "expected a string as the key"
    case .notFinite(let text):
      "\(text) cannot be represented in JSON; put it in quotes if it is a string"
    case .unknownDirective(let name): "unknown directive %\(name); expected %YAML 1.1 or 1.2"
    case .badMerge: "expected a mapping, or a sequence of mappings, after the merge key <<"
    }
  }
}
