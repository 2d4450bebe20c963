public import Base
import DNS
public import Linux
public import NodeAgentCore

/// Connects empty network namespaces to a node with the same links, routes and rules as pods, so
/// that the pod network can be tested without an image. All calls block.
public final class TestPodNetwork {
  private let router: NodeRouter
  private let directory: String
  private var links: [PodLink] = []

  /// The changes to the node are recorded in `directory`, so that `remove` can also undo those of
  /// an earlier process.
  public init(_ settings: NetworkSettings, directory: String) {
    router = NodeRouter(settings, nodeDirectory: directory)
    self.directory = directory
  }

  /// Adds a test pod to the node in whose network namespace the calling thread runs.
  public func addPod() throws(HostOperationError) -> TestPod {
    let empty = try mapErrnoToHostFailure(to: "create a network namespace") { () throws(Errno) in
      try Files.makeDirectories(directory)
      return try TestPod(mountPoint: directory + "/namespace", addresses: [])
    }
    let id = "t" + String(UInt32(truncatingIfNeeded: Machine.randomUInt64()), radix: 16)
    let link = PodLink(sandboxID: id, ports: [])
    links.append(link)
    let addresses = try router.connect(link, to: empty.namespacePath)
    empty.assigned.withLock { $0 = addresses }
    return empty
  }

  /// Removes all test pods, their routes and rules, and the directory.
  public func removeAllPods() throws(HostOperationError) {
    while let link = links.popLast() { try router.disconnect(link) }
    try router.removeTablesAndRoutes()
    try HostFileOperations.unmountAndRemoveTree(directory)
  }
}

/// A network namespace that has a pod's interface and addresses, but no process.
public final class TestPod: Sendable {
  fileprivate let assigned: Guarded<[IPAddress]>
  /// The only reference to the namespace, so the kernel removes the pod if this process is killed.
  private let namespace: FileDescriptor

  /// One address for each IP family, IPv4 first.
  public var addresses: [IPAddress] { assigned.withLock { $0 } }
  var namespacePath: String { namespace.procPath }

  init(mountPoint: String, addresses: [IPAddress]) throws(Errno) {
    assigned = Guarded(addresses)
    try Namespaces.create(.network, at: mountPoint)
    let namespace = try Files.open(mountPoint, .read)
    try Mounts.removeTree(mountPoint)
    self.namespace = namespace
  }

  /// Opens a TCP connection from this pod, closes it, and waits for the server to close it too.
  ///
  /// Without the wait, the server would retransmit packets to the removed pod. A node that has no
  /// pod routes left responds to them with an ICMP redirect, which makes the address unreachable
  /// for several minutes.
  public func connect(to endpoint: IPEndpoint) throws(Errno) {
    let socket = try openConnection(to: endpoint)
    defer { extendLifetime(socket) }
    try socket.shutdownWrite()
    _ = try Self.wait(for: .peerClosed, on: socket.rawValue)
  }

  public func connect(to server: TestPod, at address: IPAddress) throws(Errno) {
    let listener = try Namespaces.withNamespace(network: server.namespace.procPath) {
      () throws(Errno) in
      try Socket.listen(on: SocketAddress(SocketHost(address), port: 0))
    }
    defer { extendLifetime(listener) }
    _ = try openConnection(to: try listener.localAddress().endpoint)
  }

  /// Opens a TCP connection from the calling thread's network namespace, and closes it.
  public static func connectFromHost(to endpoint: IPEndpoint) throws(Errno) {
    _ = try NetworkDiagnosticRunner.connect(to: endpoint)
  }

  /// Sends a DNS query over UDP from this pod, and waits for any response.
  public func sendDNSQuery(_ name: String, at server: IPAddress) throws(Errno) {
    guard let name = DomainName(name) else { throw .invalid }
    let address = SocketAddress(SocketHost(server), port: 53)
    let socket = try Namespaces.withNamespace(network: namespace.procPath) { () throws(Errno) in
      try DatagramSocket.connect(to: address)
    }
    defer { extendLifetime(socket) }
    let query = DNSMessage(
      id: UInt16(truncatingIfNeeded: Machine.randomUInt64()), flags: .recursionDesired,
      question: Question(name, .a), edns: DNSMessage.EDNS())
    try socket.send(query.encoded(), to: address)
    guard let readiness = try Self.wait(for: .readable, on: socket.rawValue) else {
      throw .timedOut
    }
    if readiness.contains(.failed) { throw .connectionRefused }
  }

  func openConnection(to endpoint: IPEndpoint) throws(Errno) -> Socket {
    try Namespaces.withNamespace(network: namespace.procPath) { () throws(Errno) in
      try NetworkDiagnosticRunner.connect(to: endpoint)
    }
  }

  /// Returns nil after two seconds without an event.
  static func wait(for interest: Epoll.Readiness, on descriptor: Int32) throws(Errno)
    -> Epoll.Readiness?
  {
    try Epoll.wait(for: interest, on: descriptor, milliseconds: 2000)
  }
}
