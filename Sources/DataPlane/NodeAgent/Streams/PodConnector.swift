import EventLoop
import Linux
import NodeAgentCore

/// Makes connections into one pod: to its supervisor, and within its network.
struct PodConnector {
  let directory: PodDirectory
  let loop: EventLoop
  private let logLocator: any PodLogLocator

  static let watermarks = TCPConnection.Watermarks(low: 64 << 10, high: 256 << 10)
  private static let connectTimeout = Duration.seconds(30)

  init(_ directory: PodDirectory, logLocator: any PodLogLocator, loop: EventLoop) {
    self.directory = directory
    self.logLocator = logLocator
    self.loop = loop
  }

  var runningContainers: [String] {
    (logLocator.logInfo(uid: directory.uid)?.observedState?.containers ?? []).compactMap {
      if case .running = $0.state { $0.name } else { nil }
    }
  }

  /// Returns a connection that stands already.
  func connectToSupervisor(for delegate: any TCPConnectionDelegate) throws(Errno) -> TCPConnection {
    try TCPConnection(local: directory.connectToStreams(), loop: loop, delegate: delegate)
  }

  /// Begins to connect as the pod's containers would. Returns nil where none of them runs.
  func connect(
    to address: SocketAddress, for delegate: any TCPConnectionDelegate
  ) throws -> TCPConnection? {
    func dial() throws(Errno) -> TCPConnection {
      try TCPConnection(
        to: address, timeout: Self.connectTimeout, loop: loop, delegate: delegate,
        watermarks: Self.watermarks
      )
    }
    // The orders say whether the pod shares the host's network. That a namespace is missing does
    // not: a pod that has not begun, or is over, must not open the way to the host's own ports.
    guard !runningContainers.isEmpty, let desiredState = try directory.readDesiredState() else {
      return nil
    }
    guard let namespace = desiredState.sandbox?.network else { return try dial() }
    return try Namespaces.within(network: namespace, dial)
  }
}
