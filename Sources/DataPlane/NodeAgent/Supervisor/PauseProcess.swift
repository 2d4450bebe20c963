import Base
import Linux
import NodeAgentCore

/// A process that only holds something for a pod and outlives its supervisor: the shared PID
/// namespace, or a container's input. A file names it before it is let go, so it never leaks.
struct PauseProcess {
  let file: String

  private static let endLimit = Duration.seconds(2)

  /// Starts it unless it lives, and answers its pid.
  @discardableResult
  func ensure(_ specification: PauseSpecification, boot: String) throws(Errno) -> Int32 {
    if let known = ProcessIdentity.read(file), try known.isAlive(boot: boot) { return known.pid }
    let gated = try GatedProcess(specification)
    try Files.replaceUnsynced(file, with: ProcessIdentity(ofChild: gated.pid, boot: boot).line)
    return try gated.open().pid
  }

  /// The descriptor that it keeps open; nil where it has ended.
  func kept(boot: String) throws(Errno) -> SharedDescriptor? {
    guard let known = ProcessIdentity.read(file), try known.isAlive(boot: boot),
      let handle = try known.handle(boot: boot)
    else { return nil }
    return SharedDescriptor(try handle.copyDescriptor(0))
  }

  /// Kills it, with all that runs in its namespace, and waits for that.
  func end(boot: String) throws(Errno) {
    guard let known = ProcessIdentity.read(file) else { return }
    try known.signal(.kill, boot: boot)
    guard try known.awaitEnd(within: Self.endLimit, boot: boot) else { throw .timedOut }
  }
}

extension PodDirectory {
  /// The first process of the namespace that `shareProcessNamespace` asks for.
  var pause: PauseProcess { PauseProcess(file: path + "/pause") }
}
