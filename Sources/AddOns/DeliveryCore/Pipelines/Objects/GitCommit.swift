import JSON

/// The Git commit from which a release is built.
struct GitCommit: Hashable, Sendable, CustomStringConvertible {
  let id: String
  let author: String
  let subject: String

  /// The `git log` format that `init(log:)` parses.
  static let logFormat = "%H%n%an <%ae>%n%s"

  init?(log: String) {
    let lines = log.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
    guard lines.count >= 3 else { return nil }
    (id, author, subject) = (String(lines[0]), String(lines[1]), String(lines[2]))
  }

  init?(_ json: JSONValue) {
    guard let id = json["id"]?.string else { return nil }
    self.id = id
    author = json["author"]?.string ?? ""
    subject = json["subject"]?.string ?? ""
  }

  var json: JSONValue {
    ["id": .string(id), "author": .string(author), "subject": .string(subject)]
  }

  var description: String { "commit \(id.prefix(12)) by \(author): \(subject)" }
}
