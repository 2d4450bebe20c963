import Base
import Cryptography
import EventLoop
import HTTP
import Linux
import Testing
import Transport

private let ok = "HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\nok"
private let partial = "HTTP/1.1 200 OK\r\ncontent-length: 4\r\n\r\nok"
private let unavailable = "HTTP/1.1 503 Unavailable\r\ncontent-length: 2\r\n\r\nno"

@Suite struct `Connections of the HTTP client` {
  private let loop: EventLoop
  private let client: HTTPClient

  init() throws {
    loop = try EventLoop()
    client = HTTPClient(loop: loop, settings: ChannelSettings())
  }

  private func wait(_ start: (@escaping (HTTPClient.Outcome) -> Void) -> Void) -> Result<
    Bytes, HTTPClientError
  >? {
    var outcome: HTTPClient.Outcome?
    start { outcome = $0 }
    _ = loop.run(atMost: .seconds(30)) { outcome != nil }
    return outcome?.map(\.body)
  }

  private func get(_ peer: ScriptedPeer, timeout: Duration = .seconds(20)) -> Result<
    Bytes, HTTPClientError
  >? {
    wait { client.send(.init("GET", "/"), to: peer.server, timeout: timeout, completion: $0) }
  }

  private func enqueue(_ peers: ScriptedPeer...) -> Result<Bytes, HTTPClientError>? {
    wait {
      client.enqueue(
        .init("GET", "/"), toAnyOf: peers.map(\.server), timeout: .seconds(20), completion: $0)
    }
  }

  @Test func `connections are reused until the client closes`() throws {
    let peer = try ScriptedPeer([.send(ok), .send(ok)], loop)
    #expect([get(peer), get(peer)] == [.success("ok"), .success("ok")])
    #expect(peer.channels.count == 1)
    #expect(peer.received.first == "GET / HTTP/1.1\r\nhost: localhost:\(peer.port)\r\n\r\n")
    client.close()
    #expect(loop.run(atMost: .seconds(20)) { !peer.channels.contains(where: \.isOpen) })
  }

  @Test(arguments: [ok + unavailable, "HTTP/1.0 200 OK\r\ncontent-length: 2\r\n\r\nok"])
  func `a connection is not reused after an extra response or without keep-alive`(first: String)
    throws
  {
    let peer = try ScriptedPeer([.send(first), .send(ok)], loop)
    #expect([get(peer), get(peer)] == [.success("ok"), .success("ok")])
    #expect(peer.channels.count == 2)
  }

  @Test func `a request is retried only if a reused connection closed before sending any data`()
    throws
  {
    let peer = try ScriptedPeer(
      [.close(""), .send(ok), .close(""), .send(ok), .close(partial)], loop)
    #expect(get(peer) == .failure(.truncated(.peer)))
    #expect([get(peer), get(peer)] == [.success("ok"), .success("ok")])
    #expect(get(peer) == .failure(.truncated(.peer)))
    #expect(peer.received.count == 5)
  }

  @Test func `a request can time out in the middle of the response body`() throws {
    let peer = try ScriptedPeer([.send(partial)], loop)
    #expect(get(peer, timeout: .milliseconds(100)) == .failure(.timedOut))
  }

  @Test func `a request to a URL does not reuse connections and is not retried`() throws {
    let peer = try ScriptedPeer([.send(ok), .close("")], loop)
    let url = try URL("http://127.0.0.1:\(peer.port)/")
    let first = try loop.runBlocking { [client] in
      try await client.send("POST", url, timeout: .seconds(20))
    }
    #expect(first.body == "ok")
    let second = wait { client.send("POST", url, timeout: .seconds(20), completion: $0) }
    #expect(second == .failure(.truncated(.peer)))
    #expect(peer.channels.count == 2 && peer.received.count == 2)
  }

  @Test func `requests fail over on 503, and a server that closed its connection is tried last`()
    throws
  {
    let first = try ScriptedPeer([.send(unavailable), .send(unavailable)], loop)
    let second = try ScriptedPeer([.send(ok), .send(ok), .close(""), .send(unavailable)], loop)
    #expect([enqueue(first, second), enqueue(first, second)] == [.success("ok"), .success("ok")])
    #expect(first.received.count == 1)
    #expect(enqueue(first, second) == .success("no"))
    #expect(first.received.count == 2 && second.received.count == 4)
  }

