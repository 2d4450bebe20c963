import Base
public import JSON

/// A command's output, as text and as JSON.
public struct CommandOutput: Sendable {
  /// The human-readable text. It is empty if nothing was found.
  public let text: String
  public let json: JSONValue
  /// Notes on what is missing from the output. They are printed to standard error.
  public var notes: [String] = []

  /// Returns the text as one line. `printOutput` escapes the other control characters.
  public static func singleLine(_ text: String) -> String {
    text.replacing(bytes: "\n", with: "\\n")
  }

  /// Aligns rows as kubectl does. A table without rows has no heading.
  static func formatTable(_ heading: [String], _ rows: [[String]]) -> String {
    rows.isEmpty ? "" : TextTable.kubectl.text([heading] + rows)
  }
}
