import Base

extension Value {
  /// The value as `%s` formats it.
  public var plainText: String {
    switch self {
    case .null: "null"
    case .bool(let flag): "\(flag)"
    case .int(let number): "\(number)"
    case .uint(let number): "\(number)"
    case .double(let number): GoFloat.formatGeneral(number)
    case .string(let bytes), .bytes(let bytes): bytes.text
    case .duration(let time):
      (time < 0 ? "-" : "") + "\(time.magnitude / 1_000_000_000)"
        + Timestamp.fractionText(time.magnitude % 1_000_000_000) + "s"
    case .timestamp(let time): time.text
    case .type(let name): name
    case .list(let list): "[" + list.items.map(\.elementText).joined(separator: ", ") + "]"
    case .map(let map):
      "{"
        + map.entries.map { "\($0.elementText):\($1.elementText)" }.sorted().joined(separator: ", ")
        + "}"
    case .optional(let value): value.map { "optional.of(\($0.elementText))" } ?? "optional.none()"
    case .opaque(let value): "\(value)"
    }
  }

  /// The text of the value inside a list or a map, where strings and times use expression syntax.
  private var elementText: String {
    switch self {
    case .string(let text): Self.quoted(text)
    case .bytes(let bytes): "b" + Self.quoted(bytes)
    case .duration: "duration(\"\(plainText)\")"
    case .timestamp: "timestamp(\"\(plainText)\")"
    default: plainText
    }
  }

  static func quoted(_ text: Bytes) -> String {
    let escapes: [Unicode.Scalar: String] = [
      "\u{7}": "\\a", "\u{8}": "\\b", "\u{C}": "\\f", "\n": "\\n", "\r": "\\r", "\t": "\\t",
      "\u{B}": "\\v", "\\": "\\\\", "\"": "\\\"",
    ]
    return "\"" + text.text.unicodeScalars.map { escapes[$0] ?? String($0) }.joined() + "\""
  }
}
