import Base

/// Reads Go's string literals, which queries and the templates of alerts share.
public enum QuotedString {
  public enum Failure: Error, CustomStringConvertible {
    case unterminated(isRaw: Bool)
    case unknownEscape(UInt8)
    case invalidCodePoint

    public var description: String {
      switch self {
      case .unterminated(let isRaw): return "unterminated \(isRaw ? "raw" : "quoted") string"
      case .invalidCodePoint: return "escape sequence is an invalid Unicode code point"
      case .unknownEscape(let byte):
        let code = String(0x10000 + Int(byte), radix: 16, uppercase: true).dropFirst()
        return "unknown escape sequence U+\(code) '\(Unicode.Scalar(byte))'"
      }
    }
  }

  private static let escapes: [Unicode.Scalar: UInt8] = [
    "a": 7, "b": 8, "t": 9, "n": 10, "v": 11, "f": 12, "r": 13, "\\": 0x5C,
  ]

  /// Consumes a literal from `rest`, whose first byte is the opening quote, and returns its value.
  public static func read(from rest: inout ArraySlice<UInt8>) throws(Failure) -> String {
    let quote = rest.removeFirst()
    let isRaw = quote == UInt8(ascii: "`")
    var value: [UInt8] = []
    while let byte = rest.popFirst(), isRaw || byte != UInt8(ascii: "\n") {
      if byte == quote { return String(decoding: value, as: UTF8.self) }
      if byte == UInt8(ascii: "\\"), !isRaw, let next = rest.first {
        value += next == quote ? [rest.removeFirst()] : try readEscape(from: &rest)
      } else {
        value.append(byte)
      }
    }
    throw .unterminated(isRaw: isRaw)
  }

  private static func readEscape(from rest: inout ArraySlice<UInt8>) throws(Failure) -> [UInt8] {
    func number<Number: FixedWidthInteger>(digits: Int, radix: Int) throws(Failure) -> Number {
      let text = String(decoding: rest.prefix(digits), as: UTF8.self)
      guard text.allSatisfy(\.isHexDigit), let number = Number(text, radix: radix) else {
        throw .invalidCodePoint
      }
      rest = rest.dropFirst(digits)
      return number
    }
    if rest.first?.isDigit == true { return [try number(digits: 3, radix: 8)] }
    let letter = Unicode.Scalar(rest.removeFirst())
    if let byte = escapes[letter] { return [byte] }
    if letter == "x" { return [try number(digits: 2, radix: 16)] }
    guard letter == "u" || letter == "U" else { throw .unknownEscape(UInt8(letter.value)) }
    let code: UInt32 = try number(digits: letter == "u" ? 4 : 8, radix: 16)
    guard let scalar = Unicode.Scalar(code) else { throw .invalidCodePoint }
    return Array(scalar.utf8)
  }
}
