import Testing

@testable import NodeAgent

@Suite struct `The supervisor warm-up` {
  /// The template ignores a failure of the warm-up, so only this test would detect one.
  @Test func `SupervisorWarmUp runs without throwing`() {
    #expect(throws: Never.self) { try SupervisorWarmUp.run() }
  }
}
