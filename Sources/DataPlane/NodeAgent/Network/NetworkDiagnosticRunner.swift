import Base
import Linux
import Netlink
import NodeAgentCore
import NodeNetworkCore

/// Runs a `NetworkProbe` in the network namespace of the node or a pod. It may block for seconds.
struct NetworkDiagnosticRunner: Sendable {
  /// Nil for the node itself.
  let pod: PodDirectory?
  /// Nil if the pod uses the host network.
  let namespace: String?
  let enforcesPolicies: Bool

  private static let connectMillisecondsMax: Int32 = 2000

  func run(_ query: NetworkProbe.Kind) -> NetworkProbe.Response {
    do throws(Errno) {
      guard let namespace else { return try runInCurrentNamespace(query) }
      return try Namespaces.withNamespace(network: namespace) { () throws(Errno) in
        try runInCurrentNamespace(query)
      }
    } catch {
      return NetworkProbe.Response(failure: error.description.lowercased())
    }
  }

  private func runInCurrentNamespace(_ query: NetworkProbe.Kind) throws(Errno)
    -> NetworkProbe.Response
  {
    switch query {
    case .resolve(let name, let family):
      guard let pod else { throw .notSupported }
      return try PodNameResolver(sandbox: PodSandbox(pod), family: family).resolve(name)
    case .enforcement:
      return NetworkProbe.Response(
        failure: enforcesPolicies ? nil : "the node agent runs with --policy=off")
    case .rule(let frontend, let endpoints):
      return NetworkProbe.Response(try missingEndpoints(endpoints, of: frontend).map(\.description))
    // Connecting a datagram socket looks up the route without sending anything.
    case .route(let address):
      _ = try DatagramSocket.connect(to: SocketAddress(SocketHost(address), port: 9))
    case .forwarding(let family):
      let path = "/proc/sys/net/" + (family == .v4 ? "ipv4/ip_forward" : "ipv6/conf/all/forwarding")
      let isOff = try Files.read(path).text.hasPrefix("0")
      return NetworkProbe.Response(
        failure: isOff ? "to enable forwarding, write 1 to \(path) on that node" : nil)
    case .listeners(let transport):
      return NetworkProbe.Response(try Self.listeningEndpoints(of: transport).map(\.description))
    case .connect(let endpoint): _ = try Self.connect(to: endpoint)
    }
    return NetworkProbe.Response()
  }

  /// Returns the listening sockets in the network namespace of the calling thread.
  static func listeningEndpoints(of transport: IPProtocol) throws(Errno) -> [IPEndpoint] {
    let path = "/proc/thread-self/net/" + transport.description.lowercased()
    let texts = try [path, path + "6"].filter(Files.exists).map(Files.read)
    return texts.flatMap { ListeningSocketParser.parseEndpoints(in: $0.text, of: transport) }
  }

  static func connect(to endpoint: IPEndpoint) throws(Errno) -> Socket {
    let socket = try Socket.connect(to: SocketAddress(endpoint))
    guard
      try Epoll.wait(for: .writable, on: socket.rawValue, milliseconds: connectMillisecondsMax)
        != nil
    else { throw .timedOut }
    try socket.throwPendingError()
    return socket
  }

  // MARK: - Rules

  private func missingEndpoints(_ expected: [IPEndpoint], of frontend: Frontend) throws(Errno)
    -> [IPEndpoint]
  {
    var kernel = try NetlinkSocket(.netfilter)
    func readSetElements(_ set: String) throws(Errno) -> [NFTElement] {
      let request = NFTQuery.elementsRequest(
        of: set, in: NFTablesPlan.tableName(for: .nftables),
        family: frontend.endpoint.address.family)
      return try ignoringErrno(.notFound) { () throws(Errno) in
        Array(try kernel.dump(request, ignoringChanges: true, NFTElement.decodeAll).joined())
      } ?? []
    }
    let sets = NFTablesPlan.lookupSets
    let missing = NFTablesPlan.missingEndpoints(
      expected, of: frontend, served: try readSetElements(sets.served),
      endpoints: try readSetElements(sets.endpoints))
    guard Files.exists(IPVSProcFileParser.path) else { return missing }
    let text = try Files.read(IPVSProcFileParser.path)
    let key = IPVSService.Key(frontend.endpoint, frontend.transport)
    guard let destinations = try? IPVSProcFileParser.destinations(in: text)[key] ?? [] else {
      throw .badMessage
    }
    return missing.filter { endpoint in
      !destinations.contains { $0.endpoint == endpoint && $0.weight > 0 }
    }
  }
}
