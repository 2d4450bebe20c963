import Base
public import JSON

/// Holds a command's answer, for people and for programs.
public struct CommandReport: Sendable {
  /// The text is empty where nothing was found.
  public let text: String
  public let json: JSONValue
  /// These sentences say what the answer lacks. They belong on standard error.
  public var notes: [String] = []

  /// Returns the text as one line. `say` escapes the other control characters.
  public static func line(_ text: String) -> String { text.replacing(bytes: "\n", with: "\\n") }

  /// Lines rows up as kubectl does. A table without rows has no heading either.
  static func table(_ heading: [String], _ rows: [[String]]) -> String {
    rows.isEmpty ? "" : TextTable.kubectl.text([heading] + rows)
  }
}
