import Base
import HTTP
import Testing

@Suite struct `Connections, RFC 9113` {
  struct Violation: Sendable {
    let bytes: [UInt8]
    let error: HTTP2ConnectionError
    let code: HTTP2ErrorCode
  }

  static let open = frame(1, flags: 0x4, stream: 1, postBlock)

  @Test(arguments: [
    // §4.2
    Violation(
      bytes: [0, 0x40, 1, 0, 0, 0, 0, 0, 1], error: .frameTooLarge(bytes: 16_385),
      code: .frameSizeError),
    // §5.1, idle
    Violation(
      bytes: frame(0, stream: 1, [1]), error: .badStream(type: 0, stream: 1), code: .protocolError),
    Violation(
      bytes: frame(3, stream: 1, [0, 0, 0, 8]), error: .badStream(type: 3, stream: 1),
      code: .protocolError),
    Violation(
      bytes: frame(8, stream: 1, [0, 0, 0, 8]), error: .badStream(type: 8, stream: 1),
      code: .protocolError),
    // §5.1.1
    Violation(
      bytes: frame(1, flags: 0x4, stream: 2, postBlock), error: .badStream(type: 1, stream: 2),
      code: .protocolError),
    // §6.1
    Violation(
      bytes: frame(0, [1]), error: .badStream(type: 0, stream: 0), code: .protocolError),
    Violation(
      bytes: open + frame(0, flags: 0x8, stream: 1, [3, 0, 0]), error: .badPadding(stream: 1),
      code: .protocolError),
    // §6.2
    Violation(
      bytes: frame(1, flags: 0x24, stream: 1, [0, 0]), error: .badFrameSize(type: 1, bytes: 2),
      code: .frameSizeError),
    // §6.4
    Violation(
      bytes: open + frame(3, stream: 1, [0]), error: .badFrameSize(type: 3, bytes: 1),
      code: .frameSizeError),
    // §6.5
    Violation(
      bytes: frame(4, stream: 1), error: .badStream(type: 4, stream: 1), code: .protocolError),
    Violation(
      bytes: frame(4, [0, 1, 0, 0, 0]), error: .badFrameSize(type: 4, bytes: 5),
      code: .frameSizeError),
    Violation(
      bytes: frame(4, flags: 1, [0, 1, 0, 0, 0, 0]), error: .badFrameSize(type: 4, bytes: 6),
      code: .frameSizeError),
    Violation(
      bytes: frame(4, [0, 2, 0, 0, 0, 2]), error: .badSetting(identifier: 2, value: 2),
      code: .protocolError),
    Violation(
      bytes: frame(4, [0, 4, 0x80, 0, 0, 0]),
      error: .badSetting(identifier: 4, value: 0x8000_0000), code: .flowControlError),
    Violation(
      bytes: frame(4, [0, 5, 0, 0, 0x3F, 0xFF]), error: .badSetting(identifier: 5, value: 16_383),
      code: .protocolError),
    // §6.6
    Violation(
      bytes: frame(5, stream: 1, [0, 0, 0, 2]), error: .unexpectedPush, code: .protocolError),
    // §6.7
    Violation(
      bytes: frame(6, [0]), error: .badFrameSize(type: 6, bytes: 1), code: .frameSizeError),
    Violation(
      bytes: frame(6, stream: 1, [0, 0, 0, 0, 0, 0, 0, 0]), error: .badStream(type: 6, stream: 1),
      code: .protocolError),
    // §6.8
    Violation(
      bytes: frame(7, [0]), error: .badFrameSize(type: 7, bytes: 1), code: .frameSizeError),
    // §6.9
    Violation(
      bytes: frame(8, [0, 0, 0, 0]), error: .zeroIncrement, code: .protocolError),
    Violation(
      bytes: frame(8, [0x7F, 0xFF, 0xFF, 0xFF]), error: .flowControl, code: .flowControlError),
    // §6.10
    Violation(
      bytes: frame(9, flags: 0x4, stream: 1, postBlock), error: .brokenHeaderBlock(stream: 1),
      code: .protocolError),
    Violation(
      bytes: frame(1, stream: 1, postBlock) + frame(6, [0, 0, 0, 0, 0, 0, 0, 0]),
      error: .brokenHeaderBlock(stream: 1), code: .protocolError),
    // §4.3
    Violation(
      bytes: frame(1, flags: 0x4, stream: 1, [0x80]), error: .compression(.badIndex(0)),
      code: .compressionError),
  ])
  func `a connection-level protocol violation ends the connection with GOAWAY`(violation: Violation)
    throws
  {
    var server = ServerUnderTest()
    server.receive(violation.bytes)
    #expect(server.failure == violation.error)
    let sent = try server.sent()
    let last = try #require(sent.last)
    #expect(last.type == 7)
    #expect(Array(last.payload[4..<8]) == bigEndian(violation.code.rawValue))
    // Later input is ignored and produces no output.
    server.receive(frame(6, [0, 0, 0, 0, 0, 0, 0, 0]))
    #expect(try server.sent().isEmpty)
  }

