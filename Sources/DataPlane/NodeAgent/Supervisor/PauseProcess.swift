import Base
import Linux
import NodeAgentCore

/// A process that outlives the supervisor and only keeps one of a pod's resources alive: the shared
/// PID namespace, or a container's stdin. Its PID file is written before it is started, so the
/// process is never leaked.
struct PauseProcess {
  let file: String

  private static let exitTimeout = Duration.seconds(2)

  /// Starts the process unless it is running, and returns its PID.
  @discardableResult func ensureRunning(_ specification: PauseProcessSpecification, boot: String)
    throws(Errno) -> Int32
  {
    if let recorded = ProcessIdentity.readPIDFile(file), try recorded.isAlive(boot: boot) {
      return recorded.pid
    }
    let gated = try PausedChildProcess(specification)
    try Files.replaceUnsynced(file, with: ProcessIdentity(ofChild: gated.pid, boot: boot).line)
    return try gated.resume().pid
  }

  /// Returns a copy of the descriptor that the process keeps open, or nil if it has exited.
  func copyInheritedDescriptor(boot: String) throws(Errno) -> SharedDescriptor? {
    guard let recorded = ProcessIdentity.readPIDFile(file), try recorded.isAlive(boot: boot),
      let handle = try recorded.openProcessDescriptor(boot: boot)
    else { return nil }
    return SharedDescriptor(try handle.copyDescriptor(0))
  }

  /// Kills the process and everything in its namespace, and waits for it to exit.
  func terminate(boot: String) throws(Errno) {
    guard let recorded = ProcessIdentity.readPIDFile(file) else { return }
    try recorded.signal(.kill, boot: boot)
    guard try recorded.waitForExit(within: Self.exitTimeout, boot: boot) else { throw .timedOut }
  }
}

extension PodDirectory {
  /// The init process of the PID namespace for `shareProcessNamespace`.
  var pause: PauseProcess { PauseProcess(file: path + "/pause") }
}
