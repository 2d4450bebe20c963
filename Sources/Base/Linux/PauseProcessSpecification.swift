internal import CLinux

/// The specification of a pause process: a process of a few kilobytes that is PID 1 of a new PID
/// namespace, and only sleeps and reaps children. It has no privileges and no access to host files.
/// Only root can start one.
public struct PauseProcessSpecification: Sendable {
  /// The paths of the namespaces to join. Nil keeps the caller's namespace.
  public var network: String?
  public var ipc: String?
  public var uts: String?
  public var users: String?
  /// A descriptor of the caller that the process keeps open as its descriptor 0.
  public var inheritedDescriptor: Int32?

  public init() {}

  func spawnPaused(at gate: inout clinux_gate) throws(Errno) -> Int32 {
    var opened: [Int32] = []
    defer { for number in opened where number >= 0 { _ = clinux_close(number) } }
    for path in [network, ipc, uts, users] {
      if let path {
        opened.append(try Files.open(path, .read).releaseDescriptor())
      } else {
        opened.append(-1)
      }
    }
    let pause = clinux_pause(
      network: opened[0], ipc: opened[1], uts: opened[2], users: opened[3],
      kept: inheritedDescriptor ?? -1)
    // Safety: the call writes to `gate` and keeps no pointer.
    return try checkErrno(unsafe clinux_pause_gated(pause, &gate))
  }
}
