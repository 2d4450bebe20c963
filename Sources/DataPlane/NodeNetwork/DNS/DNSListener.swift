import Base
import EventLoop
import Linux
import NodeNetworkCore

/// The UDP socket and the TCP listener on which the DNS server receives queries.
final class DNSListener {
  private let loop: EventLoop
  private let serves: (IPAddress) -> Bool
  private let namespaces: ClientNamespaceCache
  private let receive: (Bytes, DNSClient) -> Void
  private var datagrams: UDPPort?
  private var listener: TCPListener?
  private var streams: [UInt64: (client: DNSClient, stream: DNSClientConnection)] = [:]
  private var acceptedCount: UInt64 = 0

  private static let streamsMax = 1000
  private static let streamsPerClientMax = 200
  /// The number of connections that a namespace may have even if the global limit is reached, as
  /// long as the total is below twice that limit.
  private static let reservedStreams = 100

  /// Listens on `endpoint`. Only clients that `serves` approves may keep a connection open.
  ///
  /// `inherited` is the TCP listener of a server that is being replaced. Its UDP socket is not
  /// needed, because Linux delivers datagrams to the socket that was bound last.
  init(
    on endpoint: IPEndpoint, inheriting inherited: consuming Socket?, loop: EventLoop,
    namespaces: ClientNamespaceCache, serves: @escaping (IPAddress) -> Bool,
    receive: @escaping (Bytes, DNSClient) -> Void
  ) throws(Errno) {
    (self.loop, self.namespaces) = (loop, namespaces)
    self.serves = serves
    self.receive = receive
    let address = SocketAddress(endpoint)
    let socket = try DatagramSocket.bind(to: address)
    do throws(Errno) {
      // Bind even if the address is not local yet, because the proxy makes it local and may start
      // later.
      let stream =
        if let existing = inherited.take() { existing } else {
          try Socket.listen(on: address, bindsFreely: true)
        }
      listener = try TCPListener(stream, at: address.host, loop: loop) { [weak self] in
        self?.accept($0, from: $1)
      }
    } catch .addressInUse {
      // Continue with UDP only. A server such as dnsmasq may listen on all addresses, and Linux
      // lets only UDP sockets share a port with it.
    }
    datagrams = try UDPPort(socket, loop: loop) { result in
      guard case .success(let (bytes, peer)) = result else { return }
      receive(bytes, namespaces.identifyClient(peer.endpoint, at: loop.now))
    }
  }

  var servesTCP: Bool { listener != nil }

  var hasConnections: Bool { !streams.isEmpty }

  func stopAccepting() { listener.take()?.close() }

  func send(_ response: Bytes, to client: DNSClient) throws(Errno) {
    if let number = client.connection {
      streams[number]?.stream.send(response)
    } else {
      try datagrams?.send(response, to: SocketAddress(client.endpoint))
    }
  }

  func close() {
    datagrams?.close()
    listener?.close()
    for (_, stream) in streams.values { stream.abort() }
  }

  private func hasCapacity(for client: DNSClient) -> Bool {
    let others = streams.values.lazy.map(\.client)
    let ownCount = others.count { $0.endpoint.address == client.endpoint.address }
    guard ownCount < Self.streamsPerClientMax else { return false }
    return streams.count < Self.streamsMax
      || streams.count < 2 * Self.streamsMax
        && others.count { $0.owner == client.owner } < Self.reservedStreams
  }

  private func accept(_ socket: consuming Socket, from peer: SocketAddress) {
    let sender = peer.endpoint
    let client = namespaces.identifyClient(sender, at: loop.now)
    guard serves(sender.address), hasCapacity(for: client) else { return }
    acceptedCount += 1
    let number = acceptedCount
    do {
      let stream = try DNSClientConnection(socket, peer: peer, loop: loop) { [self] query in
        receive(query, namespaces.identifyClient(sender, connection: number, at: loop.now))
      } onClose: { [self] in
        streams[number] = nil
      }
      streams[number] = (client, stream)
    } catch {
      // The kernel lacks resources for the connection. The client sees it close, and retries.
    }
  }
}
