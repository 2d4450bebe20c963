import Base
import Testing

@testable import NodeAgentCore

@Suite struct `Pods that arrive together` {
  private let uids = (1...6).map { "u\($0)" }

  private func harness(
    seed: UInt64 = 1, spec: (String) -> String = { _ in "" }
  ) -> NodeHarness {
    var harness = NodeHarness(seed: seed) {
      $0.agent.isHollow = false
      $0.agent.runtime = .containers
      $0.agent.startsMax = 2
      $0.host.delayMillisecondsMax = 10
    }
    harness.start()
    for uid in uids {
      let value = """
        {"metadata":{"name":"\(uid)","namespace":"default","uid":"\(uid)"},"spec":{\(spec(uid))
        "containers":[{"name":"main","image":"web:1"}]}}
        """
      harness.store.put(Bytes("/nodes/n1/desired/pods/\(uid)"), Bytes(value))
    }
    harness.settle()
    return harness
  }

  @Test func `begin two at a time, and each as soon as another runs`() {
    for seed: UInt64 in 1...10 {
      var harness = harness(seed: seed)
      var most = 0
      for _ in 0..<StartQueue.turnLimit.milliseconds - 1 {
        harness.pass(.milliseconds(1))
        most = max(most, harness.node.host.parts.keys.count { harness.running($0) == 0 })
      }
      #expect(most == 2 && uids.allSatisfy { harness.running($0) == 1 }, "seed \(seed)")
    }
  }

  @Test func `do not wait for one that cannot go on, or that was deleted`() {
    let refused = #""schedulingGroup":{"podGroupName":"a"},"#
    let lacking = """
      "initContainers":[{"name":"first","image":"web:1","envFrom":[{"secretRef":{"name":"no"}}]}],
      """
    var harness = harness(spec: { ["u1": lacking, "u2": lacking, "u3": refused][$0] ?? "" })
    harness.unwant("u4")
    harness.pass(StartQueue.turnLimit - .milliseconds(1))
    #expect(uids.map(harness.running) == [0, 0, 0, 0, 1, 1])
    #expect(!harness.node.podUIDs.contains("u4"))
  }

  @Test func `wait for a slow one only for the length of a turn`() {
    let start = Instant(nanoseconds: 0)
    var queue = StartQueue(turnsMax: 1)
    for uid in ["b", "c", "a"] { queue.join(uid, now: start) }
    #expect(queue.advance(now: start) == nil)
    #expect(queue.nextDue == start + StartQueue.turnLimit)
    #expect(queue.advance(now: start + StartQueue.turnLimit) == "c")
    #expect(queue.holdsBack("a"))
  }
}
