import Base
import JSON

/// Reads `.env` and the files of `env_file` (Compose specification, "Env_file format").
struct DotEnvFile {
  private let name: String
  private var rest: Substring
  private var line = 1

  init(_ bytes: Bytes, name: String) throws(ComposeFinding) {
    self.name = name
    do {
      rest = try YAMLEncoding.convertToUTF8(Self.repairingUTF8InComments(bytes)).text.replacing(
        bytes: "\r\n", with: "\n")[...]
    } catch {
      throw ComposeFinding(at: "\(name):\(error.position.line)", error.reason.text)
    }
  }

  /// Replaces invalid UTF-8 in comment lines, because editors often save comments as Latin-1.
  private static func repairingUTF8InComments(_ bytes: Bytes) -> Bytes {
    guard !bytes.array.contains(0) else { return bytes }
    let lines = bytes.array.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
      .map { line in
        line.first { $0 > 0x20 } == UInt8(ascii: "#")
          ? Array(String(decoding: line, as: UTF8.self).utf8) : Array(line)
      }
    return Bytes(Array(lines.joined(separator: [UInt8(ascii: "\n")])))
  }

  /// Returns the file's variables. A value may reference the `outer` variables, or else those of
  /// earlier lines. A raw file has neither quotes nor interpolation.
  mutating func parseEntries(outer: inout VariableInterpolator, isRaw: Bool = false)
    throws(ComposeFinding) -> [String: String]
  {
    var entries: [String: String] = [:]
    var visible = outer
    while let key = try readKey() {
      let location = "\(name):\(line)"
      guard ["=", ":"].contains(readCharacter()) else {
        entries[key] = visible.values[key]
        continue
      }
      entries[key] =
        isRaw
        ? String(readLine()) : try visible.expand(readEscapedValue(at: location)[...], at: location)
      visible.values[key] = outer.values[key] ?? entries[key]
    }
    outer.warnings = visible.warnings
    return entries
  }

  private mutating func readKey() throws(ComposeFinding) -> String? {
    while let first = rest.first, first.isWhitespace || first == "#" || first == "\u{FEFF}" {
      if readCharacter() == "#" { _ = readLine() }
    }
    if rest.isEmpty { return nil }
    let written = rest.prefix { $0 != "=" && $0 != ":" && !$0.isNewline }
    rest = rest[written.endIndex...]
    let key = written.trimmingPrefix("export ").trimmed
    guard !key.isEmpty, !key.contains(where: \.isWhitespace) else {
      throw ComposeFinding(
        at: "\(name):\(line)", "expected NAME=VALUE, or a comment that starts with #")
    }
    return String(key)
  }

  /// Reads a value without its quotes and its comment, and escapes each literal dollar sign as
  /// `$$`.
  private mutating func readEscapedValue(at location: String) throws(ComposeFinding) -> String {
    let start = rest.drop { $0 == " " || $0 == "\t" }
    guard let quote = start.first, "\"'".contains(quote) else {
      let value = readLine()
      let comment = value.firstRange(of: " #") ?? value.firstRange(of: "\t#")
      return String(value[..<(comment?.lowerBound ?? value.endIndex)].trimmed)
    }
    rest = start.dropFirst()
    let escapes: [Character: String] =
      quote == "'"
      ? ["'": "'"] : ["n": "\n", "r": "\r", "t": "\t", "\\": "\\", "\"": "\"", "$": "$$"]
    var template = ""
    while let character = readCharacter() {
      if character == quote { return template }
      if character == "\\", let escaped = rest.first.flatMap({ escapes[$0] }) {
        rest.removeFirst()
        template += escaped
      } else {
        template += character == "$" && quote == "'" ? "$$" : String(character)
      }
    }
    throw ComposeFinding(at: location, "missing closing quote (\(quote))")
  }

  private mutating func readLine() -> Substring {
    let text = rest.prefix { !$0.isNewline }
    rest = rest[text.endIndex...]
    return text
  }

  private mutating func readCharacter() -> Character? {
    if rest.first?.isNewline == true { line += 1 }
    return rest.popFirst()
  }
}
