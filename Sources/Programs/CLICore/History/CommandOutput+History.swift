import Base
public import JSON
import KubeClientCore

/// The output of `history`, `get --at`, `diff`, `blame` and `undo`, from the server's responses.
extension CommandOutput {
  /// Lists the changes, oldest first, and the periods for which the history has no data.
  public static func changesReport(_ response: JSONValue, showsObjects: Bool, showsFields: Bool)
    -> CommandOutput
  {
    let items = response.at("items").elements.reversed()
    let rows = items.map { item in
      authorColumns(of: item) + [item.memberText("action")]
        + (showsObjects ? [item.memberText("namespace"), item.memberText("object")] : [])
        + (showsFields ? [] : [FieldChangeFormatter.summary(item.at("fields"))])
    }
    let heading =
      authorHeading + ["ACTION"] + (showsObjects ? ["NAMESPACE", "OBJECT"] : [])
      + (showsFields ? [] : ["CHANGE"])
    let lines = TextTable.kubectl.lines(([heading] + rows).map { $0.map(singleLine) })
    var parts = response.at("gaps").elements.map {
      ($0["through"]?.int64 ?? 0, "-- gap: \($0.memberText("message"))\n")
    }
    parts += zip(items, lines.dropFirst()).map { item, row in
      (
        item["revision"]?.int64 ?? 0,
        row + "\n" + (showsFields ? FieldChangeFormatter.formatChanges(item.at("fields")) : "")
      )
    }
    let text =
      (rows.isEmpty ? "" : lines[0] + "\n") + parts.sorted { $0.0 < $1.0 }.map(\.1).joined()
    var report = CommandOutput(text, response)
    if let next = response["next"]?.int64 {
      report.notes.append(
        "Showing the newest \(rows.count) changes. For earlier ones, add --until \(next).")
    }
    return report
  }

  /// Lists earlier versions, each with the change that wrote it.
  public static func formatVersions(_ items: [JSONValue], showsNamespaces: Bool, showsHeading: Bool)
    -> String
  {
    let rows = items.map {
      [$0.memberText("namespace"), $0.memberText("object")] + authorColumns(of: $0)
    }
    let heading = showsHeading && !rows.isEmpty ? [["NAMESPACE", "NAME"] + authorHeading] : []
    return TextTable.kubectl.text(
      (heading + rows).map { $0.dropFirst(showsNamespaces ? 0 : 1).map(singleLine) })
  }

  public static func diffReport(_ response: JSONValue) -> CommandOutput {
    CommandOutput(formatObjectChanges(response.at("items")), response)
  }

  public static func blameReport(_ response: JSONValue) -> CommandOutput {
    let rows = response.at("items").elements.map {
      (authorColumns(of: $0) + [
        "\($0.memberText("path")): \(FieldChangeFormatter.truncatedText($0.at("value"), 60))"
      ]).map(singleLine)
    }
    return CommandOutput(formatTable(authorHeading + ["FIELD"], rows), response)
  }

  public static func formatUndoPreview(_ plan: JSONValue) -> String {
    let forecast = plan.at("forecast")
    return formatObjectChanges(plan.at("steps"))
      + formatSection("Pods", forecast.at("workloads").elements.compactMap(podChangesText))
      + formatSection(
        "Predicted problems",
        forecast.stringArrayMember("problems") + forecast.stringArrayMember("warnings"))
      + formatSection("Notes", plan.stringArrayMember("notes"))
      + formatSection("Cannot be undone", plan.stringArrayMember("problems"))
      + formatSection("Conflicts", plan.stringArrayMember("conflicts"))
  }

  /// Returns the sentence that `why` prints for a change.
  public static func formatLastChange(_ item: JSONValue) -> String {
    let cells = authorColumns(of: item)
    let summary = FieldChangeFormatter.summary(item.at("fields"))
    return singleLine(
      "Last change before the failure: \(cells[2]) \(item.memberText("action")) \(item.memberText("object")) at "
        + "\(cells[1]) (revision \(cells[0]))\(summary.isEmpty ? "" : ": " + summary).")
  }

  /// Lists objects, each with its action and its changed fields.
  static func formatObjectChanges(_ items: JSONValue) -> String {
    items.elements.map {
      "\($0.memberText("action")) \($0.objectArguments)\n"
        + FieldChangeFormatter.formatChanges($0.at("fields"))
    }.joined()
  }

  static func formatSection(_ title: String, _ entries: [String]) -> String {
    entries.isEmpty ? "" : "\n\(title):\n" + entries.map { "  \(singleLine($0))\n" }.joined()
  }

  private init(_ text: String, _ response: JSONValue) {
    self.init(
      text: text, json: response,
      notes: response.stringArrayMember("warnings").map { Self.singleLine("Warning: \($0).") })
  }

  private static let authorHeading = ["REVISION", "TIME", "USER", "CLIENT"]

  private static func authorColumns(of item: JSONValue) -> [String] {
    [
      item.memberText("revision"), item.at("time").time?.rfc3339 ?? "", item.memberText("user"),
      item.memberText("client"),
    ]
    .map { $0.isEmpty ? "<unknown>" : $0 }
  }
}
