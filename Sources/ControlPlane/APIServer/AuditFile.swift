public import APIServerCore
public import Base
public import Linux

/// The file that audit log lines are appended to. Its methods block, so do not call them on an
/// event loop.
///
/// Several API servers may share one file, and another program may move it away: it is opened and
/// locked for each batch of lines.
public struct AuditFile: Sendable {
  private let path: String
  private let rotation: AuditRotation

  private static let standardOutput = "-"

  /// The path `-` means standard output.
  public init(path: String, _ rotation: AuditRotation) throws(Errno) {
    self.path = path
    self.rotation = rotation
    guard path != Self.standardOutput else { return }
    do throws(Errno) {
      try open().close()
    } catch {
      // A full disk must not prevent the start. `append` fails until there is space.
      guard error == .noSpace || error == .quotaExceeded else { throw error }
    }
  }

  private var directory: String { Files.directory(of: path) }
  private var name: String { String(path.split(byte: "/").last ?? "") }

  /// Appends complete lines, and rotates the file whenever the next line does not fit.
  public func append(_ lines: [Bytes]) throws(Errno) {
    guard path != Self.standardOutput else {
      return try StandardStream.output.write(Bytes(joining: lines))
    }
    var rest = lines[...]
    while !rest.isEmpty {
      let file = try openRotatingIfAccessDenied()
      try file.lock()
      let status = try file.status()
      // A pipe or a device has no size limit.
      guard status.kind == .file else { return try file.write(Bytes(joining: Array(rest))) }
      // Another server may have rotated the file while this one waited for the lock.
      guard Files.exists(path), try Files.status(path).inode == status.inode else { continue }
      var size = status.size
      let fitting = rest.prefix { line in
        defer { size += UInt64(line.count) }
        return size == 0 || size + UInt64(line.count) <= rotation.bytesMax
      }
      do throws(Errno) {
        try file.write(Bytes(joining: Array(fitting)))
      } catch {
        // A partial line would corrupt the next line once the disk has free space again.
        try file.truncate(to: status.size)
        throw error
      }
      rest = rest.dropFirst(fitting.count)
      if !rest.isEmpty { try rotate() }
      try file.close()
    }
  }

  private func open() throws(Errno) -> FileDescriptor {
    if !Files.exists(directory) { try Files.makeDirectories(directory) }
    return try Files.open(path, [.write, .create, .append])
  }

  /// Opens the file, and first rotates it if access is denied. logrotate may have created a new
  /// file that only root can write.
  private func openRotatingIfAccessDenied() throws(Errno) -> FileDescriptor {
    do throws(Errno) {
      return try open()
    } catch .accessDenied where (try? Files.status(path).kind) == .file {
      try rotate()
      return try open()
    }
  }

  private func rotate() throws(Errno) {
    var time = Machine.wallTime()
    while Files.exists("\(directory)/\(AuditRotation.backupName(of: name, at: time))") {
      time = WallTime(milliseconds: time.milliseconds + 1)
    }
    try Files.rename(path, to: "\(directory)/\(AuditRotation.backupName(of: name, at: time))")
    for old in rotation.expiredBackups(of: name, among: try Files.list(directory), at: time) {
      try Files.removeTree("\(directory)/\(old)")
    }
  }
}
