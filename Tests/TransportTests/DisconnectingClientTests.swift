import Base
import EventLoop
import HTTP
import Linux
import Testing
import Transport

@Suite struct `Clients that disconnect abruptly` {
  /// For any order of responses, aborts and closes, the server does not trap, leaks nothing, and
  /// reports each call as closed at most once.
  @Test(arguments: [1, 2, 3] as [UInt64])
  func `the server stays consistent when responses are early, late or after a close`(_ seed: UInt64)
    throws
  {
    let loop = try EventLoop()
    let server = try RandomResponseServer(loop: loop, seed: seed)
    var generator = PRNG(seed: seed &+ 100)
    var rawClients: [RawClient] = []
    var clients: [GRPCClient] = []
    var endedCount = 0
    var startedCount = 0
    for round in 0..<120 {
      if round % 3 == 0 {
        let raw = try RawClient(to: server.address, loop: loop)
        let request = "GET /x HTTP/1.1\r\nHost: a\r\n\r\n"
        raw.connection?.write(
          Bytes(String(repeating: request, count: 1 + generator.randomBelow(5))))
        rawClients.append(raw)
      } else {
        let client = GRPCClient(
          Endpoint(host: "127.0.0.1", port: server.address.port), loop: loop,
          settings: GRPCClientSettings())
        clients.append(client)
        for _ in 0..<generator.randomBelow(10) {
          startedCount += 1
          let timeout = Duration.milliseconds(1 + generator.randomBelow(60))
          let call = client.startCall("/a/b", timeout: timeout) { event in
            if case .ended = event { endedCount += 1 }
          }
          call.send("message")
          if generator.randomBool(Probability(1, in: 2)) { call.halfClose() }
          let delay = Duration.milliseconds(generator.randomBelow(30))
          if generator.randomBool(Probability(1, in: 4)) {
            loop.schedule(after: delay) { call.cancel() }
          }
        }
      }
      for _ in 0..<generator.randomBelow(3) {
        if let raw = rawClients.randomElement(using: &generator) { raw.connection?.abort() }
        if let client = clients.randomElement(using: &generator),
          generator.randomBool(Probability(1, in: 3))
        {
          client.close()
        }
      }
      _ = loop.run(atMost: .milliseconds(2)) { false }
    }
    for raw in rawClients { raw.connection?.abort() }
    let callsEnded = loop.run(atMost: .seconds(10)) { endedCount == startedCount }
    #expect(callsEnded, "\(endedCount) of \(startedCount) calls ended")
    for client in clients { client.close() }
    let isQuiet = loop.run(atMost: .seconds(10)) { server.server.connectionCount == 0 }
    #expect(isQuiet, "\(server.server.connectionCount) connections are left")
    #expect(server.isConsistent)
    #expect(server.opened > 100)
    server.server.close()
  }
}

/// A server that responds at random times and in random ways, even on streams that are already
/// closed.
private final class RandomResponseServer: HTTPServerDelegate {
  private let loop: EventLoop
  private var generator: PRNG
  private(set) lazy var server = HTTPServer(
    loop: loop, delegate: self, logger: Logger("fickle", minimum: .error))
  private(set) var address = SocketAddress(.loopbackV4, port: 0)
  private(set) var isConsistent = true
  private(set) var opened = 0
  private var open: Set<HTTPStreamID> = []

  init(loop: EventLoop, seed: UInt64) throws {
    self.loop = loop
    generator = PRNG(seed: seed)
    address = try server.listen(on: address, settings: ChannelSettings())
  }

  func callOpened(
    _ call: GRPCRequest, on stream: HTTPStreamID, from peer: HTTPPeer
  ) -> CallAdmission {
    if generator.randomBool(Probability(1, in: 10)) {
      return .reject(GRPCStatus(.unavailable, "not now"))
    }
    opened += 1
    if !open.insert(stream).inserted { isConsistent = false }
    return .accept(tag: 1)
  }

  func callReceived(_ message: Bytes, on stream: HTTPStreamID, tag: UInt32) { respond(stream) }
  func callHalfClosed(on stream: HTTPStreamID, tag: UInt32) { respond(stream) }

  func callClosed(on stream: HTTPStreamID, tag: UInt32) {
    if open.remove(stream) == nil { isConsistent = false }
    // A response on a closed stream must have no effect.
    if generator.randomBool(Probability(1, in: 2)) { server.sendUnaryResponse("late", on: stream) }
  }

  func callWritable(on stream: HTTPStreamID, tag: UInt32) {}

  func received(_ request: HTTPRequest, on stream: HTTPStreamID) {
    runAtRandomTime { [self] in
      switch generator.randomBelow(4) {
      case 0: server.reset(stream, .cancel)
      case 1:
        server.sendHead(.ok, HeaderFields(), on: stream)
        runAtRandomTime { [self] in
          server.sendBody("part", isLast: false, on: stream)
          server.sendBody("end", isLast: true, on: stream)
        }
      default: server.respond(.ok, body: "answer", on: stream)
      }
    }
  }

  func requestClosed(on stream: HTTPStreamID) {}

  private func respond(_ stream: HTTPStreamID) {
    runAtRandomTime { [self] in
      switch generator.randomBelow(5) {
      case 0: server.sendMessage("part", on: stream)
      case 1:
        // The delegate gets no close notification for a call that the server reset.
        open.remove(stream)
        server.reset(stream, .internalError)
      case 2:
        open.remove(stream)
        server.sendStatus(GRPCStatus(.aborted, "no"), on: stream)
      default:
        open.remove(stream)
        server.sendUnaryResponse("answer", on: stream)
      }
    }
  }

  private func runAtRandomTime(_ body: @escaping () -> Void) {
    switch generator.randomBelow(3) {
    case 0: body()
    case 1: loop.submitLocally(body)
    default: loop.schedule(after: .milliseconds(generator.randomBelow(20)), body)
    }
  }
}
