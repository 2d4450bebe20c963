import Base
import CLICore
import CommandKit
import EventLoop
import JSON
import KubeClientCore
import Objects

extension Command {
  static let undo = Command(
    "undo", summary: "Revert changes, and restore deleted objects.", operands: .objects
  ) {
    var flags = FlagSet.ofHistory("undo", operands: "[KIND | KIND/NAME]")
    flags.declare(
      "since", .text, help: "revert all changes after this point: \(HistoryQuery.pointHelp)")
    flags.declare("user", .text, help: "revert only the changes by this user")
    flags.declare("revision", .text, help: "revert the change that was made at this revision")
    flags.declare("id", .text, help: "revert an earlier undo")
    flags.declare("dry-run", .boolean, help: "show the preview, and change nothing")
    flags.declare("yes", letter: "y", .boolean, help: "do not ask for confirmation")
    flags.declare("force", .boolean, help: "overwrite later changes that conflict")
    flags.declare(
      "timeout", .duration, default: "2m",
      help: "how long to wait for a deletion to finish, or for a volume to be recovered")
    return flags
  } run: { flags, arguments in
    runCommand(flags, arguments) { values in onLoop { try await undo(values, loop: $0) } }
  }

  /// Returns 1 unless everything that was selected has been reverted.
  private static func undo(_ values: FlagValues, loop: EventLoop) async throws -> Int32 {
    try checkUndoFlags(values)
    let query = try HistoryQuery(values, passing: ["since", "user", "revision", "id"], loop: loop)
    guard query.isOfOneObject || ["since", "revision", "id"].contains(where: values.isGiven) else {
      throw BadFlag(
        "specify what to undo: KIND/NAME, --since, --revision or --id; see 'keelson help undo'")
    }
    let isJSON = values.text("output") == "json"
    let log: @Sendable (String) -> Void = { isJSON ? complain($0) : say($0) }
    var run = UndoRun(
      query: query, isForced: values.boolean("force"), timeout: values.duration("timeout"), log: log
    )
    let plan = try await run.prepare()
    let count = plan.at("steps").elements.count
    let problems = plan.texts("problems")
    if count == 0, problems.isEmpty { log("Nothing to undo.") }
    say(isJSON ? preview(plan).text(.indented) : Report.undo(plan))
    let rejections = try await run.check(plan)
    for rejection in rejections { complain(Report.line("Refused in a dry run: \(rejection)")) }
    if values.boolean("dry-run") { return problems.isEmpty && rejections.isEmpty ? 0 : 1 }
    if count > 0, !values.boolean("yes") {
      try confirm("the undo", which: "changes \(count == 1 ? "1 object" : "\(count) objects")")
    }
    let failures = try await run.perform(plan)
    if !run.written.isEmpty {
      log("To revert this undo, run: keelson undo --id \(plan.text("id"))")
    }
    for failure in (count > 0 ? problems : []) + failures {
      complain(Report.line("Not undone: \(failure)"))
    }
    return problems.isEmpty && failures.isEmpty ? 0 : 1
  }

  private static func checkUndoFlags(_ values: FlagValues) throws(BadFlag) {
    guard ["", "json"].contains(values.text("output")) else {
      throw BadFlag("--output: expected json")
    }
    let given = ["revision", "id", "since", "user"].filter(values.isGiven)
    if given.count > 1, given[0] != "since" {
      throw BadFlag("--\(given[0]) cannot be combined with --\(given[1])")
    }
    let isScoped =
      ["namespace", "user"].contains(where: values.isGiven) || values.boolean("all-namespaces")
      || values.operands.joined(separator: "/").contains(byte: "/")
    guard isScoped || !values.isGiven("since") else {
      throw BadFlag("--since needs KIND/NAME, -n or --user; for the whole cluster, add -A")
    }
  }

  /// Leaves out the request bodies, which contain the values of Secrets.
  private static func preview(_ plan: JSONValue) -> JSONValue {
    var json = plan.object?.without("tag", "until", "terminating", "recovering") ?? JSONObject()
    json["steps"] = .array(plan.at("steps").elements.map { $0.merging(["request": .null]) })
    return .object(json)
  }
}
