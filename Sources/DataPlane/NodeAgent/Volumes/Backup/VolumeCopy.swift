import Base
import Linux
import NodeAgentCore

/// A local copy of one volume, made in steps so that its pods are frozen only for the last changes.
/// Every call blocks.
protocol VolumeCopy {
  /// Copies as much as possible while the pods are writing.
  func copyWhileRunning() throws(HostOperationError)
  /// Copies the rest. No process may write to the volume.
  func copyWhileFrozen(deadline: Instant) throws(HostOperationError)
  /// Makes the files of the copy readable.
  func makeReadable() throws(HostOperationError)
}

extension FileSystemSpace {
  /// The space that temporary copies must leave free, because a full disk causes evictions.
  var reservedBytes: UInt64 { min(totalBytes / 10, 1 << 30) }
}

extension Files {
  /// Throws if writing `count` bytes to the disk of `path` would use its `reservedBytes`.
  static func requireSpace(_ count: UInt64, for path: String) throws(Errno) {
    let disk = try fileSystemSpace(path)
    if disk.availableBytes < disk.reservedBytes + count { throw .noSpace }
  }
}
