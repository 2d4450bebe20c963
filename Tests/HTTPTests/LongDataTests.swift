import Base
import HTTP
import Testing

/// DATA frames that arrive in several pieces.
@Suite struct `A long DATA frame` {
  private static let payload = (0..<10_000).map { UInt8(truncatingIfNeeded: $0) }

  private static func address(_ bytes: Bytes) -> UInt {
    bytes.withUnsafeBytes { UInt(bitPattern: $0.baseAddress) }
  }

  /// Splits the bytes into pieces of up to `size`.
  private static func split(_ bytes: [UInt8], _ size: Int) -> [Bytes] {
    stride(from: 0, to: bytes.count, by: size).map {
      Bytes(Array(bytes[$0..<min($0 + size, bytes.count)]))
    }
  }

  @Test(arguments: [1, 5, 9, 4_000, 10_008, 10_009])
  func `a long frame is delivered incrementally without copying`(size: Int) {
    var server = ServerUnderTest()
    server.receive(frame(1, flags: 0x4, stream: 1, postBlock))
    var received: [UInt8] = []
    var ends = 0
    for part in Self.split(frame(0, flags: 0x1, stream: 1, Self.payload), size) {
      server.events = []
      server.connection.receive(part, into: &server.events)
      let position = Self.address(part)
      for case .data(_, let bytes, let endStream) in server.events {
        #expect((position..<position + UInt(part.count)).contains(Self.address(bytes)))
        received += bytes.array
        if endStream { ends += 1 }
      }
    }
    #expect(received == Self.payload)
    #expect(ends == 1)
    #expect(server.failure == nil)
  }

  @Test func `a long frame on a closed stream is discarded, and the next frame is parsed`() throws {
    var server = ServerUnderTest()
    server.receive(frame(1, flags: 0x4, stream: 1, postBlock))
    let bytes = frame(0, stream: 1, Self.payload)
    server.receive(Array(bytes[..<5_000]))
    server.connection.reset(stream: 1, .cancel)
    server.events = []
    server.receive(Array(bytes[5_000...]) + frame(0, stream: 1, Self.payload))
    #expect(server.events.isEmpty)
    server.receive(frame(1, flags: 0x5, stream: 3, postBlock))
    #expect(server.events.count == 1)
    #expect(server.failure == nil)
  }

  @Test func `a long frame counts against the window before its payload arrives`() {
    var limits = HTTP2Limits()
    limits.streamWindow = 65_535
    var server = ServerUnderTest(limits: limits)
    server.receive(frame(1, flags: 0x4, stream: 1, postBlock))
    server.connection.pauseWindowUpdates(stream: 1)
    for _ in 0..<6 { server.receive(frame(0, stream: 1, Self.payload)) }
    server.events = []
    server.receive(Array(frame(0, stream: 1, Self.payload)[..<9]))
    #expect(server.events == [.reset(stream: 1, .flowControlError)])
  }
}
