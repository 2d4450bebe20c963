import Base
import Linux
import NodeAgentCore

/// Kills everything that a container's first process left: its session, and its control group's
/// members where it has one.
struct ContainerProcessKiller {
  /// Nil where none was recorded.
  let process: ProcessIdentity?
  let boot: String
  /// `cgroup.procs` files of the container.
  let groupFiles: [String]

  /// Kills, and waits until all are dead; false where some still live after `timeout`.
  func run(timeout: Duration) throws(Errno) -> Bool {
    let deadline = Machine.now() + timeout
    while true {
      let processes = try find()
      if processes.isEmpty { return true }
      guard Machine.now() < deadline else { return false }
      for target in processes { try target.signal(.kill, boot: boot) }
      _ = try processes[0].waitForExit(within: .milliseconds(50), boot: boot)
    }
  }

  private func find() throws(Errno) -> [ProcessIdentity] {
    let all = try ProcessStatus.all()
    let (members, leader) = (groupMembers(), sessionLeader(among: all))
    return all.filter { !$0.isZombie }
      .filter { members.contains($0.pid) || $0.pid == leader || $0.session == leader }
      .map { ProcessIdentity(pid: $0.pid, startTicks: $0.startTicks, boot: boot) }
  }

  private func sessionLeader(among all: [ProcessStatus]) -> Int32? {
    // After a reboot the pids of old belong to others.
    guard let process, process.boot == boot else { return nil }
    // A pid serves again only when no process has it as its session: so where the pid now belongs
    // to a younger process, nothing of the session is left.
    let isReused = all.contains { $0.pid == process.pid && $0.startTicks != process.startTicks }
    return isReused ? nil : process.pid
  }

  private func groupMembers() -> Set<Int32> {
    var members: Set<Int32> = []
    for file in groupFiles {
      // The group may not exist yet, or may have been removed.
      guard let text = try? Files.read(file).text else { continue }
      members.formUnion(text.split(byte: "\n").compactMap { Int32($0) })
    }
    return members
  }
}
