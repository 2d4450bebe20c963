import Base

/// Validates the characters of header names and values (RFC 9113 §8.2.1).
enum FieldSyntax {
  /// Whether the name is a lowercase token, optionally prefixed with ":".
  static func isValidName(_ name: Bytes) -> Bool {
    let start = !name.isEmpty && name[0] == UInt8(ascii: ":") ? 1 : 0
    guard name.count > start else { return false }
    for offset in start..<name.count {
      let byte = name[offset]
      guard HTTP1Syntax.isTokenByte(byte), !(0x41...0x5A).contains(byte) else { return false }
    }
    return true
  }

  /// Whether the value has no NUL, CR or LF. The RFC also forbids a space at either end, but Go's
  /// clients send such values and its servers accept them.
  static func isValidValue(_ value: Bytes) -> Bool {
    value.firstOffset(where: isLineBreakOrNUL) == nil
  }
}
