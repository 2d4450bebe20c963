import Base
import JSON
import NetworkModel
import Objects
import Testing

@testable import NodeAgentCore

@Suite struct `Service environment variables that the node agent looks up` {
  private var harness = NodeHarness {
    $0.agent.isHollow = false
    $0.agent.runtime = .containers
  }

  private mutating func service(_ name: String, in namespace: String = "shop", _ spec: JSONValue) {
    let object: JSONValue = [
      "metadata": ["name": .string(name), "namespace": .string(namespace)],
      "spec": .object(spec.object?.withPort ?? JSONObject()),
    ]
    guard let record = NetworkChange(kind: "Service", object: object.object ?? JSONObject()),
      let value = record.value
    else { preconditionFailure("a Service has a record") }
    harness.store.put(record.key.bytes, value)
  }

  private mutating func putPod(_ uid: String, label: String = "a") {
    let value = """
      {"metadata":{"name":"\(uid)","namespace":"shop","uid":"\(uid)","labels":{"x":"\(label)"}},
      "spec":{"containers":[{"name":"main","image":"web:1"}]},
      "services":{"*":true,"kubernetes":["10.96.0.1",[443,"TCP"]]}}
      """
    harness.store.put(Bytes("/nodes/n1/desired/pods/\(uid)"), Bytes(value))
  }

  private mutating func runUntilIdle() {
    harness.runUntilIdle()
    harness.advance(.seconds(3))
  }

  private func hosts(_ uid: String) -> [String] {
    (harness.node.desiredState(uid)?["main"]?.spec.environment ?? [])
      .filter { $0.name.hasSuffix("_SERVICE_HOST") }.map { "\($0.name)=\($0.value)" }.sorted()
  }

  private let before = ["DB_SERVICE_HOST=10.96.0.7", "KUBERNETES_SERVICE_HOST=10.96.0.1"]

  @Test mutating func `a pod gets variables for the Services that exist when it reaches the node`()
  {
    harness.start()
    let idleWatches = harness.store.watchCount
    service("db", ["clusterIP": "10.96.0.7"])
    service("headless", ["clusterIP": "None"])
    service("foreign", in: "shop2", ["clusterIP": "10.96.0.8"])
    putPod("u1")
    runUntilIdle()
    #expect(hosts("u1") == before)

    harness.store.delete("/network/services/shop/db")
    service("dual", ["clusterIP": "fd00::9", "clusterIPs": ["fd00::9", "10.96.0.9"]])
    putPod("u2")
    runUntilIdle()
    #expect(hosts("u2") == ["DUAL_SERVICE_HOST=fd00::9", "KUBERNETES_SERVICE_HOST=10.96.0.1"])
    #expect(harness.store.watchCount == idleWatches + 1)
    harness.deletePod("u1")
    harness.deletePod("u2")
    #expect(harness.store.watchCount == idleWatches)
  }

  @Test mutating func `the Service list survives a pod update and a reboot without the store`() {
    harness.start()
    service("db", ["clusterIP": "10.96.0.7"])
    putPod("u1")
    runUntilIdle()
    service("later", ["clusterIP": "10.96.0.8"])
    putPod("u1", label: "b")
    runUntilIdle()
    harness.isPartitioned = true
    harness.reboot()
    harness.start()
    harness.advance(.seconds(60))
    #expect(harness.running("u1") == 1)
    #expect(hosts("u1") == before)
  }

  @Test mutating func `a pod that is deleted while it waits for the Services never starts`() {
    harness.start()
    let idleWatches = harness.store.watchCount
    putPod("u1")
    harness.deletePod("u1")
    runUntilIdle()
    #expect(harness.node.desiredState("u1") == nil)
    #expect(harness.store.watchCount == idleWatches)
  }
}

extension JSONObject {
  fileprivate var withPort: JSONObject {
    var spec = self
    spec["ports"] = [["port": 80]]
    return spec
  }
}
