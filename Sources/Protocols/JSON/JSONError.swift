/// A JSON syntax error and its location.
public struct JSONError: Error, Hashable, Sendable {
  public enum Reason: Hashable, Sendable {
    case unexpectedEnd
    case unexpectedByte(UInt8)
    case trailingBytes
    case invalidNumber
    case invalidEscape
    /// `\u` with half of a surrogate pair.
    case loneSurrogate
    /// A control character within a string must be escaped.
    case controlCharacter(UInt8)
    case invalidUTF8
    case tooManyCombiningMarks
    case duplicateMember(String)
    case tooDeep(limit: Int)
    case tooLong(limit: Int)
  }

  public let reason: Reason
  /// The line number, starting at 1.
  public let line: Int
  /// The column in Unicode scalars, starting at 1.
  public let column: Int

  public init(reason: Reason, line: Int, column: Int) {
    self.reason = reason
    self.line = line
    self.column = column
  }
}

extension JSONError: CustomStringConvertible {
  public var description: String { "line \(line), column \(column): \(reason.text)" }
}

extension JSONError.Reason {
  fileprivate var text: String {
    switch self {
    case .unexpectedEnd: "unexpected end of input"
    case .unexpectedByte(let byte) where byte > 0x20 && byte < 0x7F:
      "unexpected character '\(Character(Unicode.Scalar(byte)))'"
    case .unexpectedByte(let byte): "unexpected byte \(byte)"
    case .trailingBytes: "unexpected data after the value"
    case .invalidNumber: "invalid number"
    case .invalidEscape: "invalid escape sequence"
    case .loneSurrogate: "unpaired UTF-16 surrogate"
    case .controlCharacter(let byte): "control character \(byte) in a string"
    case .tooManyCombiningMarks: String.combiningMarksMessage
    case .invalidUTF8: "invalid UTF-8"
    case .duplicateMember(let name): "duplicate key \"\(name)\""
    case .tooDeep(let limit): "nested deeper than \(limit) levels"
    case .tooLong(let limit): "input is longer than \(limit) bytes"
    }
  }
}
