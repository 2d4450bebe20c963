import Base
import JSON
import Testing

@testable import NodeAgentCore

/// The node's half of a drain: it waits for as long as it is told to, by its own clock.
@Suite struct `A deleted pod that proxies may still reach` {
  private let deleted: [(String, JSONValue)] = [("deletionTimestamp", "2026-01-01T00:00:00Z")]

  private func draining(grace: Int64 = 30) -> NodeHarness {
    var harness = NodeHarness()
    harness.start()
    harness.want("u1", grace: grace)
    harness.pass(.seconds(2))
    harness.want("u1", grace: grace, metadata: deleted, drain: 5)
    return harness
  }

  @Test(arguments: [(30, 5), (1, 1)])
  func `keeps its whole grace period after a bounded wait`(grace: Int64, wait: Int64) {
    var harness = draining(grace: grace)
    harness.pass(.milliseconds(wait * 1000 - 10))
    // Another write of the same pod must not start the wait anew.
    harness.want("u1", grace: grace, metadata: deleted, drain: 5)
    #expect(harness.orderedGrace("u1") == nil)
    harness.isCut = true
    harness.pass(.milliseconds(20))
    #expect(harness.orderedGrace("u1") == grace * 1000)
  }

  @Test func `stops at once when it is released or deleted by force`() {
    var (released, forced) = (draining(), draining())
    released.want("u1", metadata: deleted)
    #expect(released.orderedGrace("u1") == 30_000)
    forced.unwant("u1")
    forced.pass(.milliseconds(100))
    #expect(forced.running("u1") == 0)
  }

  @Test func `waits on, and no longer, under an agent that was restarted`() {
    var harness = draining()
    harness.killAgent()
    harness.start()
    harness.pass(.seconds(4))
    #expect(harness.orderedGrace("u1") == nil)
    harness.pass(.seconds(2))
    #expect(harness.running("u1") == 0)
  }
}