  @Test func `a connection must start with the preface and SETTINGS`() throws {
    for start in [Array("GET / HTTP/1.1\r\n".utf8), preface + frame(6, [0, 0, 0, 0, 0, 0, 0, 0])] {
      var connection = HTTP2Connection(role: .server)
      var events: [HTTP2Event] = []
      connection.receive(Bytes(start), into: &events)
      #expect(events == [.failed(.badPreface)])
    }
  }

  @Test func `a connection advertises its limits and opens its window`() throws {
    var connection = HTTP2Connection(role: .server)
    var events: [HTTP2Event] = []
    let sent = try frames(connection.takeOutput(into: &events))
    #expect(sent.map(\.type) == [4, 8])
    // MAX_CONCURRENT_STREAMS 10000, INITIAL_WINDOW_SIZE 1 MiB, and MAX_HEADER_LIST_SIZE 1 MiB + 320
    // bytes as in Go.
    #expect(
      sent[0].payload == [0, 3, 0, 0, 0x27, 0x10, 0, 4, 0, 0x10, 0, 0, 0, 6, 0, 0x10, 1, 0x40])
    #expect(sent[1].payload == bigEndian((4 << 20) - 65_535))
  }

  @Test func `a connection yields the same events however the input is split`() throws {
    let conversation =
      Self.open + frame(0, stream: 1, Array("hello".utf8))
      + frame(0, flags: 0x9, stream: 1, [2] + Array("!".utf8) + [0, 0])
      + frame(6, Array("pingpong".utf8)) + frame(1, flags: 0x5, stream: 3, postBlock)
    var complete = ServerUnderTest()
    complete.receive(conversation)
    #expect(complete.events.count == 4)
    let responses = try complete.sent()
    #expect(responses.count == 1)
    for size in 1...30 {
      var cut = ServerUnderTest()
      var rest = conversation[...]
      while !rest.isEmpty {
        cut.receive(Array(rest.prefix(size)))
        rest = rest.dropFirst(size)
      }
      #expect(cut.events == complete.events)
      #expect(try cut.sent() == responses)
    }
  }

  @Test func `a connection acknowledges SETTINGS and PING and ignores unknown frames`() throws {
    var server = ServerUnderTest()
    server.receive(frame(4, [0, 9, 1, 2, 3, 4]) + frame(0xEE, stream: 5, [1, 2]))
    server.receive(frame(6, Array("pingpong".utf8)))
    #expect(
      try server.sent() == [
        SeenFrame(type: 4, flags: 1, stream: 0, payload: []),
        SeenFrame(type: 6, flags: 1, stream: 0, payload: Array("pingpong".utf8)),
      ])
    #expect(server.events.isEmpty)
  }

  @Test func `after GOAWAY, new streams are rejected and open streams are served`() throws {
    var server = ServerUnderTest()
    server.receive(Self.open)
    server.connection.goAway(.noError)
    server.receive(frame(1, flags: 0x5, stream: 3, postBlock))
    #expect(
      try server.sent() == [
        SeenFrame(type: 7, flags: 0, stream: 0, payload: [0, 0, 0, 1, 0, 0, 0, 0]),
        SeenFrame(type: 3, flags: 0, stream: 3, payload: bigEndian(7)),
      ])
    #expect(!server.connection.isDrained)
    server.receive(frame(0, flags: 1, stream: 1))
    server.connection.sendHeaders(stream: 1, [":status": "204"], endStream: true)
    #expect(server.connection.isDrained)
  }

  @Test func `a client rejects a server's ENABLE_PUSH of 1, RFC 9113 6.5.2`() {
    var client = HTTP2Connection(role: .client)
    var events: [HTTP2Event] = []
    client.receive(Bytes(frame(4, [0, 2, 0, 0, 0, 0])), into: &events)
    #expect(events.isEmpty)
    client.receive(Bytes(frame(4, [0, 2, 0, 0, 0, 1])), into: &events)
    #expect(events == [.failed(.badSetting(identifier: 2, value: 1))])
  }

  @Test func `a client reports the calls that a GOAWAY left unprocessed`() throws {
    var client = HTTP2Connection(role: .client)
    var events: [HTTP2Event] = []
    client.receive(Bytes(emptySettings), into: &events)
    for stream: UInt32 in [1, 3, 5] {
      #expect(client.openStream() == stream)
      client.sendHeaders(stream: stream, encoded: Bytes(postBlock), endStream: true)
    }
    client.receive(Bytes(frame(7, [0, 0, 0, 1, 0, 0, 0, 0])), into: &events)
    #expect(
      events == [
        .goAway(lastStream: 1, .noError, debug: Bytes()), .reset(stream: 3, .refusedStream),
        .reset(stream: 5, .refusedStream),
      ])
    #expect(client.openStream() == nil)
  }
}

@Suite struct `Abuse of a connection` {
  @Test func `rapid stream resets end the connection`() {
    var server = ServerUnderTest()
    for number in 0..<3000 where server.failure == nil {
      let stream = UInt32(2 * number + 1)
      server.receive(frame(1, flags: 0x5, stream: stream, postBlock))
      server.receive(frame(3, stream: stream, [0, 0, 0, 8]))
    }
    #expect(server.failure == .abuse(.rapidReset))
  }

