import Base
import JSON

/// Reproduces the syntax error messages of Go's encoding/json (scanner.go), because users search
/// for them.
struct GoJSONSyntaxChecker {
  private let text: [UInt8]
  private var offset = 0
  /// The stack of open containers: true for an object, false for an array.
  private var open: [Bool] = []

  private struct Failure: Error {
    let text: String
  }

  /// Returns nil if Go would accept the text.
  static func errorMessage(of body: Bytes) -> String? {
    var scanner = GoJSONSyntaxChecker(text: body.array)
    do throws(Failure) {
      try scanner.scan()
      return nil
    } catch {
      return error.text
    }
  }

  // MARK: - Structure

  private mutating func scan() throws(Failure) {
    var expectsValue = true
    while true {
      if expectsValue {
        expectsValue = try scanValue()
        if expectsValue { continue }
      }
      guard let isObject = open.last else { break }
      let byte = try readNonSpaceByte()
      switch byte {
      case UInt8(ascii: ","):
        if isObject { try scanKey(try readNonSpaceByte()) }
        expectsValue = true
      case UInt8(ascii: "}") where isObject, UInt8(ascii: "]") where !isObject: open.removeLast()
      default:
        throw invalidCharacterError(
          byte, isObject ? "after object key:value pair" : "after array element")
      }
    }
    skipSpace()
    if offset < text.count { throw invalidCharacterError(text[offset], "after top-level value") }
  }

  /// Returns true if the value opened a container whose first value must follow.
  private mutating func scanValue() throws(Failure) -> Bool {
    let byte = try readNonSpaceByte()
    switch byte {
    case UInt8(ascii: "{"):
      let first = try readNonSpaceByte()
      if first == UInt8(ascii: "}") { return false }
      try scanKey(first)
      open.append(true)
      return true
    case UInt8(ascii: "["):
      skipSpace()
      if offset < text.count, text[offset] == UInt8(ascii: "]") {
        offset += 1
        return false
      }
      open.append(false)
      return true
    case UInt8(ascii: "\""): try scanString()
    case UInt8(ascii: "t"): try scanLiteral("true")
    case UInt8(ascii: "f"): try scanLiteral("false")
    case UInt8(ascii: "n"): try scanLiteral("null")
    case UInt8(ascii: "-"), UInt8(ascii: "0")...UInt8(ascii: "9"): try scanNumber(byte)
    default: throw invalidCharacterError(byte, "looking for beginning of value")
    }
    return false
  }

  private mutating func scanKey(_ byte: UInt8) throws(Failure) {
    guard byte == UInt8(ascii: "\"") else {
      throw invalidCharacterError(byte, "looking for beginning of object key string")
    }
    try scanString()
    let colon = try readNonSpaceByte()
    guard colon == UInt8(ascii: ":") else { throw invalidCharacterError(colon, "after object key") }
  }

  // MARK: - Scalars

  private mutating func scanString() throws(Failure) {
    while true {
      let byte = try readByte()
      switch byte {
      case UInt8(ascii: "\""): return
      case UInt8(ascii: "\\"):
        let escape = try readByte()
        if escape == UInt8(ascii: "u") {
          for _ in 0..<4 {
            let digit = try readByte()
            guard digit.isHexDigit else {
              throw invalidCharacterError(digit, "in \\u hexadecimal character escape")
            }
          }
        } else if !"\"\\/bfnrt".utf8.contains(escape) {
          throw invalidCharacterError(escape, "in string escape code")
        }
      case 0..<0x20: throw invalidCharacterError(byte, "in string literal")
      default: break
      }
    }
  }

  private mutating func scanLiteral(_ word: String) throws(Failure) {
    for expected in word.utf8.dropFirst() {
      let byte = try readByte()
      guard byte == expected else {
        throw invalidCharacterError(
          byte, "in literal \(word) (expecting '\(Character(Unicode.Scalar(expected)))')")
      }
    }
  }

  private mutating func scanNumber(_ first: UInt8) throws(Failure) {
    var digit = first
    if digit == UInt8(ascii: "-") {
      digit = try readByte()
      guard digit.isDigit else { throw invalidCharacterError(digit, "in numeric literal") }
    }
    if digit != UInt8(ascii: "0") { skipDigits() }
    if accept(oneOf: ".") { try scanDigits("after decimal point in numeric literal") }
    if accept(oneOf: "eE") {
      _ = accept(oneOf: "+-")
      try scanDigits("in exponent of numeric literal")
    }
  }

  private mutating func scanDigits(_ context: String) throws(Failure) {
    let byte = try readByte()
    guard byte.isDigit else { throw invalidCharacterError(byte, context) }
    skipDigits()
  }

  // MARK: - Bytes

  private mutating func readNonSpaceByte() throws(Failure) -> UInt8 {
    skipSpace()
    return try readByte()
  }

  private mutating func readByte() throws(Failure) -> UInt8 {
    guard offset < text.count else { throw Failure(text: "unexpected end of JSON input") }
    defer { offset += 1 }
    return text[offset]
  }

  private mutating func accept(oneOf bytes: String) -> Bool {
    guard offset < text.count, bytes.utf8.contains(text[offset]) else { return false }
    offset += 1
    return true
  }

  private mutating func skipSpace() {
    while offset < text.count, [0x20, 0x09, 0x0A, 0x0D].contains(text[offset]) { offset += 1 }
  }

  private mutating func skipDigits() {
    while offset < text.count, text[offset].isDigit { offset += 1 }
  }

  /// Returns an error that quotes the byte as Go does.
  private func invalidCharacterError(_ byte: UInt8, _ context: String) -> Failure {
    let character =
      switch byte {
      case UInt8(ascii: "'"): #"\'"#
      case UInt8(ascii: "\\"): #"\\"#
      case 0x07...0x0D: "\\\(Array("abtnvfr")[Int(byte) - 0x07])"
      case 0..<0x20, 0x7F: "\\x" + Hex.encode(Bytes([byte]))
      case 0x80..<0xA1, 0xAD: "\\u00" + Hex.encode(Bytes([byte]))
      default: String(Character(Unicode.Scalar(byte)))
      }
    return Failure(text: "invalid character '\(character)' \(context)")
  }
}

extension JSONError {
  /// Returns Go's message for the invalid JSON `body`, or this error's if Go would accept the text.
  func goMessage(in body: Bytes) -> String {
    GoJSONSyntaxChecker.errorMessage(of: body) ?? "\(self)"
  }
}
