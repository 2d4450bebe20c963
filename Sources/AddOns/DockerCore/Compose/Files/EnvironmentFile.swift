import Base
import JSON

/// Reads `.env` and the files of `env_file` (Compose specification, "Env_file format").
struct EnvironmentFile {
  private let name: String
  private var rest: Substring
  private var line = 1

  init(_ bytes: Bytes, name: String) throws(Finding) {
    self.name = name
    do {
      rest = try YAMLEncoding.utf8(Self.withReadableComments(bytes)).text.replacing(
        bytes: "\r\n", with: "\n")[...]
    } catch {
      throw Finding(at: "\(name):\(error.position.line)", error.reason.text)
    }
  }

  /// Repairs the encoding of comment lines, which editors often save as Latin-1.
  private static func withReadableComments(_ bytes: Bytes) -> Bytes {
    guard !bytes.array.contains(0) else { return bytes }
    let lines = bytes.array.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
      .map { line in
        line.first { $0 > 0x20 } == UInt8(ascii: "#")
          ? Array(String(decoding: line, as: UTF8.self).utf8) : Array(line)
      }
    return Bytes(Array(lines.joined(separator: [UInt8(ascii: "\n")])))
  }

  /// Returns the file's variables. A value may use `outer` ones, and else those of earlier lines.
  /// A raw file has neither quotes nor interpolation.
  mutating func entries(outer: inout Variables, isRaw: Bool = false) throws(Finding)
    -> [String: String]
  {
    var entries: [String: String] = [:]
    var known = outer
    while let key = try takeKey() {
      let place = "\(name):\(line)"
      guard ["=", ":"].contains(next()) else {
        entries[key] = known.values[key]
        continue
      }
      entries[key] =
        isRaw ? String(takeLine()) : try known.expand(takeTemplate(at: place)[...], at: place)
      known.values[key] = outer.values[key] ?? entries[key]
    }
    outer.warnings = known.warnings
    return entries
  }

  private mutating func takeKey() throws(Finding) -> String? {
    while let first = rest.first, first.isWhitespace || first == "#" || first == "\u{FEFF}" {
      if next() == "#" { _ = takeLine() }
    }
    if rest.isEmpty { return nil }
    let written = rest.prefix { $0 != "=" && $0 != ":" && !$0.isNewline }
    rest = rest[written.endIndex...]
    let key = written.trimmingPrefix("export ").trimmed
    guard !key.isEmpty, !key.contains(where: \.isWhitespace) else {
      throw Finding(at: "\(name):\(line)", "expected NAME=VALUE, or a comment that starts with #")
    }
    return String(key)
  }

  /// Returns a value without its quotes and its comment, and with `$$` for each plain dollar.
  private mutating func takeTemplate(at place: String) throws(Finding) -> String {
    let start = rest.drop { $0 == " " || $0 == "\t" }
    guard let quote = start.first, "\"'".contains(quote) else {
      let value = takeLine()
      let comment = value.firstRange(of: " #") ?? value.firstRange(of: "\t#")
      return String(value[..<(comment?.lowerBound ?? value.endIndex)].trimmed)
    }
    rest = start.dropFirst()
    let escapes: [Character: String] =
      quote == "'"
      ? ["'": "'"] : ["n": "\n", "r": "\r", "t": "\t", "\\": "\\", "\"": "\"", "$": "$$"]
    var template = ""
    while let character = next() {
      if character == quote { return template }
      if character == "\\", let escaped = rest.first.flatMap({ escapes[$0] }) {
        rest.removeFirst()
        template += escaped
      } else {
        template += character == "$" && quote == "'" ? "$$" : String(character)
      }
    }
    throw Finding(at: place, "missing closing quote (\(quote))")
  }

  private mutating func takeLine() -> Substring {
    let taken = rest.prefix { !$0.isNewline }
    rest = rest[taken.endIndex...]
    return taken
  }

  private mutating func next() -> Character? {
    if rest.first?.isNewline == true { line += 1 }
    return rest.popFirst()
  }
}
