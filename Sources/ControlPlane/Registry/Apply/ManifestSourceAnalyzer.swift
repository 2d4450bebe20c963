import Base
import JSON

/// A manifest's source text, in which to find the root causes of errors: look-alike characters,
/// unrendered templates, and values that need quotes.
struct ManifestSourceAnalyzer: Sendable {
  /// The text in UTF-8.
  private let text: [UInt8]
  /// The offset at which each line starts.
  private let starts: [Int]

  init(_ bytes: Bytes) {
    let text = bytes.array
    self.text = text
    starts = [0] + text.indices.filter { text[$0] == 0x0A }.map { $0 + 1 }
  }

  /// A root cause in the source text, and its position.
  struct RootCause: Equatable {
    let position: TextPosition
    /// The offending characters.
    let found: String
    let text: String
  }

  // MARK: - Lines

  /// Returns the characters of a line, numbered from 1. Empty beyond the last line.
  private func line(_ number: Int) -> [Unicode.Scalar] {
    guard (1...starts.count).contains(number) else { return [] }
    let end = number < starts.count ? starts[number] - 1 : text.count
    var line = Array(
      String(decoding: text[starts[number - 1]..<end], as: UTF8.self).unicodeScalars)
    if line.last == "\r" { line.removeLast() }
    return line
  }

  /// Returns the rest of a line, up to a comment.
  private func restOfLine(from position: TextPosition) -> ArraySlice<Unicode.Scalar> {
    let line = line(position.line)
    var end = min(position.column - 1, line.count)
    let start = end
    while end < line.count, !(line[end] == "#" && end > 0 && line[end - 1] == " ") { end += 1 }
    return line[start..<end]
  }

  /// Returns the token at a position, as written.
  func token(at position: TextPosition) -> String {
    let word = restOfLine(from: position).prefix { !" \t,]}".unicodeScalars.contains($0) }
    return String(String.UnicodeScalarView(word))
  }

  // MARK: - Causes

  /// Finds the cause of a YAML syntax error. Also searches the previous line, because the parser
  /// often detects an error only on the next one. Checks only positions where YAML syntax can
  /// occur, so a dash inside a string is not reported. `${A}` is not reported either, because it is
  /// valid YAML.
  func cause(ofSyntaxErrorAt position: TextPosition) -> RootCause? {
    for line in [position.line, position.line - 1] where line > 0 {
      let start = TextPosition(line: line, column: 1)
      let rest = restOfLine(from: start)
      if let cause = findUnrenderedTemplate(in: rest, start, Self.templates.dropLast()) {
        return cause
      }
      let tokenStarts = rest.indices.filter { index in
        rest[..<index].last { $0 != " " }.map { ":-[{,".unicodeScalars.contains($0) } ?? true
      }
      for index in tokenStarts {
        let column = TextPosition(line: line, column: 1 + index - rest.startIndex)
        if let cause = findLookalikeCharacter(in: rest[index...index], column, isName: false) {
          return cause
        }
      }
    }
    return nil
  }

  /// Finds the cause of an unknown key.
  func cause(ofUnknownKeyAt position: TextPosition) -> RootCause? {
    let key = restOfLine(from: position).prefix { $0 != ":" }
    return findUnrenderedTemplate(in: key, position)
      ?? findLookalikeCharacter(in: key, position, isName: true)
  }

  /// Finds the cause of an invalid value, searching to its last line. With `isName`, any non-ASCII
  /// character is a cause.
  func cause(ofBadValueAt position: TextPosition, lastLine: Int, isName: Bool) -> RootCause? {
    for line in position.line...max(position.line, min(lastLine, position.line + Self.linesMax)) {
      let start = line == position.line ? position : TextPosition(line: line, column: 1)
      let rest = restOfLine(from: start)
      if let cause = findUnrenderedTemplate(in: rest, start)
        ?? findLookalikeCharacter(in: rest, start, isName: isName)
      {
        return cause
      }
    }
    return nil
  }

  private static let linesMax = 100

  private func findLookalikeCharacter(
    in scalars: ArraySlice<Unicode.Scalar>, _ start: TextPosition, isName: Bool
  ) -> RootCause? {
    guard
      let index = scalars.firstIndex(where: {
        Self.isLookalikeCharacter($0) || isName && !$0.isASCII
      })
    else { return nil }
    let scalar = scalars[index]
    let name = scalar.properties.name ?? scalar.properties.nameAlias ?? "control character"
    let number = String(scalar.value, radix: 16, uppercase: true)
    let padding = String(repeating: "0", count: max(0, 4 - number.count))
    let advice =
      scalar.properties.generalCategory == .spaceSeparator
      ? "replace it with an ASCII space"
      : scalar.properties.generalCategory == .format
        ? "remove it" : "replace it with the ASCII equivalent"
    return RootCause(
      position: TextPosition(line: start.line, column: start.column + index - scalars.startIndex),
      found: String(Character(scalar)),
      text: "unexpected character U+\(padding)\(number) (\(name.lowercased())); \(advice)")
  }

  /// Whether a character is invisible, or is a typographic space, quote or dash from a word
  /// processor or web page.
  private static func isLookalikeCharacter(_ scalar: Unicode.Scalar) -> Bool {
    switch scalar.properties.generalCategory {
    case .spaceSeparator: scalar != " "
    case .dashPunctuation: scalar != "-"
    case .format, .lineSeparator, .paragraphSeparator, .initialPunctuation, .finalPunctuation: true
    // Low quotation marks, full-width forms, the minus sign.
    default:
      scalar == "\u{201A}" || scalar == "\u{201E}" || scalar == "\u{2212}" || scalar == "\u{85}"
        || (0xFF01...0xFF5E).contains(scalar.value)
    }
  }

  private typealias Template = (opening: String, closing: String, advice: String)

  /// Template delimiters, with advice for each. The last form, `${...}`, never causes a YAML syntax
  /// error.
  private static let templates: [Template] = [
    ("{{", "}}", "render the file first, for example with 'helm template'"),
    ("{%", "%}", "render the file first"), ("<%", "%>", "render the file first"),
    ("${", "}", "substitute it first, for example with 'envsubst'"),
  ]

  private func findUnrenderedTemplate(
    in scalars: ArraySlice<Unicode.Scalar>, _ start: TextPosition,
    _ templates: ArraySlice<Template> = templates[...]
  ) -> RootCause? {
    for (opening, closing, advice) in templates {
      let opening = Array(opening.unicodeScalars)
      guard let index = scalars.indices.first(where: { scalars[$0...].starts(with: opening) })
      else { continue }
      var text = String.UnicodeScalarView()
      for scalar in scalars[index...] {
        text.append(scalar)
        if String(text).hasSuffix(closing) { break }
      }
      return RootCause(
        position: TextPosition(line: start.line, column: start.column + index - scalars.startIndex),
        found: String(text), text: "\(String(text)) is a template expression; \(advice)")
    }
    return nil
  }
}
