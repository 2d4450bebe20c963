import Base
import Testing

@testable import NodeAgentCore

@Suite struct `The pod start queue` {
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
    harness.runUntilIdle()
    return harness
  }

  @Test func `pods start two at a time, each as soon as another one is running`() {
    for seed: UInt64 in 1...10 {
      var harness = harness(seed: seed)
      var peak = 0
      for _ in 0..<PodStartQueue.slotTimeout.milliseconds - 1 {
        harness.advance(.milliseconds(1))
        peak = max(peak, harness.node.host.podResources.keys.count { harness.running($0) == 0 })
      }
      #expect(peak == 2 && uids.allSatisfy { harness.running($0) == 1 }, "seed \(seed)")
    }
  }

  @Test func `pods do not wait for a blocked or deleted pod`() {
    let unsupported = #""schedulingGroup":{"podGroupName":"a"},"#
    let missingSecret = """
      "initContainers":[{"name":"first","image":"web:1","envFrom":[{"secretRef":{"name":"no"}}]}],
      """
    var harness = harness(spec: {
      ["u1": missingSecret, "u2": missingSecret, "u3": unsupported][$0] ?? ""
    })
    harness.deletePod("u4")
    harness.advance(PodStartQueue.slotTimeout - .milliseconds(1))
    #expect(uids.map(harness.running) == [0, 0, 0, 0, 1, 1])
    #expect(!harness.node.podUIDs.contains("u4"))
  }

  @Test func `a pod that starts slowly delays the next pod only until a timeout`() {
    let start = Instant(nanoseconds: 0)
    var queue = PodStartQueue(slotsMax: 1)
    for uid in ["b", "c", "a"] { queue.add(uid, now: start) }
    #expect(queue.startNextPod(now: start) == nil)
    #expect(queue.nextDue == start + PodStartQueue.slotTimeout)
    #expect(queue.startNextPod(now: start + PodStartQueue.slotTimeout) == "c")
    #expect(queue.isWaiting("a"))
  }
}
