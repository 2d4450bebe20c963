import Base
import Linux

/// Reaps all children of a subreaper, and notifies their watchers. Every child must be reaped,
/// because the init process of a PID namespace cannot exit while the namespace contains a zombie.
final class ChildReaper {
  private var handlers: [Int32: (ProcessExit) -> Void] = [:]
  /// The latest exits that had no watcher. A process may exit before runc has reported its PID.
  private var unclaimed: [(pid: Int32, exit: ProcessExit)] = []

  private static let unclaimedMax = 256

  /// `handler` is called once, synchronously if the child was already reaped. Otherwise it is
  /// called before the child is reaped, so if this process is killed meanwhile, its parent inherits
  /// the exit status.
  func watch(_ pid: Int32, _ handler: @escaping (ProcessExit) -> Void) {
    if let earlier = unclaimed.last(where: { $0.pid == pid }), !Files.exists("/proc/\(pid)") {
      return handler(earlier.exit)
    }
    handlers[pid] = handler
  }

  func unwatch(_ pid: Int32) {
    handlers[pid] = nil
  }

  /// Call this on SIGCHLD, on the main thread. `other` is called for children that have no watcher.
  func reapChildren(other: (Int32, ProcessExit) -> Void = { _, _ in }) {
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
