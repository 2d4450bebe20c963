import Base
import HTTP
import Testing

@Suite struct `gRPC messages` {
  static let two: [UInt8] = [0, 0, 0, 0, 3, 1, 2, 3, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 9]

  @Test func `messages are parsed from DATA however it is split`() throws {
    for size in 1...Self.two.count {
      var reader = GRPCMessageReader(messageBytesMax: 100)
      var messages: [Bytes] = []
      var rest = Self.two[...]
      while !rest.isEmpty {
        try reader.receive(Bytes(Array(rest.prefix(size))), into: &messages)
        rest = rest.dropFirst(size)
      }
      #expect(messages == [Bytes([1, 2, 3]), Bytes(), Bytes([9])])
      #expect(reader.isAtBoundary)
    }
  }

  @Test func `after a partial message, the reader is not at a message boundary`() throws {
    var reader = GRPCMessageReader(messageBytesMax: 100)
    var messages: [Bytes] = []
    try reader.receive(Bytes([0, 0, 0, 0, 2, 1]), into: &messages)
    #expect(messages.isEmpty)
    #expect(!reader.isAtBoundary)
  }

  @Test func `gzip messages are decompressed within the same size limit`() throws {
    // "a" repeated 100 times, compressed with Python's gzip.
    let packed = try #require(Hex.decode("1f8b08000000000002034b4ca43d0000647a70af64000000")).array
    func read(_ packed: [UInt8], bytesMax: Int) throws -> [Bytes] {
      var reader = GRPCMessageReader(messageBytesMax: bytesMax, usesGzip: true)
      var messages: [Bytes] = []
      let plain: [UInt8] = [0, 0, 0, 0, 1, 0x62]
      try reader.receive(
        Bytes([1, 0, 0, 0, UInt8(packed.count)] + packed + plain), into: &messages)
      return messages
    }
    #expect(try read(packed, bytesMax: 100) == [Bytes(String(repeating: "a", count: 100)), "b"])
    let large = #expect(throws: GRPCStatus.self) { try read(packed, bytesMax: 99) }
    let cut = #expect(throws: GRPCStatus.self) { try read(packed.dropLast(), bytesMax: 100) }
    #expect([large?.code, cut?.code] == [8, 13])
  }

  @Test func `unexpectedly compressed or oversized messages are rejected from their prefix`() {
    var reader = GRPCMessageReader(messageBytesMax: 100)
    var messages: [Bytes] = []
    let compressed = #expect(throws: GRPCStatus.self) {
      try reader.receive(Bytes([1, 0, 0, 0, 2]), into: &messages)
    }
    #expect(compressed?.code == 13)
    var other = GRPCMessageReader(messageBytesMax: 100)
    let large = #expect(throws: GRPCStatus.self) {
      try other.receive(Bytes([0, 0, 0, 0, 101]), into: &messages)
    }
    #expect(large?.code == 8)
    // grpc-go's text, which clients print.
    #expect(large?.message == "grpc: received message larger than max (101 vs. 100)")
  }
}

@Suite struct `gRPC calls` {
  static let head: HeaderFields = [
    ":method": "POST", ":scheme": "http", ":path": "/etcdserverpb.KV/Put",
    "content-type": "application/grpc", "te": "trailers",
  ]

  static func adding(_ name: Bytes, _ value: Bytes) -> HeaderFields {
    var fields = head
    fields.append(name, value)
    return fields
  }

  // PROTOCOL-HTTP2.md, Timeout.
  @Test(arguments: [
    ("5S", UInt64(5_000_000_000)), ("4999912u", 4_999_912_000), ("1m", 1_000_000), ("7n", 7),
    ("2M", 120_000_000_000), ("99999999H", .max), ("1H", 3_600_000_000_000), ("0n", 0),
  ])
  func `a call's deadline is parsed from grpc-timeout`(text: String, expected: UInt64) throws {
    let request = try GRPCRequest(Self.adding("grpc-timeout", Bytes(text)))
    #expect(request.timeoutNanoseconds == expected)
    #expect(request.path == Bytes("/etcdserverpb.KV/Put"))
  }

