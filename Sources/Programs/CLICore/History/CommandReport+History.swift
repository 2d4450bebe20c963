import Base
public import JSON
import KubeClientCore

/// The output of `history`, `get --at`, `diff`, `blame` and `undo`, from the server's responses.
extension CommandReport {
  /// Lists the changes with the gaps between them. The newest comes last.
  public static func changes(_ response: JSONValue, showsObjects: Bool, showsFields: Bool)
    -> CommandReport
  {
    let items = response.at("items").elements.reversed()
    let rows = items.map { item in
      author(of: item) + [item.text("action")]
        + (showsObjects ? [item.text("namespace"), item.text("object")] : [])
        + (showsFields ? [] : [FieldLines.summary(item.at("fields"))])
    }
    let heading =
      authorHeading + ["ACTION"] + (showsObjects ? ["NAMESPACE", "OBJECT"] : [])
      + (showsFields ? [] : ["CHANGE"])
    let lines = TextTable.kubectl.lines(([heading] + rows).map { $0.map(line) })
    var parts = response.at("gaps").elements.map {
      ($0["through"]?.int64 ?? 0, "-- gap: \($0.text("message"))\n")
    }
    parts += zip(items, lines.dropFirst()).map { item, row in
      (
        item["revision"]?.int64 ?? 0,
        row + "\n" + (showsFields ? FieldLines.text(item.at("fields")) : "")
      )
    }
    let text =
      (rows.isEmpty ? "" : lines[0] + "\n") + parts.sorted { $0.0 < $1.0 }.map(\.1).joined()
    var report = CommandReport(text, response)
    if let next = response["next"]?.int64 {
      report.notes.append(
        "Showing the newest \(rows.count) changes. For earlier ones, add --until \(next).")
    }
    return report
  }

  /// Lists earlier versions, each with the change that wrote it.
  public static func versions(_ items: [JSONValue], showsNamespaces: Bool, showsHeading: Bool)
    -> String
  {
    let rows = items.map { [$0.text("namespace"), $0.text("object")] + author(of: $0) }
    let heading = showsHeading && !rows.isEmpty ? [["NAMESPACE", "NAME"] + authorHeading] : []
    return TextTable.kubectl.text(
      (heading + rows).map { $0.dropFirst(showsNamespaces ? 0 : 1).map(line) })
  }

  public static func differences(_ response: JSONValue) -> CommandReport {
    CommandReport(objects(response.at("items")), response)
  }

  public static func blame(_ response: JSONValue) -> CommandReport {
    let rows = response.at("items").elements.map {
      (author(of: $0) + ["\($0.text("path")): \(FieldLines.short($0.at("value"), 60))"]).map(line)
    }
    return CommandReport(table(authorHeading + ["FIELD"], rows), response)
  }

  /// Returns the preview of an undo.
  public static func undo(_ plan: JSONValue) -> String {
    let forecast = plan.at("forecast")
    return objects(plan.at("steps"))
      + section("Pods", forecast.at("workloads").elements.compactMap(pods))
      + section("Predicted problems", forecast.texts("problems") + forecast.texts("warnings"))
      + section("Notes", plan.texts("notes"))
      + section("Cannot be undone", plan.texts("problems"))
      + section("Conflicts", plan.texts("conflicts"))
  }

  /// Returns the sentence that `why` prints for a change.
  public static func lastChange(_ item: JSONValue) -> String {
    let (cells, summary) = (author(of: item), FieldLines.summary(item.at("fields")))
    return line(
      "Last change before the failure: \(cells[2]) \(item.text("action")) \(item.text("object")) at "
        + "\(cells[1]) (revision \(cells[0]))\(summary.isEmpty ? "" : ": " + summary).")
  }

  /// Lists objects, each with its action and its changed fields.
  static func objects(_ items: JSONValue) -> String {
    items.elements.map {
      "\($0.text("action")) \($0.objectArguments)\n" + FieldLines.text($0.at("fields"))
    }.joined()
  }

  static func section(_ title: String, _ entries: [String]) -> String {
    entries.isEmpty ? "" : "\n\(title):\n" + entries.map { "  \(line($0))\n" }.joined()
  }

  private init(_ text: String, _ response: JSONValue) {
    self.init(
      text: text, json: response,
      notes: response.texts("warnings").map { Self.line("Warning: \($0).") })
  }

  private static let authorHeading = ["REVISION", "TIME", "USER", "CLIENT"]

  private static func author(of item: JSONValue) -> [String] {
    [
      item.text("revision"), item.at("time").time?.rfc3339 ?? "", item.text("user"),
      item.text("client"),
    ]
    .map { $0.isEmpty ? "<unknown>" : $0 }
  }
}
