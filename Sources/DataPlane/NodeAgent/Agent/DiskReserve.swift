import Base
import EventLoop
import Linux

/// Room on the node's disk that is given up when the disk is full. A pod that has filled it can
/// only be stopped by writing its orders and its record.
struct DiskReserve {
  let path: String
  let logger: Logger

  private static let bytes = 4 << 20

  /// Reserves the space, unless it is already reserved.
  func allocate() {
    if Files.exists(path) { return }
    do throws(Errno) {
      try Files.open(path, [.write, .create]).write(Bytes([UInt8](repeating: 1, count: Self.bytes)))
    } catch {
      logger.warn(
        "failed to reserve disk space; pods might fail to stop if the disk becomes full",
        ["path": path, "error": error])
      release()
    }
  }

  /// Runs a write, and runs it once more with the reserve's room if the disk is full.
  func retryingIfDiskFull(_ write: () throws(PodDirectoryError) -> Void) throws(PodDirectoryError) {
    do throws(PodDirectoryError) {
      try write()
    } catch .system(_, .noSpace) where Files.exists(path) {
      release()
      try write()
    }
  }

  private func release() {
    do throws(Errno) {
      try Files.removeTree(path)
    } catch {
      logger.warn(
        "failed to release the reserved disk space; pods might fail to stop while the disk is full",
        ["path": path, "error": error])
    }
  }
}
