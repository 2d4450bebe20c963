import JSON
import KubeClientCore

/// Says how tasks are replaced, as `update_config` or `rollback_config` asks.
struct UpdatePolicy {
  /// Zero replaces all tasks at once.
  private let parallelism: Int
  private let startsFirst: Bool
  /// A new task must be ready for so long before the next one is replaced.
  let readySeconds: Int
  private(set) var findings: [ComposeFinding]

  private static let schema = ComposeSchema(
    supported: "parallelism delay monitor order failure_action",
    ignored: ["max_failure_ratio": "any failed task blocks the update"])

  init(_ field: ComposeField?) throws(ComposeFinding) {
    findings = field.map(Self.schema.findings(in:)) ?? []
    parallelism = try field?["parallelism"]?.integer() ?? 1
    startsFirst = try field?["order"]?.choice(of: "stop-first", "start-first") == "start-first"
    // Without a check even a task that crashes at once is ready for a moment.
    readySeconds = max(try field?["delay"]?.seconds() ?? 0, try field?["monitor"]?.seconds() ?? 2)
    if let action = field?["failure_action"],
      try action.choice(of: "pause", "rollback", "continue") == "continue"
    {
      findings.append(
        action.warning("`continue` has no effect: the update pauses until the failed task is ready")
      )
    }
  }

  var strategy: JSONValue {
    let batch: JSONValue = parallelism == 0 ? "100%" : .integer(parallelism)
    let (surge, unavailable): (JSONValue, JSONValue) = startsFirst ? (batch, 0) : (0, batch)
    return [
      "type": "RollingUpdate", "rollingUpdate": ["maxSurge": surge, "maxUnavailable": unavailable],
    ]
  }
}
