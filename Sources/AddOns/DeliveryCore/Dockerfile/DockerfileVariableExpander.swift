import Base
import Regex

/// Removes quotes and substitutes variables, as specified in the section "Environment replacement"
/// of the Dockerfile reference.
struct DockerfileVariableExpander {
  private var rest: ArraySlice<UInt8>
  private let variables: [String: String]
  private let instruction: Instruction
  private let keepsQuotes: Bool

  private static let depthMax = 32
  private static let bytesMax = 1 << 20

  /// Set `keepsQuotes` for a here-document, in which quotes are ordinary text.
  static func expand(
    _ text: String, with variables: [String: String], in instruction: Instruction,
    keepsQuotes: Bool = false
  ) throws(Dockerfile.Failure) -> String {
    var expansion = Self(
      rest: ArraySlice(text.utf8), variables: variables, instruction: instruction,
      keepsQuotes: keepsQuotes)
    return try expansion.readExpandedText(until: nil, depth: 0)
  }

  private mutating func consume(_ character: Unicode.Scalar) -> Bool {
    guard rest.first == UInt8(ascii: character) else { return false }
    rest.removeFirst()
    return true
  }

  private mutating func readExpandedText(until end: Unicode.Scalar?, depth: Int)
    throws(Dockerfile.Failure) -> String
  {
    var output: [UInt8] = []
    while let byte = rest.popFirst() {
      guard depth < Self.depthMax, output.count < Self.bytesMax else {
        throw instruction.makeError("a value is too long or too deeply nested")
      }
      let character = Unicode.Scalar(byte)
      if character == end { return String(decoding: output, as: UTF8.self) }
      let isQuoted = keepsQuotes || end == "\""
      if end == "'" {
        output.append(byte)
      } else if byte == instruction.escape, let next = rest.first,
        !isQuoted || next == byte || next == UInt8(ascii: "$") || Unicode.Scalar(next) == end
      {
        output.append(rest.removeFirst())
      } else if character == "$" {
        output += try expandVariable(depth: depth + 1).utf8
      } else if !isQuoted, character == "\"" || character == "'" {
        output += try readExpandedText(until: character, depth: depth + 1).utf8
      } else {
        output.append(byte)
      }
    }
    if let end { throw instruction.makeError("missing \(end)") }
    return String(decoding: output, as: UTF8.self)
  }

  private mutating func expandVariable(depth: Int) throws(Dockerfile.Failure) -> String {
    let hasBraces = consume("{")
    let letters = rest.prefix { $0 < 0x80 && Unicode.Scalar($0).properties.isIDContinue }
    rest.removeFirst(letters.count)
    let name = String(decoding: letters, as: UTF8.self)
    let value = variables[name] ?? ""
    if !hasBraces || consume("}") { return name.isEmpty ? "$" : value }
    let isSet = consume(":") ? !value.isEmpty : variables[name] != nil
    guard let sign = "-+?#%/".unicodeScalars.first(where: { consume($0) }) else {
      throw instruction.makeError("invalid substitution of the variable \(name)")
    }
    let isDoubled = "#%/".unicodeScalars.contains(sign) && consume(sign)
    let word = try readExpandedText(until: sign == "/" ? "/" : "}", depth: depth)
    switch sign {
    case "-": return isSet ? value : word
    case "+": return isSet ? word : ""
    case "?":
      guard isSet else {
        throw instruction.makeError("\(name) is not set\(word.isEmpty ? "" : ": ")\(word)")
      }
      return value
    case "#": return try replacingGlob(word, in: value, isGreedy: isDoubled) { "^" + $0 }
    case "%":
      let reversed = try replacingGlob(
        String(word.reversed()), in: String(value.reversed()), isGreedy: isDoubled
      ) { "^" + $0 }
      return String(reversed.reversed())
    default:
      let replacement = try readExpandedText(until: "}", depth: depth)
      return try replacingGlob(
        word, in: value, with: replacement, limit: isDoubled ? 1000 : 1, isGreedy: true
      ) { $0 }
    }
  }

  private func replacingGlob(
    _ glob: String, in value: String, with replacement: String = "", limit: Int = 1, isGreedy: Bool,
    anchor: (String) -> String
  ) throws(Dockerfile.Failure) -> String {
    let parts = glob.unicodeScalars.map {
      $0 == "*"
        ? (isGreedy ? ".*" : ".*?") : $0 == "?" ? "." : "\\x{\(String($0.value, radix: 16))}"
    }
    guard let pattern = try? Pattern(anchor(parts.joined())) else {
      throw instruction.makeError("a pattern is too long")
    }
    var bytes = Array(value.utf8)
    for range in pattern.matchRanges(in: Bytes(value), limit: limit).reversed() {
      bytes.replaceSubrange(range, with: replacement.utf8)
    }
    return String(decoding: bytes, as: UTF8.self)
  }
}
