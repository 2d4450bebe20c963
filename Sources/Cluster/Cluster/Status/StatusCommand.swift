import Base
import ClusterCore
public import CommandKit
import JSON

extension Command {
  public static let status = Command(
    "status", summary: "Check the health of the cluster, and show how to fix problems."
  ) {
    var flags = FlagSet.forClusterCommand("keelson status")
    flags.declare("local", .boolean, help: "check only this host; skip other hosts and backups")
    flags.declare(
      "output", letter: "o", .text, default: "text", help: "output format: text, json or prometheus"
    )
    return flags
  } runOnCluster: { values, plan, directory, loop in
    let format = values.text("output")
    guard ["text", "json", "prometheus"].contains(format) else {
      throw InvalidFlagError("--output: expected text, json or prometheus")
    }
    let (status, health) = try await ClusterObserver(plan: plan, directory: directory, loop: loop)
      .observe(localOnly: values.boolean("local"))
    switch format {
    case "json": printOutput(health.json.text(.indented))
    case "prometheus": printOutput(health.metrics, terminator: "")
    default: printOutput(status.table + "\n" + health.text, terminator: "")
    }
    return health.needsAction ? 1 : 0
  }
}
