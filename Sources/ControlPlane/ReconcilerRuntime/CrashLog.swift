import Base
import Linux
import ReconcilerKit

/// A file with one line for each crash of a component. The handler of the fatal signal appends the
/// line, so a process that is killed leaves none.
struct CrashLog {
  let path: String

  /// Returns the recorded crashes, oldest first. A log that is older than the executable is
  /// emptied, because an upgrade may have fixed their cause.
  func readRecords() throws(Errno) -> [CrashRecord] {
    guard Files.exists(path) else { return [] }
    let built = try Files.status("/proc/self/exe").modifiedNanoseconds
    guard try Files.status(path).modifiedNanoseconds >= built else {
      try Files.open(path, [.write, .truncate]).close()
      return []
    }
    return try Files.read(path).text.split(byte: "\n").compactMap { CrashRecord(String($0)) }
  }
}
