import Base
public import CommandKit
import EventLoop
import Linux
import NodeAgent

extension Command {
  /// An internal command that the node agent starts for its first pod.
  public static let supervisorTemplate = Command(
    "supervisor-template",
    summary: "Start a supervisor process for each pod (run by the node agent)."
  ) {
    var flags = FlagSet(command: "keelson supervisor-template")
    flags.declare("pods", .text, help: "directory that contains the node's pod directories")
    flags.declare(
      "room", .text,
      help: "padding that reserves space for a pod supervisor's command line; the value is ignored")
    return flags
  } runWithValues: { values in
    guard !values.text("pods").isEmpty else {
      printError("--pods is required; only the node agent should start this command")
      return 2
    }
    do throws(Errno) {
      let runc = InMemoryRuncBinary()
      let directory = try SupervisorForkServer.serveForkRequests(
        podsDirectory: values.text("pods"), runc: runc)
      return directory.map { supervisePod(directory: $0, runc: runc) } ?? 0
    } catch {
      printError("supervisor-template: \(error)")
      return 74
    }
  }
}

private func supervisePod(directory: PodDirectory, runc: InMemoryRuncBinary)
  -> Int32
{
  do {
    let loop = try EventLoop()
    let logger = Logger("pod-supervisor")
    try PodSupervisor(directory: directory, runc: runc, loop: loop, logger: logger).run()
    return 0
  } catch let failure as PodSupervisor.Failure {
    printError("pod-supervisor: \(failure.message)")
    return failure.exitCode
  } catch {
    printError("pod-supervisor: \(error)")
    return 74
  }
}
