import Testing

@testable import NodeAgent

@Suite struct `The rehearsal of a start` {
  /// The template goes on after a failure, so nothing else would show one.
  @Test func `comes to its end`() {
    #expect(throws: Never.self) { try SupervisorWarmUp.run() }
  }
}
