import Base

extension JSONValue {
  /// The value as Go's encoding/json writes it after decoding into maps: members sorted by the
  /// bytes of their names, numbers as float64 unless they are 64-bit integers, and HTML and
  /// JavaScript special characters escaped.
  public var goJSON: String { inGoOrder.goEscapedText }

  /// The value as JSON text, with characters escaped as in Go. Member order and numbers are
  /// unchanged.
  public var goEscapedText: String {
    var text = ByteBuffer()
    write(into: &text)
    var escaped = ByteBuffer()
    // The characters that Go escapes occur only inside JSON strings, so the text need not be
    // parsed.
    var rest = text.take().array[...]
    while let position = rest.firstIndex(where: { Self.mayNeedGoEscape($0) }) {
      escaped.write(Array(rest[..<position]))
      let (escape, length) = Self.goEscapeSequence(rest[position...])
      escaped.write(escape)
      rest = rest[(position + length)...]
    }
    escaped.write(Array(rest))
    return escaped.take().text
  }

  private var inGoOrder: JSONValue {
    switch self {
    case .null, .bool, .string: self
    case .number(let number): .number(number.goNormalized)
    case .array(let elements): .array(elements.map(\.inGoOrder))
    case .object(let object):
      .object(
        JSONObject(
          distinct: object.members
            .sorted { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) }
            .map { JSONObject.Member(name: $0.name, value: $0.value.inGoOrder) }))
    }
  }

  private static func mayNeedGoEscape(_ byte: UInt8) -> Bool {
    byte == UInt8(ascii: "<") || byte == UInt8(ascii: ">") || byte == UInt8(ascii: "&")
      || byte == 0xE2
  }

  /// Returns the output for the character at the start of `bytes`, and that character's length in
  /// bytes.
  private static func goEscapeSequence(_ bytes: ArraySlice<UInt8>) -> (String, length: Int) {
    switch bytes.first {
    case UInt8(ascii: "<"): ("\\u003c", 1)
    case UInt8(ascii: ">"): ("\\u003e", 1)
    case UInt8(ascii: "&"): ("\\u0026", 1)
    default:
      // U+2028 and U+2029 end a line in JavaScript. Other characters start with this byte too.
      switch bytes.prefix(3) {
      case [0xE2, 0x80, 0xA8]: ("\\u2028", 3)
      case [0xE2, 0x80, 0xA9]: ("\\u2029", 3)
      default: (String(decoding: bytes.prefix(3), as: UTF8.self), 3)
      }
    }
  }
}
