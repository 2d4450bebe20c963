import Base
import ClusterCore
import CommandKit
import Daemons
import EventLoop
import Linux

/// Sockets through which the dashboard and the monitor, which are unprivileged, have the cluster
/// supervisor run `keelson status`. There is one socket for each output format, so that the root
/// process never parses a request.
final class StatusSocketServer {
  private let directory: ClusterDirectory
  private let loop: EventLoop
  private let logger: Logger
  private var listeners: [TCPListener] = []
  private var children: [Int32: Instant] = [:]

  private static let childrenMax = 8

  init(directory: ClusterDirectory, loop: EventLoop, logger: Logger) {
    (self.directory, self.loop, self.logger) = (directory, loop, logger)
  }

  /// Starts listening if necessary, and kills the children that have timed out.
  func listenAndKillTimedOutChildren() {
    for (pid, start) in children where loop.now - start > StatusCommandRunner.timeout {
      // The child is not reaped yet, so its PID has not been reused.
      try? Process(pid: pid).signal(.kill)
    }
    guard listeners.isEmpty, Machine.userID == 0 else { return }
    do {
      try Files.makeDirectories(StatusCommandRunner.socketDirectory(in: directory.path))
      listeners = try StatusCommandRunner.Format.allCases.map(listen)
    } catch {
      logger.warn(
        "failed to serve the cluster status to the dashboard and the monitor", ["error": error])
    }
  }

  func handleChildExit(_ pid: Int32) { children[pid] = nil }

  private func listen(for format: StatusCommandRunner.Format) throws(Errno) -> TCPListener {
    let program = StatusCommandRunner(directory: directory.path, format: format)
    let socket = try Socket.listen(atPath: program.socketPath)
    // The directory's permissions decide who can connect.
    try Files.setMode(program.socketPath, 0o666)
    return try TCPListener(socket, at: .anyV4, loop: loop) { [weak self] client, _ in
      guard let self, children.count < Self.childrenMax else { return }
      var specification = program.specification
      specification.descriptors = [nil, client.rawValue, nil]
      // If the spawn fails, the client gets an empty response and reports it as a failure.
      if let child = try? Process.spawn(specification) { children[child.pid] = loop.now }
      extendLifetime(client)
    }
  }
}
