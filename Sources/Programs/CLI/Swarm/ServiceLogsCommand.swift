import Base
import CommandKit
import Docker
import DockerCore
import Linux

extension Command {
  static let serviceLogs = swarm("service logs SERVICE", "Print the logs of a service's tasks.") {
    flags in
    flags.declare("follow", letter: "f", .boolean, help: "go on, also with new tasks")
    flags.declare("tail", letter: "n", .text, default: "all", help: "the last lines of each task")
    flags.declare(
      "since", .text, help: "a time such as 2026-01-02T13:23:37Z, or 42m for so long ago")
    flags.declare("timestamps", letter: "t", .boolean, help: "print each line's time")
    flags.declare("raw", .boolean, help: "do not name the tasks")
    flags.declare("no-trunc", .boolean, help: "no effect: nothing is shortened")
  } run: { call in
    let (values, service) = (call.values, try await call.swarm.service(call.operands[0]))
    var logs = call.swarm.logs(of: service.spec)
    logs.tailLines = UInt32(values.text("tail")).map(Int.init)
    guard logs.tailLines != nil || values.text("tail") == "all" else {
      throw BadFlag("--tail: expected a number of lines, or all")
    }
    logs.sinceTime = values.isGiven("since") ? try time(since: values.text("since")).rfc3339 : nil
    logs.showsTimes = values.boolean("timestamps")
    logs.awaitsMore = true
    logs.prefix = { values.boolean("raw") ? "" : "\($0.pod)@\($0.node)    | " }
    if values.boolean("follow") { try await logs.follow() } else { try await logs.show() }
  }

  private static func time(since text: String) throws(BadFlag) -> WallTime {
    if let ago = Duration(goText: text) {
      return WallTime(milliseconds: max(0, Machine.wallTime().milliseconds - ago.milliseconds))
    }
    guard let time = ["", "Z", "T00:00:00Z"].compactMap({ WallTime(rfc3339: text + $0) }).first
    else {
      throw BadFlag("--since: expected a time such as 2026-01-02T13:23:37Z, or a duration")
    }
    return time
  }
}
