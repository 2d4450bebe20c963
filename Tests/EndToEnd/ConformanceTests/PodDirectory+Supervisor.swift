import Base
import Linux
import NodeAgent

extension PodDirectory {
  /// The process that holds the pod's lock; nil where none does.
  func supervisor() throws -> Process? {
    guard try isSupervised() else { return nil }
    return try lockHolder().map { Process(pid: $0.pid) }
  }
}
