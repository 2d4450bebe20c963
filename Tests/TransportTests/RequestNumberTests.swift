import Testing

@testable import Transport

@Suite struct `Numbers of requests over HTTP/1.1` {
  /// Without wraparound, a connection that served 2^31 requests would crash the process.
  @Test func `begin again behind the last one`() {
    #expect(HTTP1ServerHandler.number(after: 1) == 3)
    #expect(HTTP1ServerHandler.number(after: .max) == 1)
  }
}
