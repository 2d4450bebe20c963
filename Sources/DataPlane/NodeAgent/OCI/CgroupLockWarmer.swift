import Base
import EventLoop
import Linux

/// Takes a wait in the kernel out of a container's start.
///
/// The first move of a process between control groups after a quiet time waits for an RCU grace
/// period, 8 to 20 ms; moves that follow soon do not. So the agent makes moves that change
/// nothing while it prepares a pod, and runc's move is not the first.
final class CgroupLockWarmer: Sendable {
  private let worker: WorkerPool
  /// The time at which the moves stop; nil while there are none.
  private let deadline = Guarded<Instant?>(nil)

  private static let warmDuration = Duration.milliseconds(25)
  /// This is less than a grace period.
  private static let pauseMilliseconds: Int32 = 6

  init() throws(Errno) {
    worker = try WorkerPool(threads: 1)
  }

  /// Keeps moving from now on for as long as runc may take to come to its own move.
  func warm() {
    let isMoving = deadline.with { deadline in
      defer { deadline = Machine.now() + Self.warmDuration }
      return deadline != nil
    }
    if !isMoving { worker.run { [self] in runNoOpMoves() } }
  }

  private func runNoOpMoves() {
    do throws(Errno) {
      var epoll = try Epoll()
      var events: [(data: UInt64, readiness: Epoll.Readiness)] = []
      let file = try Self.ownProcessFile()
      repeat {
        try Files.open(file, .write).write("0")
        try epoll.wait(milliseconds: Self.pauseMilliseconds, into: &events)
      } while !shouldStop()
    } catch {
      // The start then takes as long as it would have anyway.
      deadline.with { $0 = nil }
    }
  }

  private func shouldStop() -> Bool {
    deadline.with { deadline in
      if let due = deadline, due <= Machine.now() { deadline = nil }
      return deadline == nil
    }
  }

  /// It is looked up for each run of moves, since an administrator may have moved the agent.
  private static func ownProcessFile() throws(Errno) -> String {
    let lines = try Files.read("/proc/self/cgroup").text.utf8.split(separator: UInt8(ascii: "\n"))
    guard let mount = try ParentCgroup.discover().hierarchy.unifiedMount,
      let line = lines.last, line.starts(with: "0::".utf8)
    else { throw .notFound }
    return "\(mount)\(Substring(line.dropFirst(3)))/cgroup.procs"
  }
}
