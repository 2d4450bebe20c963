import Base
import ClusterCore
import CommandKit
import Linux

/// Rotates the log files of a cluster's components.
///
/// Components append directly to their files, so that they do not depend on the supervisor. A
/// running component keeps its file open, so the file is copied and then truncated. The component
/// is paused between the last read and the truncation, because a line would be lost there.
struct ComponentLogs {
  let processes: ClusterProcesses

  /// The size at which `NAME.log` is rotated to `NAME.log.1`.
  private static let bytesMax: UInt64 = 10 << 20

  /// Opens the log for a process that is about to start.
  func open(_ name: String) throws -> FileDescriptor {
    let path = processes.directory.logFile(of: name)
    if try Self.isFull(path), try writers(of: name).isEmpty {
      try Files.rename(path, to: path + ".1")
    }
    return try Files.open(path, [.write, .create, .append])
  }

  /// Rotates a full log. If its process does not pause in time, nothing changes.
  func rotate(_ name: String) throws {
    let path = processes.directory.logFile(of: name)
    let temporaryPath = path + ".1.new"
    guard try Self.isFull(path) else { return }
    let log = try Files.open(path, [.read, .write])
    let copy = try Files.open(temporaryPath, [.write, .create, .truncate])
    defer { try? Files.remove(temporaryPath) }
    try Self.copyRemainder(of: log, to: copy)
    try copy.sync()
    // A process that was already stopped must stay stopped.
    let running = try writers(of: name).filter { $0.state != "T" }
    try Files.open(pauseMarkerPath(name), [.write, .create]).close()
    defer {
      for process in running { try? processes.signal(process, .continue) }
      try? Files.remove(pauseMarkerPath(name))
    }
    for process in running { try processes.signal(process, .stop) }
    // No job may run meanwhile, because it could prolong the pause.
    let wait = SupervisorJobs.awaitPause(of: running.map(HostProcess.init))
    guard try HostShell.runWithoutLoop(wait, in: processes.directory).remainingProcesses.isEmpty
    else { return }
    try Self.copyRemainder(of: log, to: copy)
    try Files.rename(temporaryPath, to: path + ".1")
    try log.truncate(to: 0)
  }

  /// Resumes a process that an earlier supervisor paused before it was killed.
  func resumePausedWriters(_ name: String) throws(Errno) {
    guard Files.exists(pauseMarkerPath(name)) else { return }
    for process in try writers(of: name) { try processes.signal(process, .continue) }
    try Files.remove(pauseMarkerPath(name))
  }

  private func pauseMarkerPath(_ name: String) -> String {
    "\(processes.directory.run)/\(name).paused"
  }

  private func writers(of name: String) throws(Errno) -> [ProcessStatus] {
    [try processes.process(name), try processes.processBeingReplaced(of: name)].compactMap(\.self)
  }

  private static func isFull(_ path: String) throws -> Bool {
    try Files.exists(path) && Files.status(path).size > bytesMax
  }

  private static func copyRemainder(
    of log: borrowing FileDescriptor, to copy: borrowing FileDescriptor
  ) throws(Errno) {
    // Stop after a short read, so that a process that logs continuously cannot keep this loop
    // running.
    while case let bytes = try log.read(1 << 20), !bytes.isEmpty {
      try copy.write(bytes)
      if bytes.count < 1 << 20 { return }
    }
  }
}
