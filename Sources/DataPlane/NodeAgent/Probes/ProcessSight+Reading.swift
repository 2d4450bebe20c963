import Linux
import NodeAgentCore

extension ProcessSight {
  /// A container with more threads is not looked through: that would hold the agent up.
  private static let threadsMax = 128

  /// Looks at a process in /proc. With its container's `group`, it can be found `resting`.
  init(of process: ProcessIdentity, boot: String, group: Cgroup? = nil) {
    // An unreadable process is left unchanged until the next check.
    self = (try? Self.read(process, boot: boot, group: group)) ?? .held
  }

  private static func read(
    _ process: ProcessIdentity, boot: String, group: Cgroup?
  ) throws(Errno) -> ProcessSight {
    guard process.boot == boot, let status = try ProcessStatus.read(pid: process.pid),
      status.startTicks == process.startTicks, !status.isZombie
    else { return .gone }
    // This holds for runc's init too, which is a fork until it executes the container's program.
    if !status.hasExecuted { return .held }
    if ["R", "D"].contains(status.state) { return .busy }
    guard let group else { return .waiting }
    let threads = group.threads
    guard (1...threadsMax).contains(threads.count) else { return .waiting }
    for thread in threads where try ProcessStatus.read(pid: thread)?.state != "S" {
      return .waiting
    }
    // One of them may have started a child, and gone to sleep, after the list was read.
    return group.threads == threads ? .resting : .waiting
  }
}
