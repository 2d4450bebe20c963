import Base
import Cryptography
import EventLoop
import HTTP
import Linux
import Testing
import Transport

/// Runs curl and nghttp against the server, to verify its protocols with third-party clients.
@Suite struct `Third-party clients of the HTTP server` {
  private func curl(
    _ server: EchoServer, _ arguments: [String]
  ) throws -> (code: Int32, output: String, errors: String) {
    let tool = try ToolRun(
      "curl", ["-sS", "--max-time", "15"] + arguments, package: "curl", loop: server.loop)
    let code = tool.finish()
    return (code, tool.outputText, tool.errorText)
  }

  /// The curl options that print the HTTP version and status after the body.
  private let writeOut = ["-w", "%{http_version} %{http_code}"]

  @Test func `curl gets a response over HTTP/1.1`() throws {
    let server = try EchoServer(loop: EventLoop())
    let run = try curl(server, ["--http1.1", server.url + "/hello"] + writeOut)
    #expect(run.output == "hello\n1.1 200", "\(run.errors)")
  }

  @Test func `curl gets a response over HTTP/2 with prior knowledge`() throws {
    let server = try EchoServer(loop: EventLoop())
    let run = try curl(server, ["--http2-prior-knowledge", server.url + "/hello"] + writeOut)
    #expect(run.output == "hello\n2 200", "\(run.errors)")
  }

