import Base
import Linux
import NodeAgentCore

/// Reads and writes small state files that describe mounts, links and routes. They are written in
/// place and never synced, because a power failure also removes what they describe.
enum SmallStateFile {
  static func read(at path: String) throws(HostOperationError) -> Bytes? {
    try mapErrnoToHostFailure(to: "read \(path)") { () throws(Errno) in try Files.readIfExists(path)
    }
  }

  /// Returns nil also for an incomplete or damaged file, so that the caller repeats the operation.
  static func read<Record>(
    at path: String, as decode: (Bytes) throws(PodFileError) -> Record
  ) throws(HostOperationError) -> Record? {
    guard let bytes = try read(at: path) else { return nil }
    return try? decode(bytes)
  }

  static func write(_ bytes: Bytes, at path: String) throws(HostOperationError) {
    try mapErrnoToHostFailure(to: "write \(path)") { () throws(Errno) in
      // Truncating first would lose the contents in a crash, and make ext4 flush the file at once.
      let file = try Files.open(path, [.write, .create])
      try file.write(bytes)
      try file.truncate(to: UInt64(bytes.count))
    }
  }

}
