import Base
import EventLoop
import Linux

/// Reserved disk space that is released when the node's disk is full. Stopping a pod that has
/// filled the disk requires writing its desired and observed state.
struct DiskSpaceReserve {
  let path: String
  let logger: Logger

  private static let bytes = 4 << 20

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
