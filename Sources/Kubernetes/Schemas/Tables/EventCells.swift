import Base
import JSON
import Objects

/// The table row of a core/v1 or events.k8s.io/v1 Event.
enum EventCells {
  static let columns: [ObjectTable.Column] = [
    .init("Last Seen", "Time since the event last occurred."),
    .init("Type", "Type of the event: Normal or Warning."),
    .init("Reason", "Machine-readable reason for the event."),
    .init("Object", "The object that the event is about."),
    .init("Subobject", priority: 1, "The part of the object that the event is about."),
    .init("Source", priority: 1, "The component that reported the event."),
    .init("Message", "Description of the event."),
    .init("First Seen", priority: 1, "Time since the event first occurred."),
    .init("Count", priority: 1, "Number of occurrences."),
    .init("Name", format: "name", priority: 1, "Name of the event."),
  ]

  @Sendable static func cells(_ row: TableRow) -> [JSONValue] {
    let json = row.json
    let eventTime = TableRow.parseTime(json["eventTime"])
    let first = TableRow.parseTime(json["firstTimestamp"]) ?? eventTime
    let last =
      TableRow.parseTime(json["series"]?["lastObservedTime"])
      ?? TableRow.parseTime(json["lastTimestamp"]) ?? first
    let count = json["series"]?["count"]?.int64 ?? json["count"]?.int64 ?? 1
    let regarding = json["involvedObject"] ?? json["regarding"]
    let kind = (regarding?["kind"]?.string ?? "").lowercased()
    let fieldPath = regarding?["fieldPath"]?.string ?? ""
    let message = (json["message"]?.string ?? json["note"]?.string ?? "").trimmedEnd
    return [
      .string(AgeFormatter.text(since: last, now: row.now)), .string(json["type"]?.string ?? ""),
      .string(json["reason"]?.string ?? ""), .string("\(kind)/\(regarding?["name"]?.string ?? "")"),
      .string(fieldPath), .string(eventSource(json)), .string(message),
      .string(AgeFormatter.text(since: first, now: row.now)), .number(max(count, 1)), row.name,
    ]
  }

  private static func eventSource(_ json: JSONObject) -> String {
    let component = json["source"]?["component"]?.string ?? ""
    let host = json["source"]?["host"]?.string ?? ""
    if component.isEmpty {
      let parts = ["reportingComponent", "reportingInstance"].compactMap { json[$0]?.string }
      return parts.filter { !$0.isEmpty }.joined(separator: ", ")
    }
    return host.isEmpty ? component : "\(component), \(host)"
  }
}

extension String {
  fileprivate var trimmedEnd: String {
    var rest = self[...]
    while rest.last?.isWhitespace == true { rest = rest.dropLast() }
    return String(rest)
  }
}
