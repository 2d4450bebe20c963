import Base
import Linux

/// Reaps every child of a subreaper, and tells those who wait for one. No child may be left out:
/// the first process of a PID namespace cannot end while another one in it is a zombie.
final class ChildReaper {
  private var handlers: [Int32: (ProcessExit) -> Void] = [:]
  /// The latest ends that nobody waited for: a process may end before runc has told its pid.
  private var unclaimed: [(pid: Int32, exit: ProcessExit)] = []

  private static let unclaimedMax = 256

  /// `handler` runs once, and within this call if the child was reaped already. Else it runs before
  /// the child is reaped: if this process is killed meanwhile, its own parent inherits the end.
  func watch(_ pid: Int32, _ handler: @escaping (ProcessExit) -> Void) {
    if let earlier = unclaimed.last(where: { $0.pid == pid }), !Files.exists("/proc/\(pid)") {
      return handler(earlier.exit)
    }
    handlers[pid] = handler
  }

  func unwatch(_ pid: Int32) {
    handlers[pid] = nil
  }

  /// To be called on SIGCHLD, on the main thread. `other` hears of the children that nobody
  /// watches.
  func reap(other: (Int32, ProcessExit) -> Void = { _, _ in }) {
    while let (child, exit) = Process.peekExitedChild() {
      if let handler = handlers.removeValue(forKey: child.pid) {
        handler(exit)
      } else {
        unclaimed = unclaimed.suffix(Self.unclaimedMax - 1) + [(child.pid, exit)]
        other(child.pid, exit)
      }
      do throws(Errno) {
        _ = try child.wait()
      } catch {
        precondition(error == .noChild, "a child cannot be waited for: \(error)")
      }
    }
  }
}
