import Base

extension JSONValue {
  /// The value as block-style YAML, as kubectl prints it: two spaces per level, with sequences not
  /// indented under their key. Ends with a line break.
  public var yaml: String {
    var buffer = ByteBuffer()
    writeYAML(into: &buffer, level: 0, isFirst: true)
    return buffer.take().text
  }

  /// Writes the value. With `isFirst`, it starts on the current line, such as after `- `.
  private func writeYAML(into buffer: inout ByteBuffer, level: Int, isFirst: Bool) {
    guard level < Self.indentedLevelsMax else {
      if !isFirst { buffer.writeIndentation(level) }
      writeYAMLFlow(into: &buffer)
      return buffer.write("\n")
    }
    switch self {
    case .null: buffer.write("null\n")
    case .bool(let flag): buffer.write(flag ? "true\n" : "false\n")
    case .number(let number): buffer.write(number.text + "\n")
    case .string(let text): buffer.writeYAML(text: text, level: level)
    case .array(let elements):
      if elements.isEmpty { buffer.write("[]\n") }
      for (position, element) in elements.enumerated() {
        if position > 0 || !isFirst { buffer.writeIndentation(level) }
        buffer.write("- ")
        element.writeYAML(into: &buffer, level: level + 1, isFirst: true)
      }
    case .object(let object):
      if object.isEmpty { buffer.write("{}\n") }
      for (position, member) in object.members.enumerated() {
        if position > 0 || !isFirst { buffer.writeIndentation(level) }
        buffer.writeYAML(key: member.name, level: level)
        member.value.writeYAMLMember(into: &buffer, level: level)
      }
    }
  }

  private func writeYAMLFlow(into buffer: inout ByteBuffer) {
    switch self {
    case .null, .bool, .number: write(into: &buffer)
    case .string(let text): buffer.writeYAML(quoted: text)
    case .array(let elements):
      buffer.write("[")
      for (index, element) in elements.enumerated() {
        if index > 0 { buffer.write(", ") }
        element.writeYAMLFlow(into: &buffer)
      }
      buffer.write("]")
    case .object(let object):
      buffer.write("{")
      for (index, member) in object.members.enumerated() {
        if index > 0 { buffer.write(", ") }
        if member.name.needsExplicitKey { buffer.write("? ") }
        buffer.writeYAML(quoted: member.name)
        buffer.write(": ")
        member.value.writeYAMLFlow(into: &buffer)
      }
      buffer.write("}")
    }
  }

  /// Writes the value after a key and its colon.
  private func writeYAMLMember(into buffer: inout ByteBuffer, level: Int) {
    switch self {
    case .array(let elements) where !elements.isEmpty:
      buffer.write("\n")
      writeYAML(into: &buffer, level: level, isFirst: false)
    case .object(let object) where !object.isEmpty:
      buffer.write("\n")
      writeYAML(into: &buffer, level: level + 1, isFirst: false)
    case .null, .bool, .number, .string, .array, .object:
      buffer.write(" ")
      writeYAML(into: &buffer, level: level + 1, isFirst: true)
    }
  }
}

extension ByteBuffer {
  fileprivate mutating func writeIndentation(_ level: Int) {
    for _ in 0..<level { write("  ") }
  }

  fileprivate mutating func writeYAML(key: String, level: Int) {
    if key.needsExplicitKey { write("? ") }
    if key.isPlainYAML, key.utf8.count < 128 { write(key) } else { writeYAML(quoted: key) }
    if key.needsExplicitKey {
      write("\n")
      writeIndentation(level)
    }
    write(":")
  }

  /// Writes a string as a plain, block or quoted scalar, using the first style that preserves it.
  fileprivate mutating func writeYAML(text: String, level: Int) {
    if text.isPlainYAML {
      write(text)
      write("\n")
    } else if text.isYAMLBlock {
      writeYAML(block: text, level: level)
    } else {
      writeYAML(quoted: text)
      write("\n")
    }
  }

  private mutating func writeYAML(block text: String, level: Int) {
    var lines = text.split(byte: "\n", omittingEmptySubsequences: false)
    write("|")
    if lines.last?.isEmpty == true {
      lines.removeLast()
      // A block keeps one trailing line break by default; more require `+`.
      if lines.last?.isEmpty == true { write("+") }
    } else {
      write("-")
    }
    write("\n")
    for line in lines {
      if !line.isEmpty {
        writeIndentation(max(level, 1))
        write(String(line))
      }
      write("\n")
    }
  }

  /// Writes a JSON string, and also escapes what YAML forbids or reads as a line break.
  fileprivate mutating func writeYAML(quoted text: String) {
    guard text.utf8.contains(where: { $0 >= 0x7F }) else { return write(jsonString: text) }
    var escaped = ""
    for scalar in JSONValue.string(text).text().unicodeScalars {
      switch scalar.value {
      case 0x7F...0x9F: escaped += "\\u00" + String(scalar.value, radix: 16)
      case 0x2028, 0x2029, 0xFEFF, 0xFFFE, 0xFFFF:
        escaped += "\\u" + String(scalar.value, radix: 16)
      default: escaped.unicodeScalars.append(scalar)
      }
    }
    write(escaped)
  }
}

extension String {
  /// Whether the quoted key could exceed YAML's limit of 1,024 characters for a key without `?`.
  fileprivate var needsExplicitKey: Bool { utf8.count * 6 + 2 > 1024 }

  fileprivate var isPlainYAML: Bool {
    guard let first = utf8.first, let last = utf8.last, first != 0x20, last != 0x20 else {
      return false
    }
    var previous: UInt8 = 0
    for byte in utf8 {
      // Some parsers treat certain non-ASCII characters as line breaks.
      guard byte >= 0x20, byte < 0x7F else { return false }
      if previous == UInt8(ascii: ":"), byte == 0x20 { return false }
      if previous == 0x20, byte == UInt8(ascii: "#") { return false }
      previous = byte
    }
    if last == UInt8(ascii: ":") || self == "---" || self == "..." || self == "=" { return false }
    if hasPrefix("--- ") || hasPrefix("... ") { return false }
    if ",[]{}#&*!|>'\"%@`".utf8.contains(first) { return false }
    if "-?:".utf8.contains(first), utf8.count == 1 || utf8.dropFirst().first == 0x20 {
      return false
    }
    return !looksLikeTime && YAMLTag.resolvesToString(self)
  }

  /// Whether other parsers could read the string as a date, a time or a base-60 number.
  private var looksLikeTime: Bool {
    guard let first = utf8.first, first < UInt8(ascii: ":"), first >= UInt8(ascii: "+") else {
      return false
    }
    return utf8.allSatisfy { $0.isDigit || ":-+._TtZz ".utf8.contains($0) }
      && utf8.contains(where: \.isDigit)
  }

  /// Whether the string has several lines that a block scalar preserves exactly.
  fileprivate var isYAMLBlock: Bool {
    guard utf8.contains(0x0A), first != "\n" else { return false }
    // Lines of only spaces, and a first line with leading spaces, would need special handling.
    return !hasPrefix(" ") && !utf8.contains { $0 < 0x20 && $0 != 0x0A || $0 >= 0x7F }
      && !split(byte: "\n", omittingEmptySubsequences: true).contains {
        $0.utf8.allSatisfy { $0 == 0x20 } || $0.hasSuffix(" ")
      }
  }
}
