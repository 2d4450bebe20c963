import Base
import EventLoop
import HTTP
import Linux
import Testing
import Transport

@Suite struct `gRPC over loopback` {
  private func client(
    of server: EchoServer, _ settings: GRPCClientSettings = GRPCClientSettings()
  ) -> GRPCClient {
    GRPCClient(server.endpoint, loop: server.loop, settings: settings)
  }

  private func wait(_ server: EchoServer, _ isDone: () -> Bool) {
    let isInTime = server.loop.run(atMost: .seconds(20), until: isDone)
    #expect(isInTime, "still waiting")
  }

  @Test func `a unary call receives a response`() throws {
    let server = try EchoServer(loop: EventLoop())
    let client = client(of: server)
    var outcome: Result<Bytes, GRPCCallError>?
    client.startUnaryCall("/test.Echo/Unary", "ping", timeout: .seconds(10)) { outcome = $0 }
    wait(server) { outcome != nil }
    #expect(outcome == .success("ping"))
  }

  @Test func `a thousand calls in flight share one connection`() throws {
    let server = try EchoServer(loop: EventLoop())
    let client = client(of: server)
    var responses: [Int: Bytes] = [:]
    for number in 0..<1000 {
      let request = Bytes("request \(number)")
      client.startUnaryCall("/test.Echo/Unary", request, timeout: .seconds(20)) { outcome in
        guard case .success(let response) = outcome else { return }
        responses[number] = response
      }
    }
    wait(server) { responses.count == 1000 }
    for number in 0..<1000 { #expect(responses[number] == Bytes("request \(number)")) }
    #expect(server.server.metrics.connectionsAccepted == 1)
  }

  @Test func `a message of many megabytes is transferred in both directions`() throws {
    var limits = HTTPServerLimits()
    limits.messageBytesMax = 32 << 20
    let server = try EchoServer(loop: EventLoop(), limits: limits)
    let client = client(of: server)
    var generator = PRNG(seed: 7)
    // The length is prime, so that no two frames are equal.
    let block = (0..<100_003).map { _ in UInt8(truncatingIfNeeded: generator.next()) }
    let request = Bytes((0..<200).reduce(into: [UInt8]()) { all, _ in all += block })
    var outcome: Result<Bytes, GRPCCallError>?
    client.startUnaryCall("/test.Echo/Unary", request, timeout: .seconds(20)) { outcome = $0 }
    wait(server) { outcome != nil }
    #expect(outcome == .success(request))
  }

  @Test func `a message over the size limit is rejected with RESOURCE_EXHAUSTED`() throws {
    var limits = HTTPServerLimits()
    limits.messageBytesMax = 1000
    let server = try EchoServer(loop: EventLoop(), limits: limits)
    let client = client(of: server)
    var outcome: Result<Bytes, GRPCCallError>?
    let request = Bytes(Array(repeating: 1, count: 1001))
    client.startUnaryCall("/test.Echo/Unary", request, timeout: .seconds(10)) { outcome = $0 }
    wait(server) { outcome != nil }
    guard case .failure(.status(let status)) = outcome else {
      Issue.record("no status: \(String(describing: outcome))")
      return
    }
    #expect(status.code == GRPCStatusCode.resourceExhausted.rawValue)
  }

  @Test func `partial messages on all streams share one memory limit`() throws {
    var limits = HTTPServerLimits()
    // Ten streams fit whether or not their prefixes count.
    limits.bufferedBytesMax = 1_050_000
    let server = try EchoServer(loop: EventLoop(), limits: limits)
    var http2 = HTTP2Connection(role: .client)
    let client = try RawClient(to: server.address, loop: server.loop)
    var events: [HTTP2Event] = []
    for _ in 0..<30 {
      guard let stream = http2.openStream() else { break }
      let path: Bytes = stream % 4 == 1 ? "/test.Echo/Unary" : "/echo"
      var fields = GRPCRequest.headers(path: path, authority: "a", scheme: "http")
      if path == "/echo" {
        fields = [":method": "POST", ":scheme": "http", ":path": path, ":authority": "a"]
      }
      http2.sendHeaders(stream: stream, fields, endStream: false)
      // The prefix declares a message of 100,000 bytes, and the last byte is missing.
      var part = ByteBuffer()
      part.write(0)
      part.write(bigEndian: UInt32(100_000))
      part.write(Bytes(Array(repeating: 1, count: 99_999)))
      http2.sendData(stream: stream, part.take(), endStream: false)
    }
    var resets = 0
    let seesResets = server.loop.run(atMost: .seconds(10)) {
      http2.receive(client.take(), into: &events)
      while let output = http2.takeOutput(into: &events) { client.connection?.write(output) }
      for case .reset(_, let code) in events where code == .enhanceYourCalm { resets += 1 }
      events.removeAll()
      return resets == 20
    }
    #expect(seesResets, "\(resets) resets")
    #expect(server.closedCalls.count >= 8)
    client.connection?.abort()
    wait(server) { server.server.connectionCount == 0 }
  }

  @Test func `a stream delivers its messages in order, followed by the status`() throws {
    let server = try EchoServer(loop: EventLoop())
    let client = client(of: server)
    var received: [Bytes] = []
    var end: GRPCCallError??
    let call = client.startCall("/test.Echo/Stream", timeout: nil) { event in
      switch event {
      case .opened, .writable: break
      case .message(let message): received.append(message)
      case .ended(let error): end = .some(error)
      }
    }
    for number in 0..<100 { call.send(Bytes("message \(number)")) }
    wait(server) { received.count == 100 }
    #expect(end == nil)
    call.send("last")
    call.halfClose()
    wait(server) { end != nil }
    #expect(end == .some(nil))
    #expect(received == (0..<100).map { Bytes("message \($0)") } + ["last"])
  }

  @Test func `a call to an unknown method fails with a status and a message`() throws {
    let server = try EchoServer(loop: EventLoop())
    let client = client(of: server)
    var outcome: Result<Bytes, GRPCCallError>?
    client.startUnaryCall("/test.Echo/Nothing", "x", timeout: .seconds(10)) { outcome = $0 }
    wait(server) { outcome != nil }
    let status = GRPCStatus(.unimplemented, "unknown method: 100 % new")
    #expect(outcome == .failure(.status(status)))
  }

  @Test func `a call without a response ends at its deadline on both sides`() throws {
    let server = try EchoServer(loop: EventLoop())
    let client = client(of: server)
    var outcome: Result<Bytes, GRPCCallError>?
    client.startUnaryCall("/test.Echo/Never", "x", timeout: .milliseconds(200)) { outcome = $0 }
    wait(server) { outcome != nil && !server.closedCalls.isEmpty }
    #expect(outcome == .failure(.deadlineExceeded(wasSent: true)))
    #expect(server.closedCalls == [EchoServer.Tag.never])
  }

  @Test func `the server is notified of a canceled streaming call`() throws {
    let server = try EchoServer(loop: EventLoop())
    let client = client(of: server)
    var end: GRPCCallError??
    let call = client.startCall("/test.Echo/Stream", timeout: nil) { event in
      if case .ended(let error) = event { end = .some(error) }
    }
    call.send("hello")
    wait(server) { server.receivedBytes == 5 }
    call.cancel()
    #expect(end == .some(.cancelled))
    wait(server) { !server.closedCalls.isEmpty }
    #expect(server.closedCalls == [EchoServer.Tag.stream])
  }

  @Test func `a lost connection fails its calls and the next call reconnects`() throws {
    let server = try EchoServer(loop: EventLoop())
    let client = client(of: server)
    var end: GRPCCallError??
    let call = client.startCall("/test.Echo/Stream", timeout: nil) { event in
      if case .ended(let error) = event { end = .some(error) }
    }
    call.send("hello")
    wait(server) { server.receivedBytes == 5 }
    server.server.close()
    wait(server) { end != nil }
    guard case .some(.some(.lost)) = end else {
      Issue.record("not lost: \(String(describing: end))")
      return
    }
    let second = try EchoServer(loop: server.loop)
    let other = GRPCClient(second.endpoint, loop: server.loop, settings: GRPCClientSettings())
    var outcome: Result<Bytes, GRPCCallError>?
    other.startUnaryCall("/test.Echo/Unary", "again", timeout: .seconds(10)) { outcome = $0 }
    wait(server) { outcome != nil }
    #expect(outcome == .success("again"))
  }

  @Test func `a call to a closed port fails as unreachable, with nothing sent`() throws {
    let loop = try EventLoop()
    let server = try EchoServer(loop: loop)
    let endpoint = server.endpoint
    server.server.close()
    let client = GRPCClient(endpoint, loop: loop, settings: GRPCClientSettings())
    var outcome: Result<Bytes, GRPCCallError>?
    client.startUnaryCall("/test.Echo/Unary", "x", timeout: .seconds(10)) { outcome = $0 }
    #expect(loop.run(atMost: .seconds(10)) { outcome != nil })
    guard case .failure(.unreachable(.closed(_, .connection(let errno)))) = outcome else {
      Issue.record("reached: \(String(describing: outcome))")
      return
    }
    #expect(errno == .connectionRefused)
  }

  @Test func `a draining server lets an active call finish and then closes the connection`() throws
  {
    let server = try EchoServer(loop: EventLoop())
    let client = client(of: server)
    var received: [Bytes] = []
    var end: GRPCCallError??
    let call = client.startCall("/test.Echo/Stream", timeout: nil) { event in
      switch event {
      case .opened, .writable: break
      case .message(let message): received.append(message)
      case .ended(let error): end = .some(error)
      }
    }
    call.send("before")
    wait(server) { received.count == 1 }
    server.server.drain()
    wait(server) { !client.isConnected }
    call.send("after")
    call.halfClose()
    wait(server) { end != nil }
    #expect(end == .some(nil))
    #expect(received == ["before", "after"])
    wait(server) { server.server.connectionCount == 0 }
  }

  @Test func `a paused reader applies backpressure to the server`() throws {
    let server = try EchoServer(loop: EventLoop())
    var settings = GRPCClientSettings()
    settings.http2.streamWindow = 65_535
    let client = client(of: server, settings)
    var received = 0
    var end: GRPCCallError??
    var call: GRPCCall?
    call = client.startCall("/test.Echo/Flood", timeout: nil) { event in
      switch event {
      case .opened: call?.pauseReceiving()
      case .writable: break
      case .message(let message): received += message.count
      case .ended(let error): end = .some(error)
      }
    }
    call?.send("go")
    wait(server) { server.openCalls.first.map(server.server.isCongested) ?? false }
    // The client's flow-control window limits the data that can arrive.
    let window = settings.http2.streamWindow
    #expect(!server.loop.run(atMost: .milliseconds(300)) { received > window })
    #expect(server.writableCalls.isEmpty)
    call?.resumeReceiving()
    wait(server) { end != nil }
    #expect(end == .some(nil))
    #expect(server.writableCalls == [EchoServer.Tag.flood])
    #expect(received % 60_000 == 0 && received > window)
  }

  @Test func `a server that withholds flow-control credit applies backpressure to the client`()
    throws
  {
    let server = try EchoServer(loop: EventLoop())
    let client = client(of: server)
    let call = client.startCall("/test.Echo/Sink", timeout: nil) { _ in }
    let block = Bytes(Array(repeating: 1, count: 100_000))
    for _ in 0..<40 { call.send(block) }
    wait(server) { call.isCongested && server.receivedBytes > 500_000 }
    #expect(!server.loop.run(atMost: .milliseconds(300)) { server.receivedBytes > 2 << 20 })
    server.server.resumeWindowUpdates(on: server.openCalls[0])
    wait(server) { server.receivedBytes == 4_000_000 }
    call.cancel()
  }

  @Test func `pending calls fail if the server accepts the connection and closes it`() throws {
    let loop = try EventLoop()
    var acceptedCount = 0
    let listener = try TCPListener(on: SocketAddress(.loopbackV4, port: 0), loop: loop) {
      _, _ in acceptedCount += 1
    }
    let endpoint = Endpoint(host: "127.0.0.1", port: listener.address.port)
    let client = GRPCClient(endpoint, loop: loop, settings: GRPCClientSettings())
    var outcome: Result<Bytes, GRPCCallError>?
    var hasEnded = false
    client.startUnaryCall("/test.Echo/Unary", "x", timeout: .seconds(10)) { outcome = $0 }
    _ = client.startCall("/test.Echo/Stream", timeout: nil) { event in
      if case .ended = event { hasEnded = true }
    }
    #expect(loop.run(atMost: .seconds(5)) { outcome != nil && hasEnded })
    guard case .failure(.unreachable(.closed(listener.address, _))) = outcome else {
      return #expect(Bool(false), "\(String(describing: outcome))")
    }
    _ = loop.run(atMost: .milliseconds(50)) { false }
    #expect(acceptedCount == 1)
    listener.close()
  }

  /// A server first sends an empty SETTINGS frame. A stalled process does not send even that.
  @Test(arguments: [true, false])
  func `the client disconnects from an unresponsive server`(sendsSettings: Bool) throws {
    let loop = try EventLoop()
    var accepted: [SilentPeer] = []
    let listener = try TCPListener(on: SocketAddress(.loopbackV4, port: 0), loop: loop) {
      socket, peer in
      let silent = SilentPeer()
      do {
        let connection = try TCPConnection(socket, peer: peer, loop: loop, delegate: silent)
        if sendsSettings { connection.write(Bytes([0, 0, 0, 4, 0, 0, 0, 0, 0])) }
        silent.connection = connection
      } catch {
        Issue.record("accept: \(error)")
      }
      accepted.append(silent)
    }
    var settings = GRPCClientSettings()
    settings.keepAliveInterval = .milliseconds(200)
    settings.keepAliveTimeout = .milliseconds(200)
    settings.channel.connectTimeout = .milliseconds(200)
    let endpoint = Endpoint(host: "127.0.0.1", port: listener.address.port)
    let client = GRPCClient(endpoint, loop: loop, settings: settings)
    var outcome: Result<Bytes, GRPCCallError>?
    client.startUnaryCall("/test.Echo/Unary", "x", timeout: .seconds(10)) { outcome = $0 }
    #expect(loop.run(atMost: .seconds(5)) { outcome != nil })
    let isDeaf = GRPCCallError.unreachable(.closed(listener.address, .connectTimedOut))
    #expect(outcome == .failure(sendsSettings ? .lost(.pingTimeout) : isDeaf))
    listener.close()
    for silent in accepted { silent.connection?.abort() }
  }

  @Test func `canceling a call also ends it on the server`() throws {
    let loop = try EventLoop()
    let server = try EchoServer(loop: loop)
    let client = GRPCClient(server.endpoint, loop: loop, settings: GRPCClientSettings())
    var outcome: Result<Bytes, GRPCCallError>?
    let call = client.startUnaryCall("/test.Echo/Never", "x", timeout: nil) { outcome = $0 }
    #expect(loop.run(atMost: .seconds(60)) { server.receivedBytes == 1 })
    call.cancel()
    #expect(outcome == .failure(.cancelled))
    #expect(loop.run(atMost: .seconds(60)) { !server.closedCalls.isEmpty })
    client.close()
    server.server.close()
  }
}

/// A peer that accepts a connection and never sends data.
private final class SilentPeer: TCPConnectionDelegate {
  var connection: TCPConnection?

  func connected(_ connection: TCPConnection) {}
  func received(_ bytes: Bytes, on connection: TCPConnection) {}
  func peerClosed(_ connection: TCPConnection) { connection.abort() }
  func congestionChanged(_ connection: TCPConnection) {}
  func closed(_ connection: TCPConnection, because reason: TCPCloseReason) {}
}
