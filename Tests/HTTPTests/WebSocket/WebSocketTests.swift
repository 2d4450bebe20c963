import Base
import HTTP
import Testing

@Suite struct `WebSocket frames` {
  /// The masked "Hello" of RFC 6455 §5.7, then three fragments with a ping between them, each with
  /// a different length encoding.
  private static let sample = [
    "818537fa213d7f9f4d5158", "02810100000060", "898000000000", "00fe00010000000062",
    "80ff00000000000000010000000063",
  ].joined()

  private func read(_ bytes: Bytes, inPartsOf size: Int = .max) throws -> [WebSocketMessage] {
    var reader = WebSocketReader(messageBytesMax: 100)
    var found: [WebSocketMessage] = []
    for start in stride(from: 0, to: bytes.count, by: size) {
      var part = bytes.dropFirst(start).prefix(size)
      while let next = try reader.nextMessage(from: &part) { found.append(next) }
    }
    return found
  }

  private func bytes(_ hex: String) throws -> Bytes { try #require(Hex.decode(hex)) }

  @Test func `the handshake matches the RFC's example`() throws {
    let fields: HeaderFields = [
      "upgrade": "WebSocket", "connection": "keep-alive, Upgrade", "sec-websocket-version": "13",
      "sec-websocket-key": "dGhlIHNhbXBsZSBub25jZQ==", "sec-websocket-protocol": "chat, superchat",
    ]
    let handshake = try #require(WebSocketHandshake(fields))
    #expect(handshake.subprotocols == ["chat", "superchat"])
    let hash = try bytes("b37a4f2cc0624f1690f64606cf385945b2bec4ea")
    let response = handshake.responseFields(subprotocol: "chat") {
      $0 == "dGhlIHNhbXBsZSBub25jZQ==258EAFA5-E914-47DA-95CA-C5AB0DC85B11" ? hash : Bytes()
    }
    #expect(response["sec-websocket-accept"] == "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=")
    for needed in fields.dropLast() {
      let others = HeaderFields(fields.filter { $0 != needed })
      #expect(WebSocketHandshake(others) == nil)
    }
  }

  @Test func `only client frames are masked`() throws {
    var reader = WebSocketReader(from: .server, messageBytesMax: 100)
    // The unmasked "Hello" of RFC 6455 §5.7, and then the masked one.
    var input = try bytes("810548656c6c6f818537fa213d7f9f4d5158")
    #expect(try reader.nextMessage(from: &input) == .init(.text, "Hello"))
    #expect(throws: WebSocketError.wrongMasking) { try reader.nextMessage(from: &input) }
    #expect(try WebSocketMessage(.text, "a").encoded(from: .client) == bytes("81810000000061"))
  }

  @Test func `frames are joined into messages however the input is split`() throws {
    let messages: [WebSocketMessage] = [
      .init(.text, "Hello"), .init(.ping, ""), .init(.binary, "abc"),
    ]
    for size in [1, 5, .max] { #expect(try read(bytes(Self.sample), inPartsOf: size) == messages) }
  }

  @Test func `frames are written with the shortest length encoding`() {
    let heads = [125: "827d", 126: "827e007e", 65_535: "827effff", 65_536: "827f0000000000010000"]
    for (count, head) in heads {
      let frame = WebSocketMessage(.binary, Bytes([UInt8](repeating: 1, count: count))).encoded
      #expect(Hex.encode(frame.prefix(frame.count - count)) == head)
    }
  }

  @Test func `invalid frames are rejected before their payload arrives`() {
    let cases: [String: WebSocketError] = [
      "8105": .wrongMasking, "838100000000": .unknownKind, "c18100000000": .unknownKind,
      "098100000000": .badControlFrame, "89fe007e00000000": .badControlFrame,
      "808100000000": .badFragment, "028000000000828100000000": .badFragment,
      "82ffffffffffffffffff00000000": .tooLarge, "0281000000006180e400000000": .tooLarge,
    ]
    for (hex, error) in cases { #expect(throws: error) { try read(bytes(hex)) } }
  }

  @Test func `randomly damaged frames never trap, and parse the same however they are split`()
    throws
  {
    let valid = try bytes(Self.sample).array
    var random = PRNG(seed: 1)
    for _ in 0..<3_000 {
      var damaged = valid
      damaged[random.randomBelow(damaged.count)] = UInt8(random.randomBelow(256 as Int))
      let complete = try? read(Bytes(damaged))
      let cut = try? read(Bytes(damaged), inPartsOf: 1 + random.randomBelow(9))
      #expect(complete == cut)
    }
  }
}
