import Base

/// A query for `keelson help --search`. It ignores ASCII case, and matches the start of a word.
public struct HelpSearch: Sendable {
  /// A manual page or a command.
  public struct Document: Sendable {
    let name: String
    let aliases: [String]
    let title: String
    let text: String

    public init(name: String, aliases: [String], title: String, text: String) {
      (self.name, self.aliases, self.title, self.text) = (name, aliases, title, text)
    }
  }

  private struct Match {
    let document: Document
    let score: Int
    let excerpt: String?
  }

  private let words: [[UInt8]]

  /// Matches beyond this number are listed only by name.
  private static let detailedMax = 6
  private static let excerptWordsMax = 16
  private static let fillerWords = ["a", "an", "do", "how", "i", "my", "the", "to"].map(
    lowercasedBytes)

  public init(_ query: [String]) {
    let all = query.flatMap { $0.split(byte: " ") }.map { Self.lowercasedBytes(String($0)) }
    let significant = all.filter { !Self.fillerWords.contains($0) }
    words = significant.isEmpty ? all : significant
  }

  public var isEmpty: Bool { words.isEmpty }

  /// Lists the documents that contain every word, best first. Returns nil if there is none.
  public func formatResults(_ title: String, _ documents: [Document], label: (String) -> String)
    -> String?
  {
    let matches = documents.compactMap(match).sorted { $0.score > $1.score }
    guard !matches.isEmpty else { return nil }
    let detailed = matches.prefix(Self.detailedMax)
    let lines = TextTable.indented.lines(
      detailed.map { [label($0.document.name), $0.document.title] })
    var text = "\(title):\n"
    for (line, match) in zip(lines, detailed) {
      text += line + "\n" + (match.excerpt.map { "      \($0)\n" } ?? "")
    }
    let rest = matches.dropFirst(Self.detailedMax).map(\.document.name)
    return rest.isEmpty ? text : text + "  More: \(rest.joined(separator: ", "))\n"
  }

  /// Returns the query with each unknown word replaced by a similar one from the documents, or nil
  /// if that changes nothing.
  public func correctedQuery(in documents: [Document]) -> String? {
    let all = documents.flatMap { Self.lowercasedBytes($0.text).split { !$0.isLetter } }
    let vocabulary = Set(all).map { String(decoding: $0, as: UTF8.self) }.sorted()
    let typed = words.map { String(decoding: $0, as: UTF8.self) }
    let corrected = typed.map { word in
      (5...30).contains(word.utf8.count)
        ? SpellingSuggester.nearest(to: word, among: vocabulary) ?? word : word
    }
    return corrected == typed ? nil : corrected.joined(separator: " ")
  }

  /// Returns the match if all query words occur in one paragraph, in one table row or in the title.
  private func match(_ document: Document) -> Match? {
    let names = ([document.name, document.title] + document.aliases).joined(separator: " ")
    let hits = Self.paragraphs(of: document.text).filter(containsAllWords)
    let isInTitle = containsAllWords(names)
    guard isInTitle || !hits.isEmpty else { return nil }
    let headings = hits.filter { $0.hasPrefix(bytes: "## ") }
    let best = headings.first ?? hits.first { !$0.hasPrefix(bytes: "# ") }
    return Match(
      document: document, score: (isInTitle ? 1000 : 0) + headings.count * 20 + hits.count,
      excerpt: isInTitle ? nil : best.map(excerpt))
  }

  private func excerpt(of paragraph: String) -> String {
    let all = paragraph.split(byte: " ").map(String.init).drop { ["##", "###", "|"].contains($0) }
    let first =
      all.firstIndex { Self.contains(words[0], in: Self.lowercasedBytes($0)) } ?? all.startIndex
    let start = max(all.startIndex, min(first - 4, all.endIndex - Self.excerptWordsMax))
    let shown = all[start...].prefix(Self.excerptWordsMax)
    return (start > all.startIndex ? "... " : "") + shown.joined(separator: " ")
      + (shown.endIndex < all.endIndex ? " ..." : "")
  }

  private func containsAllWords(_ text: String) -> Bool {
    let bytes = Self.lowercasedBytes(text)
    return words.allSatisfy { Self.contains($0, in: bytes) }
  }

  private static func contains(_ word: [UInt8], in text: [UInt8]) -> Bool {
    text.indices.contains { index in
      text[index] == word[0] && (index == 0 || !text[index - 1].isLetter)
        && text[index...].starts(with: word)
    }
  }

  /// Joins wrapped lines. Each heading, table row and list item is a paragraph of its own.
  private static func paragraphs(of text: String) -> [String] {
    var paragraphs = [""]
    for line in text.utf8.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false) {
      if line.first.map("#|-".utf8.contains) ?? true { paragraphs.append("") }
      if line.starts(with: "```".utf8) { continue }
      paragraphs[paragraphs.count - 1] += String(decoding: line, as: UTF8.self) + " "
    }
    return paragraphs
  }

  private static func lowercasedBytes(_ text: String) -> [UInt8] {
    text.utf8.map { (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains($0) ? $0 | 0x20 : $0 }
  }
}
