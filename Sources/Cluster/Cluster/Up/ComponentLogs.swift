import Base
import Linux

/// Rotates the log files of a cluster's components.
enum ComponentLogs {
  /// The size at which `NAME.log` is rotated to `NAME.log.1`.
  static let bytesMax: UInt64 = 10 << 20

  /// Rotates a full log by copying and truncating it, because the component keeps the file open.
  /// A line that is written between the last read and the truncation is lost.
  static func rotateInPlace(_ path: String) throws(Errno) {
    guard Files.exists(path), try Files.status(path).size > bytesMax else { return }
    let log = try Files.open(path, [.read, .write])
    let copy = try Files.open(path + ".1", [.write, .create, .truncate], mode: 0o600)
    while case let bytes = try log.read(1 << 20), !bytes.isEmpty { try copy.write(bytes) }
    try log.truncate(to: 0)
  }
}
