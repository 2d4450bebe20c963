import Base
import CLICore
import ClusterCore
import ClusterHistory
import CommandKit
import EventLoop
import JSON

extension Command {
  static let undo = Command(
    "undo", summary: "Revert changes, and restore deleted objects.", operands: .objects
  ) {
    var flags = FlagSet.historyFlags("undo", operands: "[KIND | KIND/NAME]")
    flags.declare(
      "since", .text, help: "revert all changes after this point: \(HistoryQuery.pointHelp)")
    flags.declare("user", .text, help: "revert only the changes by this user")
    flags.declare("revision", .text, help: "revert the change that was made at this revision")
    flags.declare("id", .text, help: "revert an earlier undo")
    flags.declare("dry-run", .boolean, help: "show the preview, and change nothing")
    flags.declare("yes", letter: "y", .boolean, help: "do not ask for confirmation")
    flags.declare(
      "force", .boolean, help: "accept conflicts: overwrite later changes, delete volumes")
    flags.declare(
      "wait", .boolean, default: "true", help: "wait until what was ready before is ready again")
    flags.declare(
      "timeout", .duration, default: "2m",
      help: "how long to wait for deletions, unavailable webhooks, volumes and pods")
    return flags
  } runAsync: { values, loop in
    try await undo(values, loop: loop)
  }

  /// Returns 1 unless everything that was selected has been reverted.
  private static func undo(_ values: FlagValues, loop: EventLoop) async throws -> Int32 {
    try checkUndoFlags(values)
    let query = try HistoryQuery(values, passing: ["since", "user", "revision", "id"], loop: loop)
    guard query.isOfOneObject || ["since", "revision", "id"].contains(where: values.isGiven) else {
      throw InvalidFlagError(
        "specify what to undo: KIND/NAME, --since, --revision or --id; see 'keelson help undo'")
    }
    let isJSON = values.text("output") == "json"
    let log: @Sendable (String) -> Void = { isJSON ? printError($0) : printOutput($0) }
    var client = UndoClient(query: query, log: log)
    client.options.isForced = values.boolean("force")
    client.options.waitsUntilReady = values.boolean("wait")
    client.options.timeout = values.duration("timeout")
    let plan = try await client.prepareFirstPlan()
    let count = Set((plan.steps + plan.deferred).map(\.objectPath)).count
    if count == 0, plan.problems.isEmpty { log("Nothing to undo.") }
    printOutput(
      isJSON ? plan.preview.text(.indented) : CommandOutput.formatUndoPreview(plan.preview))
    let rejections = try await client.validatePlan(plan)
    for rejection in rejections {
      printError(CommandOutput.singleLine("Refused in a dry run: \(rejection)"))
    }
    if values.boolean("dry-run") || count == 0 && !plan.problems.isEmpty {
      return plan.problems.isEmpty && rejections.isEmpty && !plan.predictsFailure ? 0 : 1
    }
    if count > 0, !values.boolean("yes") {
      try requireConfirmation(
        "the undo", which: "changes \(count == 1 ? "1 object" : "\(count) objects")")
    }
    let failures = try await client.perform(plan)
    for failure in failures { printError(CommandOutput.singleLine("Not undone: \(failure)")) }
    return failures.isEmpty ? 0 : 1
  }

  private static func checkUndoFlags(_ values: FlagValues) throws(InvalidFlagError) {
    guard ["", "json"].contains(values.text("output")) else {
      throw InvalidFlagError("--output: expected json")
    }
    let given = ["revision", "id", "since", "user"].filter(values.isGiven)
    if given.count > 1, given[0] != "since" {
      throw InvalidFlagError("--\(given[0]) cannot be combined with --\(given[1])")
    }
    let isScoped =
      ["namespace", "user"].contains(where: values.isGiven) || values.boolean("all-namespaces")
      || values.operands.joined(separator: "/").contains(byte: "/")
    guard isScoped || !values.isGiven("since") else {
      throw InvalidFlagError("--since needs KIND/NAME, -n or --user; for the whole cluster, add -A")
    }
  }
}
