import ClusterCore
import CommandKit
import Linux

/// The disk space that a backup must leave free for the store. It is twice the threshold at which
/// the node agent evicts pods.
enum BackupDiskReserve {
  static func requireFreeSpace(writing count: Int, to path: String) throws {
    let disk = try Files.fileSystemSpace(path)
    let reserve = min(disk.totalBytes / 10, 1 << 30)
    // Some network file systems report no size.
    guard disk.totalBytes > 0, disk.availableBytes < reserve + UInt64(count) else { return }
    throw CommandError(
      "not enough disk space in \(path): \(formatMebibytes(disk.availableBytes)) is free, and "
        + "\(formatMebibytes(reserve)) must stay free",
      advice: "free disk space, or use another disk")
  }
}
