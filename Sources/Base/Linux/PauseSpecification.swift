internal import CLinux

/// A process of a few kilobytes that only sleeps and reaps, as the first of a new PID namespace. It
/// has no privilege and sees no file of the host. Only root can start one.
public struct PauseSpecification: Sendable {
  /// The files of the namespaces that it joins; nil keeps the caller's.
  public var network: String?
  public var ipc: String?
  public var uts: String?
  public var users: String?
  /// A descriptor of the caller that it keeps open as its number 0.
  public var inheritedDescriptor: Int32?

  public init() {}

  /// Makes the process and answers its pid.
  func start(at gate: inout clinux_gate) throws(Errno) -> Int32 {
    var opened: [Int32] = []
    defer { for number in opened where number >= 0 { _ = clinux_close(number) } }
    for path in [network, ipc, uts, users] {
      if let path { opened.append(try Files.open(path, .read).release()) } else { opened += [-1] }
    }
    let pause = clinux_pause(
      network: opened[0], ipc: opened[1], uts: opened[2], users: opened[3],
      kept: inheritedDescriptor ?? -1)
    // Safety: the call fills the gate and keeps no pointer.
    return try check(unsafe clinux_pause_gated(pause, &gate))
  }
}
