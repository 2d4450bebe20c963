import EventLoop
import Linux
import NodeAgentCore

/// Opens connections into one pod: to its supervisor, or to ports in its network namespace.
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
    let containers = logLocator.logInfo(uid: directory.uid)?.observedState?.containers ?? []
    return containers.filter { $0.running != nil }.map(\.name)
  }

  func connectToSupervisor(for delegate: any TCPConnectionDelegate) throws(Errno) -> TCPConnection {
    try TCPConnection(local: directory.connectToStreamsSocket(), loop: loop, delegate: delegate)
  }

  /// Starts a connection from the pod's network namespace. Returns nil if no container is running.
  func connect(
    to address: SocketAddress, for delegate: any TCPConnectionDelegate
  ) throws -> TCPConnection? {
    func dial() throws(Errno) -> TCPConnection {
      try TCPConnection(
        to: address, timeout: Self.connectTimeout, loop: loop, delegate: delegate,
        watermarks: Self.watermarks)
    }
    // Only the desired state shows whether the pod uses the host network. A missing namespace does
    // not: a pod that has not started or has terminated must not give access to the host's ports.
    guard !runningContainers.isEmpty, let desiredState = try directory.readDesiredState() else {
      return nil
    }
    guard let namespace = desiredState.sandbox?.network else { return try dial() }
    return try Namespaces.withNamespace(network: namespace, dial)
  }
}
