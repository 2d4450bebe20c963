import Base
import ClusterCore
import CommandKit
import Linux

/// The file in which the cluster supervisor periodically records its PID and the monotonic time.
/// No process monitors the supervisor, so the health checks read this file to detect a hang.
struct SupervisorHeartbeat {
  let directory: ClusterDirectory

  /// The heartbeat age at which the supervisor counts as hung. It allows for waits on firewall
  /// programs and locks.
  private static let timeoutSeconds: Int64 = 80

  private var path: String { directory.run + "/supervise.heartbeat" }
  private var now: Int64 { Machine.now().nanoseconds / 1_000_000_000 }

  /// Writes in place and without a sync, so that a full or slow disk causes no delay.
  func write() {
    do throws(Errno) {
      try Files.open(path, [.write, .create]).write(Bytes("\(Machine.processID) \(now) "), at: 0)
    } catch {
      remove()
    }
  }

  /// Removes the file. Without it, the supervisor counts as hung only if a signal has stopped it.
  func remove() { try? Files.remove(path) }

  func isHung(_ supervisor: ProcessStatus) -> Bool {
    if supervisor.state == "T" { return true }
    let numbers = ((try? Files.read(path).text) ?? "").split(byte: " ").compactMap { Int32($0) }
    guard numbers.count >= 2, numbers[0] == supervisor.pid else { return false }
    return now - Int64(numbers[1]) > Self.timeoutSeconds
  }
}
