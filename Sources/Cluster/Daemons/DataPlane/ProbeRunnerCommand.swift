import Base
public import CommandKit
import EventLoop
import Linux
import NodeAgent

extension Command {
  /// An internal command that the node agent starts for the first exec probe or hook of a
  /// container.
  public static let probeRunner = Command(
    "probe-runner", summary: "Run exec probes in containers (started by the node agent)."
  ) {
    var flags = FlagSet(command: "keelson probe-runner")
    flags.declare("pods", .text, help: "directory that contains the node's pod directories")
    return flags
  } runWithValues: { values in
    guard !values.text("pods").isEmpty else {
      printError("--pods is required; only the node agent should start this command")
      return 2
    }
    do throws(Errno) {
      try ProbeRunner(podsDirectory: values.text("pods"), loop: EventLoop()).run()
      return 0
    } catch {
      printError("probe-runner: \(error)")
      return 74
    }
  }
}
