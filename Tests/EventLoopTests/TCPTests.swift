import Base
import EventLoop
import Linux
import Testing

@Suite struct `TCP over loopback` {
  private let loop: EventLoop

  init() throws {
    loop = try EventLoop()
  }

  private func runUntil(_ isDone: () -> Bool) -> Bool {
    loop.run(atMost: .seconds(10), until: isDone)
  }

  /// Returns a connected client and its accepted server side.
  private func pair(
    _ host: SocketHost = .loopbackV4, marks: TCPConnection.Watermarks = .standard
  ) throws -> (client: Peer, server: Peer) {
    let client = Peer()
    let server = Peer()
    let listener = try TCPListener(on: SocketAddress(host, port: 0), loop: loop) {
      [loop] socket, address in
      do {
        server.connection = try TCPConnection(
          socket, peer: address, loop: loop, delegate: server, watermarks: marks)
      } catch {
        Issue.record("\(error)")
      }
    }
    client.connection = try TCPConnection(
      to: listener.address, timeout: .seconds(5), loop: loop, delegate: client, watermarks: marks)
    #expect(runUntil { client.hasConnected && server.connection != nil })
    listener.close()
    return (client, server)
  }

  @Test(arguments: [SocketHost.loopbackV4, .loopbackV6])
  func `bytes flow in both directions, and both ends are notified of the close`(_ host: SocketHost)
    throws
  {
    let (client, server) = try pair(host)
    client.connection?.write("hello ")
    client.connection?.write("world")
    #expect(runUntil { server.received == "hello world" })
    #expect(server.connection?.peerAddress == (try client.connection?.localAddress()))
    server.connection?.write("bye")
    server.connection?.close()
    #expect(runUntil { client.hasPeerClosed })
    #expect(client.received == "bye")
    client.connection?.close()
    #expect(runUntil { client.reason != nil && server.reason != nil })
    #expect(client.reason == .peer)
    #expect(server.reason == .local)
  }

  @Test func `a half-closed side receives the peer's final bytes even while paused`() throws {
    let (client, server) = try pair()
    client.connection?.drainsInputOnClose = true
    client.connection?.pauseReading()
    client.connection?.write("question")
    client.connection?.shutdownOutput()
    #expect(runUntil { server.hasPeerClosed })
    server.connection?.write("answer")
    server.connection?.close()
    #expect(runUntil { client.reason != nil })
    #expect(server.received == "question" && client.received == "answer" && client.reason == .peer)
  }

  /// As in Go's servers, `http://0.0.0.0:2379` and `http://[::]:2379` are equivalent.
  @Test(arguments: [SocketHost.anyV4, .anyV6])
  func `a wildcard address accepts both IPv4 and IPv6 clients`(_ host: SocketHost) throws {
    var peers: [SocketAddress] = []
    let listener = try TCPListener(on: SocketAddress(host, port: 0), loop: loop) { _, peer in
      peers.append(peer)
    }
    #expect(listener.address.host == host)
    for own in [SocketHost.loopbackV4, .loopbackV6] {
      let client = Peer()
      client.connection = try TCPConnection(
        to: SocketAddress(own, port: listener.address.port), timeout: .seconds(5), loop: loop,
        delegate: client)
      #expect(runUntil { client.hasPeerClosed || client.reason != nil })
      client.connection?.abort()
    }
    #expect(peers.map(\.host) == [.loopbackV4, .loopbackV6])
    listener.close()
  }

  @Test func `a wildcard listener lets another listener bind the other IP family`() throws {
    let port = try freeAddress().port
    let all = ["0.0.0.0", "::", "::1"].compactMap { SocketHost($0) }.map {
      SocketAddress($0, port: port)
    }
    #expect(all[0].listeningFamilies(beside: [all[0]]) == .both)
    #expect(all[1].listeningFamilies(beside: all) == .addressFamilyOnly)
    #expect(all[1].listeningFamilies(beside: [SocketAddress(.anyV4, port: port &+ 1)]) == .both)
    let first = try Socket.listen(on: all[0], families: all[0].listeningFamilies(beside: all))
    let second = try Socket.listen(on: all[1], families: all[1].listeningFamilies(beside: all))
    #expect(try first.localAddress() == all[0] && second.localAddress() == all[1])
  }