  @Test func `many stream resets are allowed if they are spread over several seconds`() {
    var server = ServerUnderTest()
    for number in 0..<6000 {
      if number % 1000 == 0 { server.connection.replenishAbuseBudgets() }
      let stream = UInt32(2 * number + 1)
      server.receive(frame(1, flags: 0x5, stream: stream, postBlock))
      server.receive(frame(3, stream: stream, [0, 0, 0, 8]))
      server.events.removeAll { if case .failed = $0 { false } else { true } }
    }
    #expect(server.failure == nil)
  }

  @Test(arguments: [
    frame(6, [0, 0, 0, 0, 0, 0, 0, 0]), frame(4), frame(2, stream: 1, [0, 0, 0, 0, 1]),
    frame(0, stream: 1), frame(0xEE), frame(8, [0, 0, 0, 1]),
  ])
  func `a flood of control frames ends the connection`(flood: [UInt8]) {
    var server = ServerUnderTest()
    server.receive(frame(1, flags: 0x4, stream: 1, postBlock))
    for _ in 0..<20_000 where server.failure == nil { server.receive(flood) }
    #expect(server.failure == .abuse(.controlFlood))
  }

  /// Go's client sends two WINDOW_UPDATEs for each read of 4 KiB, and may read later than it
  /// receives.
  @Test(arguments: [1, 64])
  func `a client that reads 4 KiB at a time is not treated as abusive`(lag: Int) throws {
    var server = ServerUnderTest(settings: frame(4, [0, 4, 0x40, 0, 0, 0]))
    server.receive(frame(8, bigEndian(1 << 30)))
    server.receive(frame(1, flags: 0x5, stream: 1, postBlock))
    server.connection.sendHeaders(stream: 1, [":status": "200"], endStream: false)
    let part = Bytes([UInt8](repeating: 7, count: 64 << 10))
    let updates =
      frame(8, bigEndian(4096)) + frame(8, stream: 1, bigEndian(4096))
    // 128 MiB without a budget refill, which is one second for the server.
    for _ in 0..<2048 / lag where server.failure == nil {
      for _ in 0..<lag {
        server.connection.sendData(stream: 1, part, endStream: false)
        while server.connection.takeOutput(into: &server.events) != nil {}
      }
      for _ in 0..<16 * lag { server.receive(updates) }
    }
    #expect(server.failure == nil)
  }

  @Test func `a peer that never reads its responses is disconnected`() {
    var limits = HTTP2Limits()
    limits.controlFramesMax = .max / 2
    var server = ServerUnderTest(limits: limits)
    for _ in 0..<200_000 where server.failure == nil {
      server.receive(frame(6, [0, 0, 0, 0, 0, 0, 0, 0]))
    }
    #expect(server.failure == .abuse(.outputFlood))
  }

  @Test(arguments: [0, 2000])
  func `an endless header block ends the connection`(size: Int) {
    var server = ServerUnderTest()
    server.receive(frame(1, stream: 1, postBlock))
    let part = frame(9, stream: 1, [UInt8](repeating: 0x82, count: size))
    for _ in 0..<100 where server.failure == nil { server.receive(part) }
    #expect(server.failure == .abuse(.headerFlood))
  }

  @Test func `oversized headers end their stream without affecting others`() throws {
    var server = ServerUnderTest()
    server.receive(frame(1, flags: 0x4, stream: 1, postBlock))
    // This field enters the HPACK table, which must stay in sync even if the section is rejected.
    let stored: [UInt8] = [0x40, 1, 0x61, 1, 0x62]
    server.receive(frame(1, flags: 0x1, stream: 3, postBlock + stored))
    // 1.5 MB as literals that are not stored.
    let literal: [UInt8] = [0, 1, 0x78, 0x7F, 0xA1, 0x7C] + [UInt8](repeating: 0x79, count: 16_032)
    for number in 1...95 {
      server.receive(frame(9, flags: number == 95 ? 0x4 : 0, stream: 3, literal))
    }
    server.receive(frame(1, flags: 0x5, stream: 5, postBlock + [0xBE]))
    #expect(server.failure == nil)
    #expect(server.events.contains(.oversizedHeaders(stream: 3, endStream: true)))
    guard case .headers(5, let fields, true)? = server.events.last else {
      Issue.record("\(server.events)")
      return
    }
    #expect(fields["a"] == "b")
    server.connection.sendHeaders(stream: 3, [":status": "431"], endStream: true)
    #expect(try server.sent().contains { $0.type == 1 && $0.stream == 3 })
  }

  @Test func `too many stream errors end the connection`() {
    var server = ServerUnderTest()
    for number in 0..<2000 where server.failure == nil {
      server.receive(frame(1, flags: 0x5, stream: UInt32(2 * number + 1), [0x82]))
    }
    #expect(server.failure == .abuse(.streamErrors))
  }
}
