import Base
import JSON
import Testing

@testable import NodeAgentCore

@Suite struct `A static pod` {
  private func pod(_ command: String = "serve", extraFields: String = "") throws(StaticPod
    .ManifestError)
    -> StaticPod
  {
    try read(
      "{kind: Pod, metadata: {name: web}, spec: {containers: [{name: main, command: [\(command)]}]\(extraFields)}}"
    )
  }

  private func read(_ text: String) throws(StaticPod.ManifestError) -> StaticPod {
    try StaticPod(manifest: Bytes(text), node: "n1") { bytes in
      Hex.zeroPadded(bytes.array.reduce(0) { $0 &* 31 &+ UInt64($1) })
    }
  }

  @Test func `a static pod runs while the store is unreachable, and is kept after reconnecting`()
    throws
  {
    var harness = NodeHarness()
    harness.isPartitioned = true
    harness.start()
    let web = try pod()
    harness.send(.staticPods([web]))
    harness.advance(.seconds(2))
    #expect(harness.running(web.uid) == 1)
    harness.isPartitioned = false
    harness.killAgent()
    harness.start()
    harness.advance(.seconds(20))
    let report = try harness.report(web.uid)
    #expect(report?["status"]?["containerStatuses"]?[0]?["restartCount"] == 0)
    #expect(report?["staticPod"]?["metadata"]?["name"] == "web-n1" && harness.running(web.uid) == 1)
    harness.send(.staticPods([]))
    harness.advance(.seconds(5))
    #expect(try harness.report(web.uid) == nil && harness.running(web.uid) == 0)
  }

  @Test func `a static pod is replaced by its next version, and never runs alongside it`() throws {
    var harness = NodeHarness()
    harness.start()
    let (first, second) = (try pod("one"), try pod("two"))
    harness.send(.staticPods([first]))
    harness.advance(.seconds(2))
    harness.send(.staticPods([second]))
    for _ in 0..<500 {
      #expect(
        harness.node.desiredState(first.uid) == nil || harness.node.desiredState(second.uid) == nil)
      harness.advance(.milliseconds(10))
    }
    #expect(harness.running(first.uid) == 0 && harness.running(second.uid) == 1)
  }

  @Test func `a static pod that a shutdown terminated runs again after the reboot`() throws {
    var harness = NodeHarness()
    harness.start()
    let web = try pod()
    harness.send(.staticPods([web]))
    harness.advance(.seconds(2))
    harness.send(
      .shutdown(NodeShutdownRequest(id: "1", boot: "b", graceSeconds: 2, criticalGraceSeconds: 2)))
    harness.advance(.seconds(10))
    harness.send(.staticPods([web]))
    harness.advance(.seconds(2))
    #expect(try harness.phase(web.uid) == "Failed")
    harness.reboot()
    harness.start()
    harness.send(.staticPods([web]))
    harness.advance(.seconds(5))
    #expect(harness.running(web.uid) == 1)
  }

  @Test func `a static pod's identity does not depend on the formatting of its manifest`() throws {
    let text =
      "# why\r\nkind: Pod\r\nmetadata:\r\n  name: web\r\nspec:\r\n  containers:\r\n  - {name: main, command: [serve]}\r\n---\r\n"
    #expect(try read("\u{FEFF}" + text) == pod())
  }

  @Test(arguments: [
    ", serviceAccountName: a", ", volumes: [{name: v, secret: {secretName: s}}]",
    ", volumes: [{name: v, persistentVolumeClaim: {claimName: c}}]",
    ", imagePullSecrets: [{name: s}]",
  ])
  func `a static pod cannot refer to other API objects`(extraFields: String) {
    #expect(throws: StaticPod.ManifestError.self) { try pod(extraFields: extraFields) }
  }

  @Test(arguments: [
    "", "[", "kind: Service", "{kind: Pod, metadata: {name: A}}",
    "{kind: Pod, metadata: {name: a}}",
  ])
  func `a manifest that is not a valid Pod is rejected`(text: String) {
    #expect(throws: StaticPod.ManifestError.self) { try read(text) }
  }
}
