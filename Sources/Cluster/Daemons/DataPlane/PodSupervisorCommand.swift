import Base
public import CommandKit
import EventLoop
import Linux
import NodeAgent

extension Command {
  /// A supervisor that is no copy of the template: an agent of an earlier release starts it so.
  public static let podSupervisor = Command(
    "pod-supervisor", summary: "Watch over one pod's processes (started by the node agent)."
  ) {
    var flags = FlagSet(command: "keelson pod-supervisor")
    flags.declare("folder", .text, help: "the pod's folder")
    return flags
  } run: { flags, arguments in
    runCommand(flags, arguments) { values in
      guard !values.text("folder").isEmpty else {
        complain("--folder is missing: the agent names the pod's folder")
        return 2
      }
      return supervisePod(folder: PodDirectory(values.text("folder")))
    }
  }

  /// Started by the node agent for its first pod; not for users.
  public static let supervisorTemplate = Command(
    "supervisor-template", summary: "Make the pods' supervisors (started by the node agent)."
  ) {
    var flags = FlagSet(command: "keelson supervisor-template")
    flags.declare("pods", .text, help: "the folder of the node's pods")
    flags.declare("room", .text, help: "any text: it makes room for a supervisor's command line")
    return flags
  } run: { flags, arguments in
    runCommand(flags, arguments) { values in
      guard !values.text("pods").isEmpty else {
        complain("--pods is missing: the agent names the folder of its pods")
        return 2
      }
      do throws(Errno) {
        let runc = RuncCopy()
        let folder = try SupervisorTemplate.serve(podsFolder: values.text("pods"), runc: runc)
        return folder.map { supervisePod(folder: $0, runc: runc) } ?? 0
      } catch {
        complain("supervisor-template: \(error)")
        return 74
      }
    }
  }
}

private func supervisePod(folder: PodDirectory, runc: RuncCopy = RuncCopy()) -> Int32 {
  do {
    let loop = try EventLoop()
    let logger = Logger("pod-supervisor")
    try PodSupervisor(folder: folder, runc: runc, loop: loop, logger: logger).run()
    return 0
  } catch let failure as PodSupervisor.Failure {
    complain("pod-supervisor: \(failure.message)")
    return failure.exitCode
  } catch {
    complain("pod-supervisor: \(error)")
    return 74
  }
}
