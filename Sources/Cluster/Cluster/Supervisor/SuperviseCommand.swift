import Base
import ClusterCore
public import CommandKit
import EventLoop
import Linux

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
      try ClusterSupervisor(directory: ClusterDirectory(clusterPath(values)), loop: EventLoop())
        .run(lastSync: CompletedCertificateSync(values))
      return 0
    } catch {
      printError("supervise: \(error)")
      return error is SupervisorJobs.AlreadyRunning ? 75 : 1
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
      try Files.replace(arguments[0], with: ownPIDFileLine())
      throw Process.exec(Array(arguments.dropFirst()))
    } catch {
      printError("cannot run \(arguments[1]): \(error)")
      return 1
    }
  }
}
