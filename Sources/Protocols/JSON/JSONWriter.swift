public import Base

/// How a value is laid out as text.
public enum JSONStyle: Hashable, Sendable {
  /// No white space at all.
  case compact
  /// One member or element per line, two spaces per level, and no trailing line break.
  case indented
}

extension JSONValue {
  /// Writes the value as UTF-8 JSON text, escaping only what RFC 8259 section 7 requires.
  public func write(into buffer: inout ByteBuffer, style: JSONStyle = .compact) {
    write(into: &buffer, level: style == .indented ? 0 : nil)
  }

  public func text(_ style: JSONStyle = .compact) -> String {
    var buffer = ByteBuffer(capacity: 64)
    write(into: &buffer, style: style)
    return buffer.take().text
  }

  /// The maximum indentation level. Deeper values are written on one line, so that indentation
  /// cannot multiply the output size by the depth.
  static let indentedLevelsMax = 40

  /// `level` is the indentation level, or nil for compact output.
  private func write(into buffer: inout ByteBuffer, level: Int?) {
    let level = level == Self.indentedLevelsMax ? nil : level
    switch self {
    case .null: buffer.write("null")
    case .bool(true): buffer.write("true")
    case .bool(false): buffer.write("false")
    case .number(let number): buffer.write(number.text)
    case .string(let text): buffer.write(jsonString: text)
    case .array(let elements):
      buffer.write(UInt8(ascii: "["))
      for (position, element) in elements.enumerated() {
        buffer.writeSeparator(position, level)
        element.write(into: &buffer, level: level.map { $0 + 1 })
      }
      if !elements.isEmpty { buffer.writeNewline(level) }
      buffer.write(UInt8(ascii: "]"))
    case .object(let object):
      if level == nil, let text = object.compactText { return buffer.write(text) }
      buffer.write(UInt8(ascii: "{"))
      for (position, member) in object.members.enumerated() {
        buffer.writeSeparator(position, level)
        buffer.write(jsonString: member.name)
        buffer.write(UInt8(ascii: ":"))
        if level != nil { buffer.write(UInt8(ascii: " ")) }
        member.value.write(into: &buffer, level: level.map { $0 + 1 })
      }
      if !object.isEmpty { buffer.writeNewline(level) }
      buffer.write(UInt8(ascii: "}"))
    }
  }
}

extension ByteBuffer {
  public mutating func write(jsonString text: String) {
    write(UInt8(ascii: "\""))
    if Self.needsNoEscaping(text) { write(text) } else { write(escaping: text) }
    write(UInt8(ascii: "\""))
  }

  private static func needsNoEscaping(_ text: String) -> Bool {
    !text.utf8.span.containsAny {
      $0 < 0x20 || $0 == UInt8(ascii: "\"") || $0 == UInt8(ascii: "\\")
    }
  }

  private mutating func write(escaping text: String) {
    for byte in text.utf8 {
      switch byte {
      case UInt8(ascii: "\""), UInt8(ascii: "\\"):
        write(UInt8(ascii: "\\"))
        write(byte)
      case 0x08: write("\\b")
      case 0x09: write("\\t")
      case 0x0A: write("\\n")
      case 0x0C: write("\\f")
      case 0x0D: write("\\r")
      case 0..<0x20:
        write(byte < 0x10 ? "\\u000" : "\\u00")
        write(String(byte, radix: 16))
      default: write(byte)
      }
    }
  }

  fileprivate mutating func writeSeparator(_ position: Int, _ level: Int?) {
    if position > 0 { write(UInt8(ascii: ",")) }
    writeNewline(level.map { $0 + 1 })
  }

  fileprivate mutating func writeNewline(_ level: Int?) {
    guard let level else { return }
    write(UInt8(ascii: "\n"))
    for _ in 0..<level { write("  ") }
  }
}
