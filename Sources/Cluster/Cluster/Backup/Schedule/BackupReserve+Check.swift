import ClusterCore
import CommandKit
import Linux

extension BackupDiskReserve {
  static func requireFreeSpace(writing count: Int, to path: String) throws {
    let disk = try Files.fileSystemSpace(path)
    let reserve = reservedBytes(onDiskOf: disk.totalBytes)
    // Some network file systems report no size.
    guard disk.totalBytes > 0, disk.availableBytes < reserve + UInt64(count) else { return }
    throw CommandError(
      "not enough disk space in \(path): \(formatMebibytes(disk.availableBytes)) is free, and "
        + "\(formatMebibytes(reserve)) must stay free",
      advice: "free disk space, or use another disk")
  }
}
