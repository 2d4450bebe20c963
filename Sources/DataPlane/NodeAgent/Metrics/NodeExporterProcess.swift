import Base
import EventLoop
import HTTP
import Linux
import NodeAgentCore
import Transport

/// Runs the node exporter while its metrics are requested. Use it only on the loop's thread.
///
/// The exporter listens on a Unix socket, so clients reach it only through the agent, which
/// authenticates them. The socket has no name in the file system, so nothing is left behind.
final class NodeExporterProcess {
  private let directory: NodeDirectory
  private let client: HTTPClient
  private let loop: EventLoop
  private let logger: Logger
  private var watcher: ProcessWatcher?
  /// The unlinked socket file of the running exporter.
  private var socketFile: FileDescriptor?
  private var idleTimer: LoopTimer?
  /// The last failure that was logged, so that it is not repeated for each scrape.
  private var loggedFailure: String?

  private static let requestTimeout = Duration.seconds(10)
  private static let idleTimeout = Duration.seconds(600)
  private static let program = NodeExporterCommand.program

  init(directory: NodeDirectory, loop: EventLoop, logger: Logger) {
    self.directory = directory
    self.loop = loop
    self.logger = logger
    client = HTTPClient(loop: loop, settings: ChannelSettings())
  }

  /// A missing package is not an error, because the target would then be down permanently. The
  /// response has a metric that reports it.
  func relayMetrics(to stream: HTTPStreamID, of server: HTTPServer) {
    guard let executable = Process.findExecutable(Self.program, path: SubprocessResult.searchPath)
    else {
      logOnce("host metrics are unavailable; run 'apt-get install \(Self.program)' on this host")
      let metric = NodeExporterCommand.installationMetric(isInstalled: false)
      return server.respond(.ok, text: metric, on: stream)
    }
    do {
      if watcher == nil { try start(executable) }
    } catch {
      let message = "cannot start \(Self.program): \(error)"
      logOnce(message)
      return server.respond(.serviceUnavailable, text: message, on: stream)
    }
    if let idleTimer { loop.cancel(idleTimer) }
    idleTimer = loop.schedule(after: Self.idleTimeout) { [weak self] in self?.stop() }
    var endpoint = Endpoint(host: "localhost", port: 80)
    endpoint.socketPath = socketFile?.procPath
    client.send(.init("GET", "/metrics"), to: .init(endpoint), timeout: Self.requestTimeout) {
      switch $0 {
      case .success(let response):
        let metric = NodeExporterCommand.installationMetric(isInstalled: true)
        server.respond(response.status, text: response.body.text + metric, on: stream)
      case .failure(let error):
        server.respond(.serviceUnavailable, text: "\(Self.program): \(error)", on: stream)
      }
    }
  }

  func stop() {
    if let timer = idleTimer.take() { loop.cancel(timer) }
    // The signal fails only if the process has already exited.
    try? watcher?.signal(.kill)
  }

  private func start(_ executable: String) throws(Errno) {
    var command = NodeExporterCommand(
      executable: executable, nodeDirectory: directory.resolved.path)
    if Machine.userID == 0 {
      command.dropsPrivileges = true
      command.networkNamespace = try Self.hostNetworkNamespace()
    }
    let name = "node-exporter.sock"
    let listener = try Socket.listen(atPath: "\(directory.path)/\(name)")
    defer { extendLifetime(listener) }
    let parent = try Files.open(directory.path, [.read, .directory])
    socketFile = try Files.resolvePath(name, in: parent, .beneath)
    try Files.remove("\(directory.path)/\(name)")
    var specification = ProcessSpecification("/bin/sh", command.shellArguments)
    specification.environment = ["PATH=" + SubprocessResult.searchPath]
    specification.directory = "/"
    // The log is discarded, because it repeats each failed collector at every scrape. The metric
    // `node_scrape_collector_success` reports the same.
    specification.descriptors = [nil, nil, nil, listener.rawValue]
    specification.deathSignal = .kill
    let process = try Process.spawn(specification)
    do {
      watcher = try ProcessWatcher(pid: process.pid, loop: loop) { [weak self] in
        self?.handleExit(of: process)
      }
    } catch {
      try process.signal(.kill)
      _ = try process.wait()
      throw error
    }
  }

  /// Returns the network namespace of the agent's parent, unless it is the agent's own. In a
  /// single-host cluster, the supervisor gives a node a namespace without the host's interfaces.
  private static func hostNetworkNamespace() throws(Errno) -> String? {
    guard let parent = try ProcessStatus.read(pid: Machine.processID)?.parent, parent > 0 else {
      return nil
    }
    let path = "/proc/\(parent)/ns/net"
    return try Files.linkTarget(path) == Files.linkTarget("/proc/self/ns/net") ? nil : path
  }

  private func handleExit(of process: Process) {
    watcher = nil
    guard case .exited(let code)? = try? process.wait() else { return }
    logOnce(
      "\(Self.program) exited with code \(code); check that its version is at least 1.5, and that "
        + "all users can run it")
  }

  private func logOnce(_ failure: String) {
    if exchange(&loggedFailure, with: failure) != failure { logger.warn(failure) }
  }
}
