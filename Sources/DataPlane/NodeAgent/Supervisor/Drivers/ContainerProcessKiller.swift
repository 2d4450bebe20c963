import Base
import Linux
import NodeAgentCore

/// Kills all remaining processes of a container: those in its main process's session, and the
/// members of its cgroup if it has one.
struct ContainerProcessKiller {
  /// The main process, or nil if none was recorded.
  let process: ProcessIdentity?
  let boot: String
  /// `cgroup.procs` files of the container.
  let groupFiles: [String]

  /// Returns false if some processes remain after `timeout`.
  func killAndWait(timeout: Duration) throws(Errno) -> Bool {
    let deadline = Machine.now() + timeout
    while true {
      let processes = try findProcesses()
      if processes.isEmpty { return true }
      guard Machine.now() < deadline else { return false }
      for target in processes { try target.signal(.kill, boot: boot) }
      _ = try processes[0].waitForExit(within: .milliseconds(50), boot: boot)
    }
  }

  private func findProcesses() throws(Errno) -> [ProcessIdentity] {
    let all = try ProcessStatus.all()
    let (members, leader) = (cgroupMemberPIDs(), sessionLeaderPID(among: all))
    return all.filter { !$0.isZombie }
      .filter { members.contains($0.pid) || $0.pid == leader || $0.session == leader }
      .map { ProcessIdentity(pid: $0.pid, startTicks: $0.startTicks, boot: boot) }
  }

  private func sessionLeaderPID(among all: [ProcessStatus]) -> Int32? {
    // After a reboot, the recorded PID belongs to another process.
    guard let process, process.boot == boot else { return nil }
    // A PID is reused only when no process has it as its session ID. So if a newer process has the
    // PID, the session is empty.
    let isReused = all.contains { $0.pid == process.pid && $0.startTicks != process.startTicks }
    return isReused ? nil : process.pid
  }

  private func cgroupMemberPIDs() -> Set<Int32> {
    Set(groupFiles.flatMap { Files.readKernelFile($0).split(byte: "\n") }.compactMap { Int32($0) })
  }
}
