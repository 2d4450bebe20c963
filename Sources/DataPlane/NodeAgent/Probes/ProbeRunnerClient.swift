import Base
import Linux

/// The agent's client for its `ProbeRunner`. It starts the runner for the first command, and again
/// after the runner exits. Use it only on the loop's thread.
final class ProbeRunnerClient {
  private let podsDirectory: String
  private var process: Process?

  init(podsDirectory: String) {
    self.podsDirectory = podsDirectory
  }

  private var socketPath: String { Files.directory(of: podsDirectory) + "/probes" }

  func connect() throws(Errno) -> Socket {
    if process == nil { process = try startRunnerProcess() }
    return try Socket.connect(toPath: socketPath)
  }

  func childExited(pid: Int32) {
    if process?.pid == pid { process = nil }
  }

  /// The socket is already listening, so clients need not wait for the runner to start.
  private func startRunnerProcess() throws(Errno) -> Process {
    let program = try Mounts.readOnlyView(of: "/proc/self/exe")
    let listener = try Socket.listen(atPath: socketPath)
    try Files.setMode(socketPath, 0o600)
    var specification = ProcessSpecification("/proc/self/fd/\(ProbeRunner.programDescriptor)")
    specification.arguments = ["keelson", "probe-runner", "--pods", podsDirectory]
    specification.descriptors = [nil, nil, 2, listener.rawValue, program.rawValue]
    specification.newSession = true
    specification.deathSignal = .terminate
    return try Process.spawn(specification)
  }
}
