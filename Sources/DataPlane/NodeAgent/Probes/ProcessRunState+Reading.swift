import Base
import Linux
import NodeAgentCore

extension ProcessRunState {
  /// The maximum number of threads to inspect. Larger containers are skipped to avoid delays.
  private static let threadsMax = 128

  /// Reads the state of a process from /proc. With `group`, all threads of its container count.
  init(of process: ProcessIdentity, boot: String, group: Cgroup? = nil) {
    // A process whose state cannot be read counts as paused until the next check.
    self = (try? Self.read(process, boot: boot, group: group)) ?? .paused
  }

  private static func read(
    _ process: ProcessIdentity, boot: String, group: Cgroup?
  ) throws(Errno) -> ProcessRunState {
    guard process.boot == boot, let status = try ProcessStatus.read(pid: process.pid),
      status.startTicks == process.startTicks, !status.isZombie
    else { return .exited }
    // runc's init process counts as paused too: it is a fork until it executes the program.
    if !status.hasExecuted { return .paused }
    if ["R", "D"].contains(status.state) { return .busy }
    guard let group else { return .waiting }
    let threads = group.threads
    guard (1...threadsMax).contains(threads.count) else { return .waiting }
    for thread in threads {
      // Check every thread, because on an overloaded host a shell can sleep for a long time while
      // it waits for a child that is about to fail.
      guard try ProcessStatus.read(pid: thread)?.state == "S" else { return .busy }
    }
    // Also check the process's children, because an exiting child leaves the cgroup before its
    // parent wakes up.
    let children = try? Files.read("/proc/\(status.pid)/task/\(status.pid)/children").text
    let hasOthers = (children ?? "").split(byte: " ").contains { !threads.contains(Int32($0) ?? 0) }
    // A thread may have started a child and gone to sleep after the list was read.
    guard group.threads == threads else { return .busy }
    return hasOthers ? .waiting : .idle
  }
}
