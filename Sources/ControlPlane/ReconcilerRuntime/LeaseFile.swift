import Base
public import Linux

/// Remembers the lease of a process's candidates beyond its end, so that the next process in its
/// place can end what a killed one left behind, rather than wait until it lapses.
///
/// The holder locks the file as long as it lives: who gets the lock knows that the lease in it is
/// nobody's any more. A process that only sleeps keeps its lock, and its lease.
public final class LeaseFile {
  private let file: FileDescriptor
  /// What the last holder left; nil for none.
  public let previousLease: Int64?
  /// The crash log of the processes that hold this file.
  let crashLog: CrashLog

  /// Nil where another process holds it.
  public init?(_ path: String) throws(Errno) {
    let file = try Files.open(path, [.read, .write, .create], mode: 0o600)
    guard try file.tryLock() else { return nil }
    // Positive numbers of 63 bits, as the store gives them.
    previousLease = try Int64(file.read(Self.digits, at: 0).text, radix: 16)
    self.file = file
    crashLog = CrashLog(path: path + ".crashes")
  }

  private static let digits = 16

  /// The file need not outlive the host: its leases do not.
  func save(_ lease: Int64) throws(Errno) {
    let text = String(lease, radix: 16)
    // Always as long as before: no half of it can be read.
    let padding = String(repeating: "0", count: max(0, Self.digits - text.utf8.count))
    try file.write(Bytes(padding + text), at: 0)
  }
}
