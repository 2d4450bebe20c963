import Testing

@testable import NodeAgent

@Suite struct `The rehearsal of a start` {
  /// The template ignores a failure of the warm-up, so only this test would detect one.
  @Test func `comes to its end`() {
    #expect(throws: Never.self) { try SupervisorWarmUp.run() }
  }
}
