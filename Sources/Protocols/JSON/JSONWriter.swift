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
    buffer.writeBatched { write(to: &$0, level: style == .indented ? 0 : nil) }
  }

  public func text(_ style: JSONStyle = .compact) -> String {
    var buffer = ByteBuffer()
    write(into: &buffer, style: style)
    return buffer.take().text
  }

  /// The maximum indentation level. Deeper values are written on one line, so that indentation
  /// cannot multiply the output size by the depth.
  static let indentedLevelsMax = 40

  /// `level` is the indentation level, or nil for compact output.
  private func write(to writer: inout BatchedWriter, level: Int?) {
    let level = level == Self.indentedLevelsMax ? nil : level
    switch self {
    case .null: writer.write("null")
    case .bool(true): writer.write("true")
    case .bool(false): writer.write("false")
    case .number(let number): writer.write(number.text)
    case .string(let text): writer.write(jsonString: text)
    case .array(let elements):
      writer.write(UInt8(ascii: "["))
      for position in elements.indices {
        writer.writeSeparator(position, level)
        elements.withElement(at: position) { $0.write(to: &writer, level: level.map { $0 + 1 }) }
      }
      if !elements.isEmpty { writer.writeNewline(level) }
      writer.write(UInt8(ascii: "]"))
    case .object(let object):
      if level == nil, let text = object.compactText { return writer.write(text) }
      object.withMembers { Self.write($0, to: &writer, level: level) }
    }
  }

  private static func write(
    _ members: [JSONObject.Member], to writer: inout BatchedWriter, level: Int?
  ) {
    writer.write(UInt8(ascii: "{"))
    for position in members.indices {
      writer.writeSeparator(position, level)
      members.withElement(at: position) { member in
        writer.write(jsonString: member.name)
        writer.write(UInt8(ascii: ":"))
        if level != nil { writer.write(UInt8(ascii: " ")) }
        member.value.write(to: &writer, level: level.map { $0 + 1 })
      }
    }
    if !members.isEmpty { writer.writeNewline(level) }
    writer.write(UInt8(ascii: "}"))
  }
}

extension ByteBuffer {
  public mutating func write(jsonString text: String) {
    writeBatched { $0.write(jsonString: text) }
  }
}

extension BatchedWriter {
  fileprivate mutating func write(jsonString text: String) {
    write(UInt8(ascii: "\""))
    write(text) { $0.writeEscapeSequence(for: $1) }
    write(UInt8(ascii: "\""))
  }

  private mutating func writeEscapeSequence(for byte: UInt8) {
    write(UInt8(ascii: "\\"))
    switch byte {
    case 0x08: write(UInt8(ascii: "b"))
    case 0x09: write(UInt8(ascii: "t"))
    case 0x0A: write(UInt8(ascii: "n"))
    case 0x0C: write(UInt8(ascii: "f"))
    case 0x0D: write(UInt8(ascii: "r"))
    case 0..<0x20:
      write(byte < 0x10 ? "u000" : "u00")
      write(String(byte, radix: 16))
    default: write(byte)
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
