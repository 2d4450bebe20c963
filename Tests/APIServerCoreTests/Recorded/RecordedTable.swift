import Base
import Foundation
import Testing

/// A table of recorded kube-apiserver 1.33.13 responses, such as `Fixtures/registry/validation.md`
/// or `defaults.md`. These files explain the notation.
struct RecordedTable: Sendable {
  struct Row: Sendable {
    let location: RowLocation
    let section: String
    /// The row's description, which is unique in its table.
    let title: String
    /// The other cells, unescaped and with named texts expanded.
    let cells: [String]
  }

  var rows: [Row] = []

  init(_ name: String) throws {
    let text = try String(decoding: Self.data(name), as: UTF8.self)
    var section: String?
    var texts: [(name: String, text: String)] = []
    for (index, line) in text.split(separator: "\n", omittingEmptySubsequences: false).enumerated()
    {
      if line.hasPrefix("## ") { section = String(line.dropFirst(3)) }
      guard line.hasPrefix("| ") else { continue }
      let cells = Self.cells(of: line)
      if line.hasPrefix("| «") { texts.append((cells[0], cells[1])) }
      guard let section, !line.hasPrefix("| input") else { continue }
      let named = cells.dropFirst().map { cell in
        texts.reduce(cell) { $0.replacing($1.name, with: $1.text) }
      }
      rows.append(
        Row(
          location: RowLocation(file: name, line: index + 1), section: section, title: cells[0],
          cells: named.map(Self.expanded)))
    }
  }

  /// Returns the single row in a section of `extensions.md` whose first cell is `title`, and marks
  /// it as compared. The caller must compare a response with it.
  static func consumeRow(_ title: String, inSection number: Int) throws -> Row {
    let rows = try extensions.get().rows.filter {
      $0.section.hasPrefix("\(number). ") && $0.title == title
    }
    try #require(rows.count == 1, "\(title)")
    rows[0].location.markCompared()
    return rows[0]
  }

  /// The table `extensions.md`, which is read once.
  static let extensions = Result { try RecordedTable("extensions.md") }

  /// Reads a file in `Fixtures/registry`.
  static func data(_ name: String) throws -> Data {
    let root = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
      .deletingLastPathComponent().deletingLastPathComponent()
    return try Data(contentsOf: root.appending(path: "Fixtures/registry/\(name)"))
  }

  /// Splits a line into cells. `\|` is a literal bar.
  private static func cells(of line: Substring) -> [String] {
    line.replacing("\\|", with: "\u{1}").split(separator: "|", omittingEmptySubsequences: false)
      .dropFirst().dropLast()
      .map { $0.replacing("\u{1}", with: "|").trimmingCharacters(in: .whitespaces) }
  }

  /// Expands the shorthand: `a×64` is 64 letters a, and `⏎` is a line break.
  static func expanded(_ text: String) -> String {
    guard let sign = text.firstIndex(of: "×"), let letter = text[..<sign].last else {
      return text.replacing("⏎", with: "\n")
    }
    let digits = text[text.index(after: sign)...].prefix { $0.isASCII && $0.isNumber }
    guard let count = Int(digits) else { return text }
    return String(text[..<sign].dropLast()) + String(repeating: letter, count: count)
      + expanded(String(text[digits.endIndex...]))
  }
}

extension RecordedTable.Row {
  /// Returns the texts between backticks in a cell.
  func quotes(_ cell: Int) -> [String] { cells[cell].matches(of: /`([^`]*)`/).map { String($0.1) } }

  /// Returns the lines of a cell.
  func lines(_ cell: Int) -> [String] {
    cells[cell].components(separatedBy: "<br>").filter { !$0.isEmpty }
  }
}

/// A text pattern with wildcards, for Go's struct dumps, which are not part of the API, and for
/// identifiers that differ between runs.
struct RecordedText: CustomStringConvertible {
  let pattern: String
  private let parts: [Substring]

  /// `masks` are generated parts of the text, such as a random suffix.
  init(_ pattern: String, masks: [String] = []) {
    self.pattern = pattern
    // The rest of the message is a diff of two structs.
    let head = pattern.components(separatedBy: "??core.")
    var open = head[0] + (head.count > 1 ? "\u{1}" : "")
    let wild = ["{…Go dump…}", "…the whole object as JSON…", "<uid>", "<now>"]
    for mask in wild + masks { open = open.replacing(mask, with: "\u{1}") }
    open = open.replacing(/[ ]+$/, with: "")
    parts = open.split(separator: "\u{1}", omittingEmptySubsequences: false)
  }

  var description: String { pattern }

  /// Trailing spaces are ignored, because table cells lose them.
  func matches(_ text: String) -> Bool {
    let text = text.replacing(/[ ]+$/, with: "")
    guard let first = parts.first, let last = parts.last, text.hasPrefix(first) else {
      return false
    }
    var rest = text.dropFirst(first.count)
    guard parts.count > 1 else { return rest.isEmpty }
    for part in parts.dropFirst().dropLast() where !part.isEmpty {
      guard let range = rest.firstRange(of: part) else { return false }
      rest = rest[range.upperBound...]
    }
    return rest.hasSuffix(last)
  }
}
