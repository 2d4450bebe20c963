import Base
public import JSON
import PromQL

/// The rows that `ls` or `ps` prints.
public struct DockerTable: Sendable {
  private let columns: Columns
  private var rows: [[String: String]]

  /// The fields of the default table, with their titles.
  public typealias Columns = KeyValuePairs<String, String>

  public init(_ columns: Columns, rows: [[String: String]]) {
    self.columns = columns
    self.rows = rows
  }

  public init(stacksOf services: [SwarmService]) {
    let stacks = Dictionary(services.compactMap(\.spec.stack).map { ($0, 1) }, uniquingKeysWith: +)
    columns = ["Name": "NAME", "Services": "SERVICES"]
    rows = stacks.sorted(by: <).map { ["Name": $0, "Services": "\($1)"] }
  }

  /// Shortens IDs and errors, as Docker does without `--no-trunc`.
  public mutating func truncateIDsAndErrors() {
    for (index, row) in rows.enumerated() {
      rows[index]["ID"] = row["ID"].map { String($0.prefix(12)) }
      if let error = row["Error"], error.count > 32 {
        rows[index]["Error"] = error.prefix(30) + "…\""
      }
    }
  }

  /// Formats the rows. `format` is `table`, `json`, a Go template for each row, or `table` followed
  /// by such a template.
  public func lines(format: String) throws -> [String] {
    let lines = try renderTemplate(format)
    if let row = rows.first, lines.contains(where: { $0.contains("<no value>") }) {
      let fields = row.keys.sorted().joined(separator: ", ")
      throw SwarmError.invalid(what: "format", value: format, expected: "only the fields \(fields)")
    }
    return lines
  }

  private func renderTemplate(_ format: String) throws -> [String] {
    let objects = rows.map(JSONValue.dictionary)
    let unescaped = format.replacing(bytes: "\\t", with: "\t")
    guard format.hasPrefix("table") else { return try Self.lines(of: objects, format: unescaped) }
    var cells = String(unescaped.trimmingPrefix("table").drop { $0 == " " })
    if cells.isEmpty { cells = columns.map { "{{.\($0.key)}}" }.joined(separator: "\t") }
    var titles = ["Labels": "LABELS"]
    for (field, title) in columns { titles[field] = title }
    let lines = try Self.lines(of: [.dictionary(titles)] + objects, format: cells)
    return TextTable.docker.lines(
      lines.map { $0.split(byte: "\t", omittingEmptySubsequences: false).map(String.init) })
  }

  /// Returns a line for each object. The format is `json` or a Go template.
  public static func lines(of objects: [JSONValue], format: String) throws -> [String] {
    if format == "json" { return objects.map { $0.text() } }
    do {
      let template = try Template(format)
      return try objects.map { try template.expand($0) }
    } catch {
      throw SwarmError.invalid(what: "format", value: format, expected: "a Go template (\(error))")
    }
  }
}
