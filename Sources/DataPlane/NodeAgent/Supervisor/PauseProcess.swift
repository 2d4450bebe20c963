import Base
import Linux
import NodeAgentCore

/// A process that only holds something for a pod and outlives its supervisor: the shared PID
/// namespace, or a container's input. A file names it before it is let go, so it never leaks.
struct PauseProcess {
  let file: String

  private static let exitTimeout = Duration.seconds(2)

  /// Starts it unless it lives, and answers its pid.
  @discardableResult
  func ensure(_ specification: PauseSpecification, boot: String) throws(Errno) -> Int32 {
    if let recorded = ProcessIdentity.read(file), try recorded.isAlive(boot: boot) {
      return recorded.pid
    }
    let gated = try GatedProcess(specification)
    try Files.replaceUnsynced(file, with: ProcessIdentity(ofChild: gated.pid, boot: boot).line)
    return try gated.resume().pid
  }

  /// The descriptor that it keeps open; nil where it has ended.
  func heldDescriptor(boot: String) throws(Errno) -> SharedDescriptor? {
    guard let recorded = ProcessIdentity.read(file), try recorded.isAlive(boot: boot),
      let handle = try recorded.handle(boot: boot)
    else { return nil }
    return SharedDescriptor(try handle.copyDescriptor(0))
  }

  /// Kills it, with all that runs in its namespace, and waits for that.
  func terminate(boot: String) throws(Errno) {
    guard let recorded = ProcessIdentity.read(file) else { return }
    try recorded.signal(.kill, boot: boot)
    guard try recorded.waitForExit(within: Self.exitTimeout, boot: boot) else { throw .timedOut }
  }
}

extension PodDirectory {
  /// The first process of the namespace that `shareProcessNamespace` asks for.
  var pause: PauseProcess { PauseProcess(file: path + "/pause") }
}