  @Test func `a gzip-compressed gRPC message is served`() throws {
    let server = try EchoServer(loop: EventLoop())
    // gzip compresses the message to 25 bytes.
    let script = #"""
      { printf '\1\0\0\0\31'; printf hello | gzip; } | curl -isS --http2-prior-knowledge \
        -H content-type:application/grpc -H grpc-encoding:gzip --data-binary @- "$0"
      """#
    let tool = try ToolRun(
      "sh", ["-c", script, server.url + "/test.Echo/Unary"], package: "dash", loop: server.loop)
    try #require(tool.finish() == 0, "\(tool.errorText)")
    #expect(tool.outputText.contains("grpc-accept-encoding: gzip"))
    #expect(tool.outputText.contains("\0\0\0\0\u{5}hello"))
  }

  @Test(arguments: ["--http1.1", "--http2-prior-knowledge"])
  func `bodies and queries reach the server, and statuses reach the client`(_ version: String)
    throws
  {
    let server = try EchoServer(loop: EventLoop())
    let echo = try curl(server, [version, "-d", "some body", server.url + "/echo"])
    #expect(echo.output == "some body", "\(echo.errors)")
    let query = try curl(server, [version, server.url + "/query?a=1&b=2"])
    #expect(query.output == "a=1&b=2", "\(query.errors)")
    let missing = try curl(
      server, [version, "-o", "/dev/null", "-w", "%{http_code}", server.url + "/missing"])
    #expect(missing.output == "404", "\(missing.errors)")
  }

  @Test(arguments: ["--http1.1", "--http1.0", "--http2-prior-knowledge"])
  func `a body sent in parts arrives complete`(_ version: String) throws {
    let server = try EchoServer(loop: EventLoop())
    let run = try curl(server, [version, server.url + "/parts"])
    #expect(run.output == "one two three\n", "\(run.errors)")
  }

  @Test(arguments: ["--http1.1", "--http2-prior-knowledge"])
  func `a large body arrives complete`(_ version: String) throws {
    let server = try EchoServer(loop: EventLoop())
    let run = try curl(
      server, [version, "-o", "/dev/null", "-w", "%{size_download}", server.url + "/large"])
    #expect(run.output == "3000000", "\(run.errors)")
  }

  @Test(arguments: ["--http1.1", "--http1.0", "--http2-prior-knowledge"])
  func `a slow reader applies backpressure to a streamed body, which arrives complete`(
    _ version: String
  ) throws {
    let server = try EchoServer(loop: EventLoop())
    let run = try curl(
      server,
      [
        version, "--limit-rate", "10M", "-o", "/dev/null", "-w", "%{size_download}",
        server.url + "/flow",
      ])
    #expect(run.output == "20000000", "\(run.errors)")
    // The high-water marks are 1 MiB per connection and 256 KiB per HTTP/2 stream.
    #expect(server.pendingBytesMax < 1_200_000)
  }

  @Test func `a HEAD response has a Content-Length and no body`() throws {
    let server = try EchoServer(loop: EventLoop())
    let run = try curl(server, ["--http1.1", "-I", server.url + "/hello"])
    #expect(run.output.contains("content-length: 6\r\n"), "\(run.errors)")
    #expect(!run.output.contains("hello\n"))
  }

  @Test func `several requests share an HTTP/1.1 connection`() throws {
    let server = try EchoServer(loop: EventLoop())
    let url = server.url + "/hello"
    let run = try curl(server, ["--http1.1", url, url, url])
    #expect(run.output == "hello\nhello\nhello\n", "\(run.errors)")
    #expect(server.server.metrics.connectionsAccepted == 1)
  }

  @Test func `Expect 100-continue gets its response before the body is sent`() throws {
    let server = try EchoServer(loop: EventLoop())
    let run = try curl(
      server,
      [
        "--http1.1", "-v", "-H", "Expect: 100-continue", "--expect100-timeout", "10", "-d", "late",
        server.url + "/echo",
      ])
    #expect(run.output == "late", "\(run.errors)")
    #expect(run.errors.contains("HTTP/1.1 100 Continue"))
  }

  @Test func `a body above the limit is rejected with 413`() throws {
    var limits = HTTPServerLimits()
    limits.bodyBytesMax = 1000
    let server = try EchoServer(loop: EventLoop(), limits: limits)
    for version in ["--http1.1", "--http2-prior-knowledge"] {
      let run = try curl(
        server,
        [
          version, "-H", "Expect:", "-d", String(repeating: "x", count: 1001), "-o", "/dev/null",
          "-w", "%{http_code}", server.url + "/echo",
        ])
      #expect(run.output == "413", "\(version) \(run.errors)")
    }
  }

  @Test func `nghttp fetches many pages over one connection`() throws {
    let server = try EchoServer(loop: EventLoop())
    let tool = try ToolRun(
      "nghttp", ["-m", "20", server.url + "/hello"], package: "nghttp2-client", loop: server.loop)
    #expect(tool.finish() == 0, "\(tool.errorText)")
    #expect(tool.outputText == String(repeating: "hello\n", count: 20))
    #expect(server.server.metrics.connectionsAccepted == 1)
  }

  @Test func `nghttp sees no protocol error with a large body`() throws {
    let server = try EchoServer(loop: EventLoop())
    let tool = try ToolRun(
      "nghttp", ["-nv", server.url + "/large"], package: "nghttp2-client", loop: server.loop)
    #expect(tool.finish() == 0, "\(tool.errorText)")
    #expect(tool.outputText.contains(":status: 200"))
    #expect(!tool.outputText.contains("RST_STREAM"))
  }

  @Test(arguments: [
    "GET / HTTP/1.1\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\n",
    "\u{16}\u{3}\u{1} nonsense\r\n\r\n",
    "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\nand now something quite different .........",
    "GET /hello HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n",
  ])
  func `invalid input gets an error and a close, and the server keeps running`(
    _ garbage: String
  ) throws {
    let server = try EchoServer(loop: EventLoop())
    let client = try RawClient(to: server.address, loop: server.loop)
    client.connection?.write(Bytes(garbage))
    #expect(server.loop.run(atMost: .seconds(10)) { client.hasEnded })
    #expect(!client.received.isEmpty, "nothing was said about the reason")
    #expect(server.loop.run(atMost: .seconds(10)) { server.server.connectionCount == 0 })
    #expect(server.server.metrics.protocolErrors == 1)
    let run = try curl(server, ["--http1.1", server.url + "/hello"])
    #expect(run.output == "hello\n")
  }

  @Test func `randomly mutated requests never crash the server`() throws {
    var limits = HTTPServerLimits()
    limits.connectionsMax = 10_000
    let server = try EchoServer(loop: EventLoop(), limits: limits)
    var generator = PRNG(seed: 11)
    let http1 = Array("POST /echo HTTP/1.1\r\nHost: a\r\nContent-Length: 4\r\n\r\nbody".utf8)
    var http2 = HTTP2Connection(role: .client)
    var events: [HTTP2Event] = []
    if let stream = http2.openStream() {
      let fields = GRPCRequest.headers(
        path: "/test.Echo/Stream", authority: "a", scheme: "http")
      http2.sendHeaders(stream: stream, fields, endStream: false)
      http2.sendMessage(stream: stream, "a message", endStream: true)
    }
    let frames = http2.takeOutput(into: &events)?.array ?? []
    #expect(frames.count > 100)
    for round in 0..<200 {
      var bytes = round % 2 == 0 ? http1 : frames
      for _ in 0...generator.randomBelow(4) {
        let position = generator.randomBelow(bytes.count)
        switch generator.randomBelow(3) {
        case 0: bytes[position] = UInt8(truncatingIfNeeded: generator.next())
        case 1: bytes.remove(at: position)
        default: bytes.insert(UInt8(truncatingIfNeeded: generator.next()), at: position)
        }
      }
      let client = try RawClient(to: server.address, loop: server.loop)
      client.connection?.write(Bytes(bytes))
      client.connection?.close()
      #expect(server.loop.run(atMost: .seconds(10)) { client.hasEnded }, "round \(round)")
    }
    #expect(server.loop.run(atMost: .seconds(10)) { server.server.connectionCount == 0 })
    let run = try curl(server, ["--http1.1", server.url + "/hello"])
    #expect(run.output == "hello\n")
  }

  @Test func `an idle connection is closed after the header timeout`() throws {
    var limits = HTTPServerLimits()
    limits.headTimeout = .milliseconds(500)
    let server = try EchoServer(loop: EventLoop(), limits: limits)
    let silent = try RawClient(to: server.address, loop: server.loop)
    let slow = try RawClient(to: server.address, loop: server.loop)
    slow.connection?.write("GET /hel")
    #expect(server.loop.run(atMost: .seconds(5)) { silent.hasEnded && slow.hasEnded })
    #expect(slow.received.text.hasPrefix("HTTP/1.1 408 "))
  }

  @Test func `the server waits for a body that arrives slowly`() throws {
    var limits = HTTPServerLimits()
    limits.headTimeout = .seconds(1)
    let server = try EchoServer(loop: EventLoop(), limits: limits)
    let client = try RawClient(to: server.address, loop: server.loop)
    client.connection?.write(
      "POST /echo HTTP/1.1\r\nHost: a\r\nConnection: close\r\nContent-Length: 6\r\n\r\n")
    for letter in "slowly" {
      _ = server.loop.run(atMost: .milliseconds(500)) { false }
      client.connection?.write(Bytes(String(letter)))
    }
    #expect(server.loop.run(atMost: .seconds(5)) { client.hasEnded })
    #expect(client.received.text.hasSuffix("\r\n\r\nslowly"))
  }

  /// RFC 9112 §3.2.2: servers must accept the absolute form that clients send to proxies.
  @Test func `an absolute URL is accepted as the request target, and so is * for OPTIONS`()
    throws
  {
    let server = try EchoServer(loop: EventLoop())
    let target = server.url + "/query?a=1"
    let absolute = try curl(
      server, ["--http1.1", "--request-target", target, server.url] + writeOut)
    #expect(absolute.output == "a=11.1 200", "\(absolute.errors)")
    let proxied = try curl(server, ["--proxy", server.url, "http://example.com/hello"] + writeOut)
    #expect(proxied.output == "hello\n1.1 200", "\(proxied.errors)")
    for version in ["--http1.1", "--http2-prior-knowledge"] {
      let complete = try curl(
        server,
        [
          version, "-X", "OPTIONS", "--request-target", "*", "-w", "%{http_code}", server.url,
        ])
      #expect(complete.output == "200", "\(version) \(complete.errors)")
    }
    let none = try curl(
      server, ["--http1.1", "--request-target", "hello", "-w", "%{http_code}", server.url])
    #expect(none.output == "400 Bad Request\n400", "\(none.errors)")
  }

  @Test(arguments: ["--http1.1", "--http2-prior-knowledge"])
  func `a body that is far too large gets an error message`(_ version: String) throws {
    let server = try EchoServer(loop: EventLoop())
    let directory = try TemporaryDirectory()
    let body = Bytes([UInt8](repeating: UInt8(ascii: "x"), count: 14_000_000))
    try Files.replace(directory.file("body"), with: body)
    let run = try curl(
      server, [version, "--data-binary", "@" + directory.file("body"), server.url + "/echo"])
    #expect(run.output == "413 Content Too Large\n", "\(run.errors)")
    #expect(server.loop.run(atMost: .seconds(5)) { server.server.connectionCount == 0 })
  }

  /// Go's servers accept 1 MiB over both protocols. curl and nghttp cannot send that much.
  @Test func `headers up to 1 MiB are accepted, and larger ones get status 431`() throws {
    let server = try EchoServer(loop: EventLoop())
    let value = String(repeating: "x", count: 9_990)
    for (count, status) in [(100, "200"), (200, "431")] {
      let client = try RawClient(to: server.address, loop: server.loop)
      let lines = (0..<count).map { "x-\($0): \(value)\r\n" }.joined()
      let head = "GET /hello HTTP/1.1\r\nHost: a\r\nConnection: close\r\n"
      client.connection?.write(Bytes(head + lines + "\r\n"))
      #expect(server.loop.run(atMost: .seconds(10)) { client.hasEnded })
      #expect(client.received.text.hasPrefix("HTTP/1.1 \(status) "))
    }
    var http2 = HTTP2Connection(role: .client)
    var events: [HTTP2Event] = []
    for count in [200, 0] {
      var fields: HeaderFields = [
        ":method": "GET", ":scheme": "http", ":authority": "a", ":path": "/hello",
      ]
      for number in 0..<count { fields.append(Bytes("x-\(number)"), Bytes(value)) }
      let opened = http2.openStream()
      let stream = try #require(opened)
      http2.sendHeaders(stream: stream, fields, endStream: true)
    }
    let client = try RawClient(to: server.address, loop: server.loop)
    while let output = http2.takeOutput(into: &events) { client.connection?.write(output) }
    var statuses: [UInt32: String] = [:]
    let hasResponded = server.loop.run(atMost: .seconds(10)) {
      http2.receive(client.take(), into: &events)
      for case .headers(let stream, let fields, _) in events {
        statuses[stream] = fields[":status"]?.text
      }
      return statuses.count == 2
    }
    #expect(hasResponded && statuses == [1: "431", 3: "200"])
    client.connection?.abort()
  }

  @Test func `connections above the limit are rejected`() throws {
    var limits = HTTPServerLimits()
    limits.connectionsMax = 2
    let server = try EchoServer(loop: EventLoop(), limits: limits)
    let first = try RawClient(to: server.address, loop: server.loop)
    let second = try RawClient(to: server.address, loop: server.loop)
    #expect(server.loop.run(atMost: .seconds(5)) { server.server.connectionCount == 2 })
    let third = try RawClient(to: server.address, loop: server.loop)
    #expect(server.loop.run(atMost: .seconds(5)) { third.hasEnded })
    #expect(!first.hasEnded && !second.hasEnded)
    #expect(server.server.metrics.connectionsRejected == 1)
    first.connection?.abort()
    second.connection?.abort()
  }
}

/// A client that sends arbitrary bytes and records the response.
final class RawClient: TCPConnectionDelegate {
  private(set) var connection: TCPConnection?
  private var buffer = ByteBuffer()
  private(set) var hasEnded = false

  init(to address: SocketAddress, loop: EventLoop) throws {
    connection = try TCPConnection(
      to: address, timeout: .seconds(5), loop: loop, delegate: self)
  }

  var received: Bytes { buffer.bytes }
  func take() -> Bytes { buffer.take() }

  func connected(_ connection: TCPConnection) {}
  func received(_ bytes: Bytes, on connection: TCPConnection) { buffer.write(bytes) }
  func peerClosed(_ connection: TCPConnection) { connection.close() }
  func congestionChanged(_ connection: TCPConnection) {}
  func closed(_ connection: TCPConnection, because reason: TCPCloseReason) {
    hasEnded = true
    self.connection = nil
  }
}
