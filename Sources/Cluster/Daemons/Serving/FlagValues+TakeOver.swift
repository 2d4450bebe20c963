import Base
import ClusterCore
import CommandKit

extension FlagValues {
  func predecessorPID() throws(InvalidFlagError) -> Int32? {
    guard isGiven("take-over") else { return nil }
    guard let pid = Int32(exactly: integer("take-over")), pid > 0 else {
      throw InvalidFlagError("--take-over: expected a process ID")
    }
    return pid
  }
}