  @Test func `writes in one loop iteration are sent as one segment`() throws {
    let (client, server) = try pair()
    for number in 0..<100 { client.connection?.write(Bytes("\(number),")) }
    #expect(runUntil { !server.received.isEmpty })
    #expect(server.readCount == 1)
    #expect(server.received.text == (0..<100).map { "\($0)," }.joined())
  }

  @Test func `bytes written before connecting are sent afterwards`() throws {
    let server = Peer()
    let client = Peer()
    let listener = try TCPListener(on: SocketAddress(.loopbackV4, port: 0), loop: loop) {
      [loop] socket, address in
      do {
        server.connection = try TCPConnection(
          socket, peer: address, loop: loop, delegate: server)
      } catch {
        Issue.record("\(error)")
      }
    }
    client.connection = try TCPConnection(
      to: listener.address, timeout: .seconds(5), loop: loop, delegate: client)
    client.connection?.write("early")
    #expect(runUntil { server.received == "early" })
    client.connection?.abort()
    server.connection?.abort()
    listener.close()
  }

  @Test func `a slow reader causes congestion, and then receives all bytes in order`() throws {
    let (client, server) = try pair(marks: TCPConnection.Watermarks(low: 1000, high: 100_000))
    server.connection?.pauseReading()
    var generator = PRNG(seed: 5)
    var sent = ByteBuffer()
    while client.connection?.isCongested == false {
      let part = Bytes((0..<10_000).map { _ in UInt8(truncatingIfNeeded: generator.next()) })
      client.connection?.write(part)
      sent.write(part)
      // Let the kernel accept as much as it can.
      _ = loop.run(atMost: .milliseconds(1)) { false }
    }
    #expect(client.congestions == [true])
    #expect((client.connection?.unsentCount ?? 0) > 100_000)
    let before = server.received.count
    #expect(!loop.run(atMost: .milliseconds(50)) { server.received.count > before + 65_536 })
    server.connection?.resumeReading()
    #expect(runUntil { server.received.count == sent.count })
    #expect(server.received == sent.bytes)
    #expect(client.congestions == [true, false])
    client.connection?.abort()
    #expect(runUntil { server.hasPeerClosed || server.reason != nil })
  }

  @Test func `close sends all pending output first`() throws {
    let (client, server) = try pair()
    let large = Bytes(Array(repeating: 42, count: 20_000_000))
    client.connection?.write(large)
    client.connection?.close()
    client.connection?.write("too late")
    #expect(runUntil { server.hasPeerClosed })
    #expect(server.received.count == large.count)
    server.connection?.close()
    #expect(runUntil { client.reason != nil && server.reason != nil })
  }

  @Test func `closing with unread input does not send a TCP reset`() throws {
    let (client, server) = try pair()
    // The server responds without reading what the client is still sending.
    server.connection?.pauseReading()
    client.connection?.write(Bytes(Array(repeating: 1, count: 50_000)))
    #expect(!loop.run(atMost: .milliseconds(50)) { false })
    server.connection?.write("refused")
    server.connection?.close()
    #expect(runUntil { client.hasPeerClosed || client.reason != nil })
    #expect(client.received == "refused")
    client.connection?.close()
    #expect(runUntil { client.reason != nil && server.reason != nil })
    #expect(client.reason == .peer)
  }

