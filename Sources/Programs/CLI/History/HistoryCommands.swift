import APIServerCore
import Base
import CLICore
import ClusterCore
import CommandKit

extension Command {
  static let history = Command(
    "history", summary: "Show what changed in the cluster, and who changed it.", operands: .objects
  ) {
    var flags = FlagSet.historyFlags("history", operands: "[KIND | KIND/NAME]")
    flags.declare("since", .text, help: "show changes after this point: \(HistoryQuery.pointHelp)")
    flags.declare("until", .text, help: "show changes up to this point")
    flags.declare("user", .text, help: "show only the changes by this user")
    flags.declare(
      "no-controllers", .boolean,
      help:
        "hide the changes by built-in controllers; the default for a table of all kinds and users")
    flags.declare("limit", .text, help: "maximum number of changes, up to 10000 (default 100)")
    flags.declare("diff", .boolean, help: "show every changed field; the default for KIND/NAME")
    flags.declare("purge", .boolean, help: "permanently erase the earlier versions of KIND/NAME")
    flags.declare("yes", letter: "y", .boolean, help: "with --purge: do not ask for confirmation")
    return flags
  } runAsync: { values, loop in
    let filters = ["since", "until", "user", "limit"]
    var query = try HistoryQuery(values, passing: filters, loop: loop)
    if values.boolean("purge") {
      guard query.isOfOneObject, !filters.contains(where: values.isGiven) else {
        throw InvalidFlagError(
          "--purge erases the whole history of one object; specify only KIND/NAME")
      }
      return try await purgeHistory(query, values)
    }
    let isOverview =
      values.operands.isEmpty
      && !["user", "output", "no-controllers"].contains(where: values.isGiven)
    if isOverview || values.boolean("no-controllers") {
      query.parameters["controllers"] = "false"
    }
    let showsFields = values.isGiven("diff") ? values.boolean("diff") : query.isOfOneObject
    try values.printReport(
      .changesReport(
        await query.send(.changes), showsObjects: !query.isOfOneObject, showsFields: showsFields
      ),
      ifEmpty: "No changes found among the objects that you may read.")
    return 0
  }

  static let diff = Command(
    "diff", summary: "Compare the cluster's objects at two points in time.", operands: .objects
  ) {
    var flags = FlagSet.historyFlags("diff", operands: "[KIND | KIND/NAME] --from POINT")
    flags.declare("from", .text, help: "the earlier point: \(HistoryQuery.pointHelp)")
    flags.declare("to", .text, help: "the later point (default: now)")
    return flags
  } runAsync: { values, loop in
    guard values.isGiven("from") else {
      throw InvalidFlagError(
        "specify --from, such as --from 1h; to compare files with the cluster, use 'keelson plan'")
    }
    let query = try HistoryQuery(values, passing: ["from", "to"], loop: loop)
    try values.printReport(
      .diffReport(await query.send(.diff)),
      ifEmpty: "No differences among the objects that you may read.")
    return 0
  }

  static let blame = Command(
    "blame", summary: "Show who last changed each field of an object.", operands: .objects
  ) {
    .historyFlags("blame", operands: "KIND/NAME")
  } runAsync: { values, loop in
    let query = try HistoryQuery(values, passing: [], loop: loop)
    try values.printReport(
      .blameReport(await query.send(.blame)), ifEmpty: "The object has no fields.")
    return 0
  }

  private static func purgeHistory(_ query: HistoryQuery, _ values: FlagValues) async throws
    -> Int32
  {
    let name = values.operands.joined(separator: "/")
    if !values.boolean("yes") {
      try requireConfirmation(
        "the purge", which: "permanently erases the earlier versions of \(name)")
    }
    _ = try await query.send(.purge)
    printOutput("Purged the history of \(name).")
    return 0
  }
}
