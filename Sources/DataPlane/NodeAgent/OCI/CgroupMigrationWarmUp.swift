import Base
import EventLoop
import Linux

/// Removes a kernel delay from container startup.
///
/// After an idle period, the first move of a process between cgroups waits for an RCU grace period
/// (8 to 20 ms), but moves that follow soon do not. So the agent performs no-op moves while it
/// prepares a pod, and runc's move is not the first.
final class CgroupMigrationWarmUp: Sendable {
  private let worker: WorkerPool
  /// The time at which the moves stop, or nil if none are running.
  private let deadline = Guarded<Instant?>(nil)

  private static let warmDuration = Duration.milliseconds(25)
  /// Shorter than an RCU grace period.
  private static let pauseMilliseconds: Int32 = 6

  init() throws(Errno) {
    worker = try WorkerPool(threads: 1)
  }

  /// Starts or extends the no-op moves, so that they continue until runc is likely to have moved
  /// the container's process into its cgroup.
  func startOrExtendNoOpMoves() {
    let isMoving = deadline.withLock { deadline in
      defer { deadline = Machine.now() + Self.warmDuration }
      return deadline != nil
    }
    if !isMoving { worker.run { [self] in runNoOpMoves() } }
  }

  private func runNoOpMoves() {
    do throws(Errno) {
      var epoll = try Epoll()
      var events: [(data: UInt64, readiness: Epoll.Readiness)] = []
      let file = try Self.ownCgroupProcsPath()
      repeat {
        try Files.open(file, .write).write("0")
        try epoll.wait(milliseconds: Self.pauseMilliseconds, into: &events)
      } while !shouldStop()
    } catch {
      // After an error, containers simply start without this optimization.
      deadline.withLock { $0 = nil }
    }
  }

  private func shouldStop() -> Bool {
    deadline.withLock { deadline in
      if let due = deadline, due <= Machine.now() { deadline = nil }
      return deadline == nil
    }
  }

  /// Returns the `cgroup.procs` file of this process's cgroup. It is looked up for each series of
  /// moves, because an administrator may have moved the agent to another cgroup.
  private static func ownCgroupProcsPath() throws(Errno) -> String {
    let lines = try Files.read("/proc/self/cgroup").text.utf8.split(separator: UInt8(ascii: "\n"))
    guard let mount = try ParentCgroup.discover().hierarchy.unifiedMount,
      let line = lines.last, line.starts(with: "0::".utf8)
    else { throw .notFound }
    return "\(mount)\(Substring(line.dropFirst(3)))/cgroup.procs"
  }
}
