import Base
public import JSON

/// Holds a command's answer, for people and for programs.
public struct Report: Sendable {
  /// The text is empty where nothing was found.
  public let text: String
  public let json: JSONValue
  /// These sentences say what the answer lacks. They belong on standard error.
  public var notes: [String] = []

  /// Spells control characters out, so that users' text cannot command the reader's terminal.
  static func printable(_ text: String) -> String {
    text.unicodeScalars.reduce(into: "") { printed, scalar in
      guard scalar.properties.generalCategory == .control, scalar != "\n", scalar != "\t" else {
        return printed.unicodeScalars.append(scalar)
      }
      printed += (scalar.value < 16 ? "\\x0" : "\\x") + String(scalar.value, radix: 16)
    }
  }

  /// Returns the text as one printable line.
  public static func line(_ text: String) -> String {
    if text.utf8.allSatisfy({ $0 >= 0x20 && $0 < 0x7F }) { return text }
    return printable(text).replacing(bytes: "\n", with: "\\n")
  }

  /// Lines rows up as kubectl does. A table without rows has no heading either.
  static func table(_ heading: [String], _ rows: [[String]]) -> String {
    rows.isEmpty ? "" : TextTable.kubectl.text([heading] + rows)
  }
}
