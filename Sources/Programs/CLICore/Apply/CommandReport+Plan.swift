public import JSON
import KubeClientCore

extension CommandReport {
  public static func plan(_ json: JSONValue) -> CommandReport {
    var text = objects(json.at("changes"))
    if json["unchanged"] != 0 { text += "unchanged objects: \(json.text("unchanged"))\n" }
    text += section("Pods", json.at("workloads").elements.compactMap(pods))
    text += section("Warnings", json.texts("warnings"))
    text += section("Problems", json.texts("problems"))
    text += section("Not predicted", json.texts("unknowns"))
    return CommandReport(text: text, json: json)
  }

  static func pods(of workload: JSONValue) -> String? {
    let (stopped, started) = (workload.texts("stopped"), Int(workload["started"]?.int64 ?? 0))
    let restarted = min(stopped.count, started)
    let counts = [
      (restarted, "restarted"), (stopped.count - restarted, "stopped"),
      (started - restarted, "started"),
      (Int(workload["pending"]?.int64 ?? 0), "pending"),
    ].filter { $0.0 > 0 }.map { "\($0) \($1)" }
    let names = (stopped.prefix(5) + (stopped.count > 5 ? ["..."] : [])).joined(separator: ", ")
    guard !counts.isEmpty else { return nil }
    return "\(workload.objectArguments): \(counts.joined(separator: ", "))"
      + (names.isEmpty ? "" : " (stops \(names))")
  }
}
