import Base
import Linux
import NodeAgent

extension PodDirectory {
  /// Returns the process that holds the pod's lock, or nil if there is none.
  func supervisor() throws -> Process? {
    guard try isSupervised() else { return nil }
    return try lockHolderProcess().map { Process(pid: $0.pid) }
  }
}
