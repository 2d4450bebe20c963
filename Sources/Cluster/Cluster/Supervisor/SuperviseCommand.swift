import Base
import ClusterCore
public import CommandKit
import EventLoop
import Linux
import NodeAgent
import NodeAgentCore

extension Command {
  /// An internal command that `keelson up` starts in the background.
  public static let supervise = Command(
    "supervise", summary: "Start and restart the cluster's processes (run by keelson up)."
  ) {
    var flags = FlagSet(command: "keelson supervise", environmentPrefixes: ["KEELSON_"])
    flags.declare("dir", .text, help: "cluster directory")
    CompletedCertificateSync.declareFlags(in: &flags)
    return flags
  } runWithValues: { values in
    do {
      let loop = try EventLoop()
      let directory = try ClusterDirectory(clusterPath(values))
      try ClusterSupervisor(
        directory: directory, lastSync: CompletedCertificateSync(values), loop: loop,
        logger: Logger("supervise")
      ).run()
      return 0
    } catch let failure as ClusterSupervisor.Failure {
      printError("supervise: \(failure.message)")
      if case .locked = failure { return 75 }
      return 1
    } catch {
      printError("supervise: \(error)")
      return 1
    }
  }

  /// `keelson __recorded FILE PROGRAM ...` writes a PID file as the supervisor would, and then
  /// executes the program. A static pod can therefore be found like any other cluster process.
  public static let recordPID = Command(
    ProcessTable.recordPIDCommand,
    summary: "Write this process's PID and start time to FILE, then run PROGRAM."
  ) {
    FlagSet(command: "keelson __recorded", operands: "FILE PROGRAM [ARGUMENT]...")
  } run: { flags, arguments in
    guard arguments.count >= 2 else {
      printError(flags.usage)
      return 2
    }
    do throws(Errno) {
      guard let identity = try ProcessIdentity.current() else { throw Errno.noProcess }
      try Files.replace(arguments[0], with: identity.line)
      throw Process.exec(Array(arguments.dropFirst()))
    } catch {
      printError("cannot run \(arguments[1]): \(error)")
      return 1
    }
  }
}
