import Base
import JSON
import Testing

@testable import NodeAgentCore

/// The order and the messages follow Kubernetes' "Node Shutdowns".
@Suite struct `Graceful node shutdown` {
  private let shutdown = NodeShutdownRequest(
    id: "1", boot: "b", graceSeconds: 20, criticalGraceSeconds: 7)

  private func shuttingDown() -> NodeHarness {
    var harness = NodeHarness()
    harness.start()
    harness.putPod("web")
    harness.putPod("dns", priority: 2_000_001_000)
    harness.advance(.seconds(2))
    harness.send(.shutdown(shutdown))
    harness.advance(.seconds(1))
    return harness
  }

  @Test func `regular pods are drained and stopped before critical pods`() throws {
    var harness = shuttingDown()
    #expect(try harness.condition("Ready", of: "node")?["message"] == "node is shutting down")
    #expect(try harness.condition("Ready", of: "pods/web")?["status"] == "False")
    #expect(try harness.condition("Ready", of: "pods/dns")?["status"] == "True")
    harness.killAgent()
    harness.start()
    harness.putPod("late")
    // A controller may delete a pod that is not ready while proxies still select it.
    harness.putPod("web", metadata: [("deletionTimestamp", "2026-01-01T00:00:00Z")])
    #expect(harness.stopGraceMilliseconds("web") == nil)
    harness.putPod("web", isDrained: true)
    #expect(
      harness.stopGraceMilliseconds("web") == 20_000 && harness.node.shutdownProgress == .stopping)
    harness.advance(.seconds(6))
    #expect(
      harness.stopGraceMilliseconds("dns") == 7_000 && harness.node.shutdownProgress == .reported)
    for (uid, reason) in [("web", "Terminated"), ("dns", "Terminated"), ("late", "NodeShutdown")] {
      let status = try harness.report(uid)?["status"]
      #expect(status?["phase"] == "Failed" && status?["reason"]?.string == reason)
    }
  }

  @Test func `pods stop even if the store is unreachable, and are reported after the reboot`()
    throws
  {
    var harness = shuttingDown()
    harness.isPartitioned = true
    harness.advance(.seconds(11))
    #expect(harness.node.shutdownProgress == .stopped)
    harness.reboot()
    harness.isPartitioned = false
    harness.start()
    harness.advance(.seconds(2))
    #expect(try harness.phase("dns") == "Failed" && harness.node.runtime.running.isEmpty)
    #expect(try harness.condition("Ready", of: "node")?["status"] == "True")
  }

  @Test(arguments: [false, true])
  func `a shutdown that preserves pods stops them in order, then restarts them`(reboots: Bool)
    throws
  {
    var (harness, request) = (NodeHarness(), shutdown)
    request.preservesPods = true
    #expect(try NodeShutdownRequest(decoding: request.encoded) == request)
    harness.start()
    let policies = ["web": "Always", "job": "OnFailure", "once": "Never"]
    for uid in policies.keys.sorted() { harness.putPod(uid, policy: policies[uid] ?? "") }
    harness.advance(.seconds(2))
    harness.send(.shutdown(request))
    harness.advance(.seconds(1))
    #expect(try harness.condition("Ready", of: "pods/web")?["status"] == "False")
    #expect(harness.stopGraceMilliseconds("web") == nil)
    harness.advance(.seconds(30))
    #expect(harness.node.runtime.running.isEmpty && harness.node.shutdownProgress == .reported)
    if reboots {
      harness.reboot()
      harness.start()
    } else {
      harness.send(.shutdown(nil))
    }
    harness.advance(.seconds(2))
    #expect(["web", "job", "once"].map(harness.running) == [1, 1, 0])
    #expect(try harness.phase("once") == "Failed" && harness.phase("web") == "Running")
  }

  @Test func `canceling the shutdown spares the pods that are not terminating yet`() {
    var harness = shuttingDown()
    harness.send(.shutdown(nil))
    harness.putPod("new")
    harness.advance(.seconds(60))
    #expect(["web", "dns", "new"].map(harness.running) == [0, 1, 1])
  }

  @Test func `the shutdown files round-trip, and corrupt ones do not cause a crash`() throws {
    let desiredState = try #require(shuttingDown().node.desiredState("web"))
    #expect(try DesiredPodState(decoding: desiredState.encoded) == desiredState)
    #expect(try NodeShutdownRequest(decoding: shutdown.encoded) == shutdown)
    var random = PRNG(seed: 1)
    for _ in 0..<500 {
      var text = Array(shutdown.encoded.text)
      let damage = ["-", "\"", "e9", "999999999999999999"][random.randomBelow(4)]
      text.insert(contentsOf: damage, at: random.randomBelow(text.count))
      guard let read = try? NodeShutdownRequest(decoding: Bytes(String(text))) else { continue }
      #expect(read.timeMax > .zero && read.timeMax < .seconds(200_000))
    }
  }
}
