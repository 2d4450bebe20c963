import JSON
import KubeClientCore
import Objects

/// Accessors for a single-container pod from a watch.
struct DemoPod {
  private let json: JSONValue
  private let summary: PodSummary

  init(_ json: JSONValue) {
    self.json = json
    summary = PodSummary(json.object ?? JSONObject())
  }

  var name: String { json.name }
  var node: String { summary.node }
  var isTerminal: Bool { summary.isTerminal }
  var hasSucceeded: Bool { summary.phase == .succeeded }
  /// A pod that is being deleted does not count as ready.
  var isReady: Bool { summary.isReady && json["metadata"]?["deletionTimestamp"] == nil }
  var restartCount: Int64 { container?["restartCount"]?.int64 ?? 0 }
  var previousExitCode: Int64? { container?["lastState"]?["terminated"]?["exitCode"]?.int64 }

  /// The scheduler's message while the pod fits on no node.
  var unschedulableMessage: String? {
    json.condition("PodScheduled", is: "False")?["message"]?.string
  }

  /// A one-line description of the pod's phase and its cause.
  var statusLine: String {
    let state = container?["state"]?["waiting"] ?? container?["state"]?["terminated"]
    var causes = [unschedulableMessage, state?["reason"]?.string, state?["message"]?.string]
      .compactMap(\.self)
    if causes.isEmpty, node.isEmpty {
      causes = ["not yet processed by scheduler \(summary.scheduler)"]
    }
    return (["pod \(name) is \(summary.phase.rawValue)"] + causes).joined(separator: ": ")
  }

  func environmentVariable(_ name: String) -> String? {
    let variables = json["spec"]?["containers"]?[0]?["env"]?.array ?? []
    return variables.first { $0["name"]?.string == name }?["value"]?.string
  }

  private var container: JSONValue? { json["status"]?["containerStatuses"]?[0] }
}

extension [DemoPod] {
  /// The number of pods on each node, as in `2 on n1, 1 on n2`.
  var placement: String {
    Dictionary(grouping: self, by: \.node).sorted { $0.key < $1.key }
      .map { "\($1.count) on \($0)" }.joined(separator: ", ")
  }
}

extension JSONValue {
  func condition(_ type: String, is status: String) -> JSONValue? {
    self["status"]?["conditions"]?.array?.first {
      $0["type"]?.string == type && $0["status"]?.string == status
    }
  }
}
