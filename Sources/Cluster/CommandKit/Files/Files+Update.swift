public import Base
import ClusterCore
public import JSON
public import Linux

extension Files {
  /// Replaces a file unless it already has these contents, so that its modification time shows the
  /// last change.
  public static func update(_ path: String, to bytes: Bytes, mode: UInt32 = 0o600) throws {
    try CommandError.withContext("cannot write \(path)") {
      if exists(path), try read(path) == bytes { return }
      try makeDirectories(directory(of: path))
      try replace(path, with: bytes, mode: mode)
    }
  }

  /// Returns nil if the file is missing or is not valid JSON.
  public static func readJSON(_ path: String) throws(Errno) -> JSONValue? {
    guard exists(path) else { return nil }
    let contents = try read(path)
    return try? JSONValue(parsing: contents)
  }

  /// Waits for an exclusive lock on a file, which is created if it is missing.
  public static func acquireLock(_ path: String) throws(Errno) -> FileDescriptor {
    let lock = try open(path, [.write, .create])
    try lock.lock()
    return lock
  }
}
