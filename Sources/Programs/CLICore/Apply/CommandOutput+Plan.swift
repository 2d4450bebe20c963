public import JSON
import KubeClientCore

extension CommandOutput {
  public static func planReport(_ json: JSONValue) -> CommandOutput {
    var text = formatObjectChanges(json.at("changes"))
    if json["unchanged"] != 0 { text += "unchanged objects: \(json.memberText("unchanged"))\n" }
    text += formatSection("Pods", json.at("workloads").elements.compactMap(podChangesText))
    text += formatSection("Warnings", json.stringArrayMember("warnings"))
    text += formatSection("Problems", json.stringArrayMember("problems"))
    text += formatSection("Not predicted", json.stringArrayMember("unknowns"))
    return CommandOutput(text: text, json: json)
  }

  static func podChangesText(of workload: JSONValue) -> String? {
    let stopped = workload.stringArrayMember("stopped")
    let started = Int(workload["started"]?.int64 ?? 0)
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
