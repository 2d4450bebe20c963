import Base
public import Linux

/// Persists the ID of a process's election lease, so that after a crash the next process can revoke
/// the lease instead of waiting for it to expire.
///
/// The owner locks the file while it runs, so a process that acquires the lock knows that the
/// stored lease is unused. A suspended process keeps both its lock and its lease.
public final class LeaseFile {
  private let file: FileDescriptor
  /// The lease that the previous process stored, if any.
  public let previousLease: Int64?
  /// The crash log of the processes that hold this file.
  let crashLog: CrashLog

  /// Returns nil if another process holds the lock.
  public init?(_ path: String) throws(Errno) {
    let file = try Files.open(path, [.read, .write, .create], mode: 0o600)
    guard try file.tryLock() else { return nil }
    // Lease IDs are positive 63-bit numbers.
    previousLease = try Int64(file.read(Self.digits, at: 0).text, radix: 16)
    self.file = file
    crashLog = CrashLog(path: path + ".crashes")
  }

  private static let digits = 16

  /// Writes the lease ID without syncing, because the lease does not outlive the host.
  func save(_ lease: Int64) throws(Errno) {
    let text = String(lease, radix: 16)
    // The length is fixed, so that a write never leaves part of the previous value.
    let padding = String(repeating: "0", count: max(0, Self.digits - text.utf8.count))
    try file.write(Bytes(padding + text), at: 0)
  }
}