  @Test func `a missing close_notify is accepted only on a persistent connection`() throws {
    let certificates = try TestCertificates()
    let reply = ScriptedPeer.Reply.abort("HTTP/1.1 200 OK\r\n\r\nok")
    let peer = try ScriptedPeer(
      [reply, reply], loop, tls: TLSContext(.server(certificates.server())))
    let tls = try TLSContext(
      .client(trustedFile: certificates.authorityFile, protocols: ["http/1.1"]))
    let client = HTTPClient(loop: loop, settings: ChannelSettings(tls: tls))
    let pooled = wait {
      client.send(.init("GET", "/"), to: peer.server, timeout: .seconds(20), completion: $0)
    }
    #expect(pooled == .success("ok"))
    let url = try URL("https://localhost:\(peer.port)/")
    let single = wait { client.send("GET", url, timeout: .seconds(20), completion: $0) }
    #expect(single == .failure(.truncated(.tls(.truncated))))
  }

  @Test func `a streamed body can continue after the header timeout`() throws {
    let peer = try ScriptedPeer([.send(partial)], loop)
    var (parts, hasEnded) = ([Bytes](), false)
    _ = client.stream(.init("GET", "/"), to: peer.server, headTimeout: .seconds(2)) {
      if case .body(let bytes) = $0 { parts.append(bytes) }
      if case .end = $0 { hasEnded = true }
    }
    _ = loop.schedule(after: .milliseconds(2100)) { peer.channels.first?.write("ay") }
    #expect(loop.run(atMost: .seconds(20)) { hasEnded })
    #expect(parts == ["ok", "ay"])
  }

  @Test func `a connection is handed over with the bytes that follow a 101 response`() throws {
    let peer = try ScriptedPeer(
      [.send("HTTP/1.1 101 Switching\r\n\r\none"), .close("three")], loop)
    let successor = try ScriptedPeer([.send("two")], loop)
    var connection: HTTPConnection?
    connection = client.stream(.init("GET", "/"), to: peer.server, headTimeout: .seconds(20)) { _ in
      connection.take()?.handOver(to: successor)
    }
    #expect(loop.run(atMost: .seconds(20)) { successor.channels.first?.isOpen == false })
    #expect(successor.received == ["one", "three"] && peer.received.last == "two")
  }
}

/// A server that responds to each read with the next reply of a script.
private final class ScriptedPeer: ChannelDelegate {
  enum Reply {
    case send(String)
    case close(String)
    case abort(String)
  }

  private(set) var received: [String] = []
  private(set) var channels: [Channel] = []
  private var script: ArraySlice<Reply>
  private var listener: TCPListener?

  var port: UInt16 { listener?.address.port ?? 0 }
  var server: HTTPClient.Server {
    .init(Endpoint(host: "127.0.0.1", port: port), named: "localhost")
  }

  init(_ script: ArraySlice<Reply>, _ loop: EventLoop, tls: TLSContext? = nil) throws {
    self.script = script
    listener = try TCPListener(on: SocketAddress(.loopbackV4, port: 0), loop: loop) {
      socket, peer in
      _ = try? Channel(
        accepting: socket, peer: peer, loop: loop, settings: ChannelSettings(tls: tls),
        delegate: self)
    }
  }

  func received(_ bytes: Bytes, on channel: Channel) {
    received.append(bytes.text)
    switch script.popFirst() {
    case .send(let text): channel.send(Bytes(text))
    case .close(let text):
      channel.send(Bytes(text))
      channel.close()
    case .abort(let text):
      channel.send(Bytes(text))
      channel.abort()
    case nil: break
    }
  }

  func opened(_ channel: Channel) { channels.append(channel) }
  func peerClosed(_ channel: Channel) { channel.close() }
  func congestionChanged(_ channel: Channel) {}
  func closed(_ channel: Channel, because reason: ChannelCloseReason) {}
}
