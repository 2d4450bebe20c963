import JSON
import KubeClientCore

/// Specifies how tasks are replaced, according to `update_config` or `rollback_config`.
struct UpdatePolicy {
  /// The number of tasks to replace at a time. Zero replaces all tasks together.
  private let parallelism: Int
  private let startsFirst: Bool
  /// How long a new task must be ready before the next task is replaced.
  let readySeconds: Int
  private(set) var findings: [ComposeFinding]

  private static let schema = ComposeSchema(
    supported: "parallelism delay monitor order failure_action",
    ignored: ["max_failure_ratio": "any failed task blocks the update"])

  init(_ field: ComposeField?) throws(ComposeFinding) {
    findings = field.map(Self.schema.findings(in:)) ?? []
    parallelism = try field?["parallelism"]?.integer() ?? 1
    startsFirst = try field?["order"]?.readChoice(of: "stop-first", "start-first") == "start-first"
    // Without a health check, even a task that crashes immediately is briefly ready.
    readySeconds = max(try field?["delay"]?.seconds() ?? 0, try field?["monitor"]?.seconds() ?? 2)
    if let action = field?["failure_action"],
      try action.readChoice(of: "pause", "rollback", "continue") == "continue"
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