  @Test(arguments: ["", "5", "S", "-1S", "123456789S", "1s", "1.5S", " 1S"])
  func `a call with a malformed deadline is rejected`(text: String) {
    #expect(throws: GRPCRequestError.self) {
      try GRPCRequest(Self.adding("grpc-timeout", Bytes(text)))
    }
  }

  @Test func `gRPC calls are distinguished from other requests`() throws {
    #expect(throws: GRPCRequestError.notPost) { try GRPCRequest([":method": "GET"]) }
    for type: Bytes in ["application/json", "application/grpc-web", "application/grpcx"] {
      #expect(throws: GRPCRequestError.notGRPC) {
        try GRPCRequest([":method": "POST", "content-type": type])
      }
    }
    for type: Bytes in ["application/grpc+proto", "application/grpc;charset=utf-8"] {
      #expect(throws: Never.self) {
        try GRPCRequest([":method": "POST", ":path": "/a/b", "content-type": type])
      }
    }
    #expect(throws: GRPCRequestError.self) {
      try GRPCRequest(Self.adding("grpc-encoding", "snappy"))
    }
  }

  @Test(arguments: [0, 1, 99_999_999, 100_000_000, 5_000_000_001, UInt64.max])
  func `an encoded deadline is never shorter than requested`(nanoseconds: UInt64) throws {
    let text = GRPCRequest.timeoutValue(nanoseconds: nanoseconds)
    let read = try #require(GRPCRequest.parseNanoseconds(timeout: text))
    #expect(read >= nanoseconds)
    #expect(Double(read) <= Double(nanoseconds) * 1.01 + 1)
  }

  @Test func `a response's headers, message and trailers are written in one output`() throws {
    var server = ServerUnderTest()
    server.receive(frame(1, flags: 0x5, stream: 1, postBlock))
    server.connection.sendUnaryResponse(stream: 1, Bytes([0xAB]))
    var decoder = HPACKDecoder(listBytesMax: 1000)
    let sent = try server.sent()
    #expect(sent.map(\.type) == [1, 0, 1])
    #expect(sent.map(\.flags) == [0x4, 0, 0x5])
    #expect(sent[1].payload == [0, 0, 0, 0, 1, 0xAB])
    #expect(
      pairs(try decoder.decode(Bytes(sent[0].payload)).fields)
        == [
          [":status", "200"], ["content-type", "application/grpc"],
          ["grpc-accept-encoding", "gzip"],
        ])
    #expect(
      pairs(try decoder.decode(Bytes(sent[2].payload)).fields) == [["grpc-status", "0"]])
    #expect(server.connection.openStreams == 0)
  }

  @Test func `a call that fails immediately gets a trailers-only response`() throws {
    var server = ServerUnderTest()
    server.receive(frame(1, flags: 0x5, stream: 1, postBlock))
    server.connection.sendStatus(
      stream: 1, GRPCStatus(.notFound, "etcdserver: requested lease not found, 100% \u{E9}"))
    var decoder = HPACKDecoder(listBytesMax: 1000)
    let sent = try server.sent()
    #expect(sent.map(\.flags) == [0x5])
    #expect(
      pairs(try decoder.decode(Bytes(sent[0].payload)).fields) == [
        [":status", "200"], ["content-type", "application/grpc"], ["grpc-accept-encoding", "gzip"],
        ["grpc-status", "5"],
        ["grpc-message", "etcdserver: requested lease not found, 100%25 %C3%A9"],
      ])
  }

  @Test func `a client derives the status from the HTTP status if grpc-status is missing`() {
    #expect(
      GRPCStatus(trailers: ["grpc-status": "7", "grpc-message": "a%20b%zz"], httpStatus: "200")
        == GRPCStatus(.permissionDenied, "a b%zz"))
    #expect(GRPCStatus(trailers: ["grpc-status": "x"], httpStatus: "503").code == 14)
    #expect(GRPCStatus(trailers: [:], httpStatus: "401").code == 16)
    #expect(GRPCStatus(trailers: [:], httpStatus: nil).code == 2)
  }
}
