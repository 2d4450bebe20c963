import Base
public import JSON
import KubeClientCore

/// Formats the changed fields in a response of the history.
enum FieldChangeFormatter {
  /// The maximum number of lines to compare one by one. The cost is quadratic, so larger changes
  /// are shown as one block.
  private static let matchedLinesMax = 2000

  /// Returns one indented line for each field, or the changed lines for a multi-line string.
  static func formatChanges(_ fields: JSONValue) -> String {
    fields.elements.flatMap(lines).map { "    \(CommandOutput.singleLine($0))\n" }.joined()
  }

  /// Returns the first change on one short line, and the number of the others.
  static func summary(_ fields: JSONValue) -> String {
    guard let first = fields[0] else { return "" }
    let more = fields.elements.count - 1
    let values = [first["from"], first["to"]].map { $0.map { truncatedText($0, 32) } ?? "<none>" }
    return "\(first.memberText("path")): \(values[0]) -> \(values[1])"
      + (more > 0 ? " (+\(more) more)" : "")
  }

  static func truncatedText(_ value: JSONValue, _ countMax: Int) -> String {
    let text = formatted(value).unicodeScalars
    return text.count > countMax ? String(text.prefix(countMax - 3)) + "..." : String(text)
  }

  private static func formatted(_ value: JSONValue) -> String {
    value == "(hidden)" ? "(hidden)" : value.text()
  }

  private static func lines(of field: JSONValue) -> [String] {
    let (path, old, new) = (field.memberText("path"), field["from"], field["to"])
    if let old = old?.string, let new = new?.string, (old + new).contains(byte: "\n") {
      return ["~ \(path):"] + changedLines(from: old, to: new)
    }
    guard let old else { return ["+ \(path): \(formatted(new ?? .null))"] }
    guard let new else { return ["- \(path): \(formatted(old))"] }
    return ["~ \(path): \(formatted(old)) -> \(formatted(new))"]
  }

  private static func changedLines(from oldText: String, to newText: String) -> [String] {
    func splitLines(_ text: String) -> ArraySlice<ByteComparedString> {
      text.split(byte: "\n", omittingEmptySubsequences: false).map {
        ByteComparedString(String($0))
      }[...]
    }
    var (old, new) = (splitLines(oldText), splitLines(newText))
    while let first = old.first, first == new.first {
      (old, new) = (old.dropFirst(), new.dropFirst())
    }
    while let last = old.last, last == new.last { (old, new) = (old.dropLast(), new.dropLast()) }
    var changed = old.indices.map { ($0, false) } + new.indices.map { ($0, true) }
    if changed.count <= matchedLinesMax {
      changed = new.difference(from: old).map {
        switch $0 {
        case .remove(let offset, _, _): (old.startIndex + offset, false)
        case .insert(let offset, _, _): (new.startIndex + offset, true)
        }
      }.sorted { $0.0 < $1.0 }
    }
    return changed.map { line, isNew in
      "    \(isNew ? "+" : "-") \(line + 1): \((isNew ? new : old)[line].string)"
    }
  }
}

extension JSONValue {
  /// Returns a member that is a string or a number, or an empty string.
  public func memberText(_ name: String) -> String {
    self[name]?.string ?? self[name]?.int64?.description ?? ""
  }

  public func stringArrayMember(_ name: String) -> [String] {
    at(name).elements.compactMap(\.string)
  }

  /// The command-line arguments that name the object of a history entry or an undo action.
  public var objectArguments: String {
    CommandOutput.singleLine(
      memberText("object")
        + (memberText("namespace").isEmpty ? "" : " -n \(memberText("namespace"))"))
  }
}
