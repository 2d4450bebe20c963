import Base

/// One page of the manual, as `keelson help TOPIC` prints it.
public struct ManualPage: Sendable {
  public let topic: String
  /// Other names for the topic.
  public let aliases: [String]
  public let chapter: String
  let source: String

  /// The page's first heading.
  public var title: String { String(source.dropFirst("# ".count).prefix { $0 != "\n" }) }

  /// Markdown without images and links to other pages, which a terminal cannot show.
  public var text: String {
    var lines = source.split(byte: "\n", omittingEmptySubsequences: false)
    while let image = lines.firstIndex(where: { $0.hasPrefix("![") }) {
      // An empty line follows each image.
      lines.removeSubrange(lines.indices.suffix(from: image).prefix(2))
    }
    return lines.map { line in
      guard let topic = Self.topic(linkedBy: line) else { return String(line) }
      return line.replacing(bytes: "[`\(topic)`](\(topic).md)", with: "`\(topic)`")
    }.joined(separator: "\n")
  }

  /// Returns the topic in a row of a chapter's table of pages, or nil for any other line.
  static func topic(linkedBy line: Substring) -> String? {
    guard line.hasPrefix("| [`") else { return nil }
    return line.split(byte: "`").dropFirst().first.map(String.init)
  }
}