  @Test func `listening on a port in use fails`() throws {
    let listener = try TCPListener(on: SocketAddress(.loopbackV4, port: 0), loop: loop) { _, _ in }
    let address = listener.address
    #expect(throws: Errno.addressInUse) {
      _ = try TCPListener(on: address, loop: self.loop) { _, _ in }
    }
    listener.close()
  }

  @Test func `connecting without a listener fails with connection refused`() throws {
    let address = try freeAddress()
    let client = Peer()
    client.connection = try TCPConnection(
      to: address, timeout: .seconds(5), loop: loop, delegate: client)
    #expect(runUntil { client.reason != nil })
    #expect(client.reason == .failed(.connectionRefused))
    #expect(!client.hasConnected)
  }

  @Test func `a slow connection attempt times out`() throws {
    // A listener with a full queue drops SYNs (tcp(7)), and this one never accepts.
    let socket = try Socket.listen(on: SocketAddress(.loopbackV4, port: 0), backlog: 0)
    let address = try socket.localAddress()
    var clients: [Peer] = []
    for _ in 0..<4 {
      let client = Peer()
      client.connection = try TCPConnection(
        to: address, timeout: .milliseconds(300), loop: loop, delegate: client)
      clients.append(client)
    }
    #expect(runUntil { clients.contains { $0.reason != nil } })
    #expect(clients.compactMap(\.reason).allSatisfy { $0 == .connectTimedOut })
    for client in clients { client.connection?.abort() }
    withExtendedLifetime(socket.rawValue) {}
  }

  @Test func `an abort inside a callback is reported after the callback returns`() throws {
    let (client, server) = try pair()
    server.onReceive = {
      server.connection?.abort()
      #expect(server.reason == nil)
    }
    client.connection?.write("x")
    #expect(runUntil { server.reason != nil && client.hasPeerClosed })
    #expect(server.reason == .local)
    client.connection?.abort()
    #expect(runUntil { client.reason != nil })
  }

  @Test func `one event loop serves a hundred connections`() throws {
    var accepted: [Peer] = []
    let listener = try TCPListener(on: SocketAddress(.loopbackV4, port: 0), loop: loop) {
      [loop] socket, address in
      let peer = Peer()
      peer.onReceive = { peer.connection?.write(peer.takeReceived()) }
      do {
        peer.connection = try TCPConnection(socket, peer: address, loop: loop, delegate: peer)
      } catch {
        Issue.record("\(error)")
      }
      accepted.append(peer)
    }
    var clients: [Peer] = []
    for number in 0..<100 {
      let client = Peer()
      client.connection = try TCPConnection(
        to: listener.address, timeout: .seconds(5), loop: loop, delegate: client)
      client.connection?.write(Bytes("I am \(number)"))
      clients.append(client)
    }
    #expect(
      runUntil {
        clients.enumerated().allSatisfy { $0.element.received == Bytes("I am \($0.offset)") }
      }
    )
    for client in clients { client.connection?.abort() }
    #expect(runUntil { accepted.allSatisfy { $0.hasPeerClosed || $0.reason != nil } })
    for peer in accepted { peer.connection?.abort() }
    listener.close()
  }

  /// Returns an address with no listener.
  private func freeAddress() throws -> SocketAddress {
    let socket = try Socket.listen(on: SocketAddress(.loopbackV4, port: 0))
    return try socket.localAddress()
  }
}

/// Records the events of a connection.
private final class Peer: TCPConnectionDelegate {
  var connection: TCPConnection?
  var onReceive: () -> Void = {}
  private(set) var hasConnected = false
  private(set) var hasPeerClosed = false
  private(set) var reason: TCPCloseReason?
  private(set) var congestions: [Bool] = []
  private(set) var readCount = 0
  private var buffer = ByteBuffer()

  var received: Bytes { buffer.bytes }
  func takeReceived() -> Bytes { buffer.take() }

  func connected(_ connection: TCPConnection) { hasConnected = true }

  func received(_ bytes: Bytes, on connection: TCPConnection) {
    readCount += 1
    buffer.write(bytes)
    onReceive()
  }

  func peerClosed(_ connection: TCPConnection) { hasPeerClosed = true }
  func congestionChanged(_ connection: TCPConnection) { congestions.append(connection.isCongested) }

  func closed(_ connection: TCPConnection, because reason: TCPCloseReason) {
    self.reason = reason
    onReceive = {}
    self.connection = nil
  }
}
