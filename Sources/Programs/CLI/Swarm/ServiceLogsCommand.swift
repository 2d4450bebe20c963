import Base
import ClusterCore
import CommandKit
import Docker
import DockerCore
import Linux

extension Command {
  static let serviceLogs = swarmSubcommand(
    "service logs SERVICE", "Print the logs of a service's tasks."
  ) { flags in
    flags.declare(
      "follow", letter: "f", .boolean, help: "stream the logs, including those of new tasks")
    flags.declare(
      "tail", letter: "n", .text, default: "all",
      help: "number of lines to show from the end of each task's log, or \"all\"")
    flags.declare(
      "since", .text,
      help: "show logs since a timestamp (2026-01-02T13:23:37Z) or a relative time (42m)")
    flags.declare("timestamps", letter: "t", .boolean, help: "show timestamps")
    flags.declare("raw", .boolean, help: "do not prefix lines with the task name")
    flags.declare("no-trunc", .boolean, help: "ignored; the output is never truncated")
  } run: { call in
    let (values, service) = (call.values, try await call.swarm.service(call.operands[0]))
    var logs = call.swarm.logs(of: service.spec, output: printLogLine)
    logs.tailLines = try values.tailLineCount()
    logs.sinceTime =
      values.isGiven("since") ? try parseTime(since: values.text("since")).rfc3339 : nil
    logs.showsTimes = values.boolean("timestamps")
    logs.prefix = { values.boolean("raw") ? "" : "\($0.pod)@\($0.node)    | " }
    if values.boolean("follow") { try await logs.follow() } else { try await logs.show() }
  }

  static func parseTime(since text: String, flag: String = "since") throws(InvalidFlagError)
    -> WallTime
  {
    if let ago = Duration(goText: text) {
      return WallTime(milliseconds: max(0, Machine.wallTime().milliseconds - ago.milliseconds))
    }
    guard let time = ["", "Z", "T00:00:00Z"].compactMap({ WallTime(rfc3339: text + $0) }).first
    else {
      throw InvalidFlagError(
        "--\(flag): expected a time such as 2026-01-02T13:23:37Z, or a duration such as 42m")
    }
    return time
  }
}

extension FlagValues {
  /// Parses Docker's `--tail` flag. Returns nil for `all`.
  func tailLineCount() throws(InvalidFlagError) -> Int? {
    if let count = UInt32(text("tail")) { return Int(count) }
    if text("tail") == "all" { return nil }
    throw InvalidFlagError("--tail: expected a number of lines, or \"all\"")
  }
}
