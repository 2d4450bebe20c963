import EventLoop
import Linux
import NodeAgentCore

/// Makes connections into one pod: to its supervisor, and within its network.
struct PodEntrance {
  let folder: PodDirectory
  let loop: EventLoop
  private let places: any LogPlaces

  static let marks = TCPConnection.Marks(low: 64 << 10, high: 256 << 10)
  private static let connectTimeout = Duration.seconds(30)

  init(_ folder: PodDirectory, places: any LogPlaces, loop: EventLoop) {
    self.folder = folder
    self.places = places
    self.loop = loop
  }

  var runningContainers: [String] {
    (places.logPlace(uid: folder.uid)?.record?.containers ?? []).compactMap {
      if case .running = $0.state { $0.name } else { nil }
    }
  }

  /// Returns a connection that stands already.
  func connectToSupervisor(for delegate: any TCPConnectionDelegate) throws(Errno) -> TCPConnection {
    try TCPConnection(local: folder.connectToStreams(), loop: loop, delegate: delegate)
  }

  /// Begins to connect as the pod's containers would. Returns nil where none of them runs.
  func connect(
    to address: SocketAddress, for delegate: any TCPConnectionDelegate
  ) throws -> TCPConnection? {
    func dial() throws(Errno) -> TCPConnection {
      try TCPConnection(
        to: address, timeout: Self.connectTimeout, loop: loop, delegate: delegate, marks: Self.marks
      )
    }
    // The orders say whether the pod shares the host's network. That a namespace is missing does
    // not: a pod that has not begun, or is over, must not open the way to the host's own ports.
    guard !runningContainers.isEmpty, let orders = try folder.orders() else { return nil }
    guard let namespace = orders.sandbox?.network else { return try dial() }
    return try Namespaces.within(network: namespace, dial)
  }
}
