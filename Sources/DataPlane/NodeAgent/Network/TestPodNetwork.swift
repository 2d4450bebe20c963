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

  /// `directory` records the changes to the node. `remove` also undoes those of an earlier process.
  public init(_ settings: NetworkSettings, directory: String) {
    router = NodeRouter(settings, nodeFolder: directory)
    self.directory = directory
  }

  /// Adds a test pod to the node in whose network namespace the calling thread runs.
  public func addPod() throws(HostFailure) -> TestPod {
    let pod = try trying(to: "create a network namespace") { () throws(Errno) in
      try Files.makeFolders(directory)
      return try TestPod(mountPoint: directory + "/namespace")
    }
    let id = "t" + String(UInt32(truncatingIfNeeded: Machine.randomWord()), radix: 16)
    let link = PodLink(sandboxID: id, ports: [])
    links.append(link)
    pod.addresses = try router.connect(link, to: pod.namespace.procPath)
    return pod
  }

  /// Removes all test pods, their routes and rules, and the directory.
  public func remove() throws(HostFailure) {
    while let link = links.popLast() { try router.disconnect(link) }
    try router.removeAll()
    try trying(to: "remove \(directory)") { () throws(Errno) in try Mounts.removeTree(directory) }
  }
}

/// A network namespace that has a pod's interface and addresses, but no process.
public final class TestPod {
  /// One address for each IP family, IPv4 first.
  public fileprivate(set) var addresses: [IPAddress] = []
  /// The only reference to the namespace, so the kernel removes the pod if this process is killed.
  fileprivate let namespace: FileDescriptor

  fileprivate init(mountPoint: String) throws(Errno) {
    try Namespaces.make(.network, at: mountPoint)
    let namespace = try Files.open(mountPoint, .read)
    try Mounts.removeTree(mountPoint)
    self.namespace = namespace
  }

  /// Opens a TCP connection from this pod, and closes it.
  public func connect(to endpoint: IPEndpoint) throws(Errno) {
    try Namespaces.within(network: namespace.procPath) { () throws(Errno) in
      try Self.connectFromHost(to: endpoint)
    }
  }

  /// Opens a TCP connection from this pod to a temporary listener in `server`.
  public func connect(to server: TestPod, at address: IPAddress) throws(Errno) {
    let listener = try Namespaces.within(network: server.namespace.procPath) { () throws(Errno) in
      try Socket.listen(on: SocketAddress(SocketHost(address), port: 0))
    }
    defer { extendLifetime(listener) }
    try connect(to: try listener.localAddress().endpoint)
  }

  /// Opens a TCP connection from the calling thread's network namespace, and closes it.
  public static func connectFromHost(to endpoint: IPEndpoint) throws(Errno) {
    try NetworkInspector.connect(to: endpoint)
  }

  /// Sends a DNS query over UDP from this pod, and waits for any response.
  public func query(_ name: String, at server: IPAddress) throws(Errno) {
    guard let name = DomainName(name) else { throw .invalid }
    let address = SocketAddress(SocketHost(server), port: 53)
    let socket = try Namespaces.within(network: namespace.procPath) { () throws(Errno) in
      try DatagramSocket.connect(to: address)
    }
    defer { extendLifetime(socket) }
    let query = DNSMessage(
      id: UInt16(truncatingIfNeeded: Machine.randomWord()), flags: .recursionDesired,
      question: Question(name, .a), edns: DNSMessage.EDNS())
    try socket.send(query.encoded(), to: address)
    var epoll = try Epoll()
    var events: [(data: UInt64, readiness: Epoll.Readiness)] = []
    try epoll.add(socket.rawValue, .readable, data: 0)
    try epoll.wait(milliseconds: 2000, into: &events)
    guard let event = events.first else { throw .timedOut }
    if event.readiness.contains(.failed) { throw .connectionRefused }
  }
}
