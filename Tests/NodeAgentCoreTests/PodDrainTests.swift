import Base
import JSON
import Testing

@testable import NodeAgentCore

/// The node's part of connection draining: it waits for the requested time, by its own clock.
@Suite struct `Connection draining for a deleted pod` {
  private let deleted: [(String, JSONValue)] = [("deletionTimestamp", "2026-01-01T00:00:00Z")]

  private func draining(grace: Int64 = 30) -> NodeHarness {
    var harness = NodeHarness()
    harness.start()
    harness.putPod("u1", grace: grace)
    harness.advance(.seconds(2))
    harness.putPod("u1", grace: grace, metadata: deleted, drain: 5)
    return harness
  }

  @Test(arguments: [(30, 5), (1, 1)])
  func `a pod waits a limited time for connection draining, then gets its full grace period`(
    grace: Int64, wait: Int64
  ) {
    var harness = draining(grace: grace)
    harness.advance(.milliseconds(wait * 1000 - 10))
    // Another write of the same pod must not restart the drain.
    harness.putPod("u1", grace: grace, metadata: deleted, drain: 5)
    #expect(harness.stopGraceMilliseconds("u1") == nil)
    harness.isPartitioned = true
    harness.advance(.milliseconds(20))
    #expect(harness.stopGraceMilliseconds("u1") == grace * 1000)
  }

  @Test func `a pod stops immediately when draining ends early or the pod is force-deleted`() {
    var (released, forced) = (draining(), draining())
    released.putPod("u1", metadata: deleted)
    #expect(released.stopGraceMilliseconds("u1") == 30_000)
    forced.deletePod("u1")
    forced.advance(.milliseconds(100))
    #expect(forced.running("u1") == 0)
  }

  @Test func `draining continues after an agent restart, and still has a time limit`() {
    var harness = draining()
    harness.killAgent()
    harness.start()
    harness.advance(.seconds(4))
    #expect(harness.stopGraceMilliseconds("u1") == nil)
    harness.advance(.seconds(2))
    #expect(harness.running("u1") == 0)
  }
}
