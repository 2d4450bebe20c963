import Testing

@testable import Transport

@Suite struct `HTTP/1.1 request numbers` {
  /// Without wraparound, a connection that served 2^31 requests would crash the process.
  @Test func `request numbers wrap around after the maximum`() {
    #expect(HTTP1ServerHandler.nextStreamID(after: 1) == 3)
    #expect(HTTP1ServerHandler.nextStreamID(after: .max) == 1)
  }
}
