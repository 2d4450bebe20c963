import Base
import CommandKit

extension FlagValues {
  /// Returns the PID of the process that `--take-over` names, or nil without that flag.
  func predecessor() throws(BadFlag) -> Int32? {
    guard isGiven("take-over") else { return nil }
    guard let pid = Int32(exactly: integer("take-over")), pid > 0 else {
      throw BadFlag("--take-over: expected a process ID")
    }
    return pid
  }
}
