import Base

/// A `Pattern` whose capture groups can be substituted into a template, as in Go's `Regexp.Expand`.
///
/// In a template, `$1`, `${1}`, `$name` and `${name}` refer to a group, `$0` to the whole match,
/// and `$$` is a dollar sign. A missing or unmatched group expands to the empty string.
public struct CapturingPattern: Sendable {
  private let program: RegexProgram
  private let groupNames: [String]

  private static let groupsMax = 100

  private struct CaptureOffsets: CaptureStorage {
    private var slots: [Int?] = []

    mutating func save(_ offset: Int, in slot: Int) {
      while slots.count <= slot { slots.append(nil) }
      slots[slot] = offset
    }

    func range(of group: Int) -> Range<Int>? {
      guard group < slots.count / 2, let start = slots[2 * group], let end = slots[2 * group + 1]
      else { return nil }
      return start..<end
    }
  }

  /// Throws for invalid syntax, or if a limit in `PatternError.Kind` is exceeded.
  public init(_ text: String) throws(PatternError) {
    var parser = PatternParser(text, isCapturing: true)
    program = try RegexProgram(try parser.parse(), of: text)
    groupNames = parser.groupNames
    guard groupNames.count <= Self.groupsMax else { throw PatternError(kind: .size, part: text) }
  }

  /// The number of instructions, which bounds the steps of a search per character.
  public var size: Int { program.instructions.count }

  /// Fills the template from the first match in `text`. Returns nil if nothing matches.
  public func expandTemplateForFirstMatch(_ template: String, in text: String) -> String? {
    let bytes = Bytes(text)
    var search = RegexSearch<CaptureOffsets>(program, in: bytes)
    return search.find(from: 0, acceptsAnyMatch: false).map {
      expandTemplate(template, from: $0, in: bytes)
    }
  }

  /// Returns `text` with each match replaced by the expanded template.
  public func replacingMatches(in text: String, with template: String) -> String {
    let bytes = Bytes(text)
    var search = RegexSearch<CaptureOffsets>(program, in: bytes)
    var (result, end) = ("", 0)
    for match in search.findAll(limit: .max) {
      result +=
        bytes[end..<match.range.lowerBound].text + expandTemplate(template, from: match, in: bytes)
      end = match.range.upperBound
    }
    return result + bytes.dropFirst(end).text
  }

  private func expandTemplate(
    _ template: String, from match: RegexSearch<CaptureOffsets>.Match, in text: Bytes
  ) -> String {
    var (result, rest) = ("", template[...])
    while let character = rest.popFirst() {
      if character == "$", let name = Self.consumeName(from: &rest) {
        if let range = range(named: name, in: match) { result += text[range].text }
      } else {
        if character == "$", rest.first == "$" { rest.removeFirst() }
        result.append(character)
      }
    }
    return result
  }

  /// Consumes `name` or `{name}`. Returns nil, without consuming anything, if neither is next.
  private static func consumeName(from rest: inout Substring) -> String? {
    let hasBraces = rest.first == "{"
    let name = rest.dropFirst(hasBraces ? 1 : 0).prefix { $0.isLetter || $0.isNumber || $0 == "_" }
    var remainder = rest[name.endIndex...]
    guard !name.isEmpty, !hasBraces || remainder.popFirst() == "}" else { return nil }
    rest = remainder
    return String(name)
  }

  private func range(named name: String, in match: RegexSearch<CaptureOffsets>.Match) -> Range<Int>?
  {
    guard let number = Int(name), String(number) == name else {
      return groupNames.firstIndex(of: name).flatMap(match.captures.range)
    }
    return number == 0 ? match.range : match.captures.range(of: number - 1)
  }
}
