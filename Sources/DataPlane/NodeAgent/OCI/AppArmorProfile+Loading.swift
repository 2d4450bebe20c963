import Base
import Linux
import NodeAgentCore

extension AppArmorProfile {
  /// Loads the default profile into the kernel, replacing the version of any other release. It
  /// waits for a child process, so no other thread may reap children at the same time.
  static func loadDefaultProfile() throws(HostOperationError) {
    guard let parser = Process.findExecutable("apparmor_parser", path: SubprocessResult.searchPath)
    else {
      throw HostOperationError(
        "apparmor_parser is not installed; install it (on Debian: apt-get install apparmor) and "
          + "restart the node agent")
    }
    let run = try SubprocessResult(
      ProcessSpecification(parser, ["--replace", "--skip-cache", "--quiet"]), input: Bytes(text),
      timeout: .seconds(60))
    guard run.hasSucceeded else {
      throw HostOperationError("apparmor_parser failed: \(run.errorSummary)")
    }
  }

  /// Selects the profile for programs that this thread, or a child that it forks, executes.
  static func selectForExec(_ name: String?) throws(Errno) {
    try Files.open("/proc/thread-self/attr/apparmor/exec", .write)
      .write(Bytes("exec \(name ?? "unconfined")"))
  }
}
