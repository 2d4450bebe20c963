import Base
import HTTP
import JSON
import Objects
import Testing

@testable import APIServerCore

/// The pod `p1` runs on the node `n1`, and so on. `n3` is not ready.
@Suite struct `The metrics of nodes and pods` {
  private let harness = APIHarness()
  private let root = "/apis/metrics.k8s.io/v1beta1"

  init() {
    harness.send(
      "POST", "/api/v1/namespaces",
      body: ["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "w"]])
    let window = UsageWindow(end: harness.moment.wall, length: .seconds(10))
    let usage = ResourceUsage(cpuNanocores: 250_000_000, memoryBytes: 64 << 20)
    let pods = (1...3).map { PodUsage(uid: add($0), window: window, containers: ["main": usage]) }
    // Only `n1` responds, and it also reports the other nodes' pods.
    harness.usage = ["n1": NodeUsage(window: window, total: usage, pods: pods)]
  }

  /// Creates a node with its pod, and returns the pod's UID.
  private func add(_ number: Int) -> String {
    let (node, pod) = (JSONValue.string("n\(number)"), JSONValue.string("p\(number)"))
    let object: JSONValue = [
      "apiVersion": "v1", "kind": "Node", "metadata": ["name": node],
      "status": [
        "addresses": [["type": "InternalIP", "address": "192.0.2.1"]],
        "daemonEndpoints": ["kubeletEndpoint": ["Port": 10_250]],
        "conditions": [["type": "Ready", "status": number < 3 ? "True" : "Unknown"]],
      ],
    ]
    harness.send("POST", "/api/v1/nodes", body: object)
    #expect(harness.send("PUT", "/api/v1/nodes/n\(number)/status", body: object).code == 200)
    let created = harness.send(
      "POST", "/api/v1/namespaces/w/pods",
      body: [
        "apiVersion": "v1", "kind": "Pod", "metadata": ["name": pod, "labels": ["app": pod]],
        "spec": ["nodeName": node, "containers": [["name": "main", "image": "none"]]],
      ])
    return created.json["metadata"]?["uid"]?.string ?? ""
  }

  private func names(_ path: String) -> [String]? {
    harness.send("GET", root + path).json["items"]?.array?.compactMap {
      $0["metadata"]?["name"]?.string
    }
  }

  @Test func `metrics come only from ready nodes, and a node can report only its own pods`() {
    #expect(names("/nodes") == ["n1"])
    #expect(names("/pods") == ["p1"])
    #expect(harness.queriedAgents == ["n1", "n2"])
    #expect(names("/namespaces/w/pods?labelSelector=app%3Dp2") == [])
    #expect(harness.queriedAgents == ["n2"])
  }

  @Test func `metrics are served as JSON and as protobuf`() {
    let pod = harness.send("GET", root + "/namespaces/w/pods/p1").json
    #expect(pod["kind"] == "PodMetrics" && pod["window"] == "10s")
    #expect(pod["containers"] == [["name": "main", "usage": ["cpu": "250m", "memory": "64Mi"]]])
    let protobuf: Bytes = "application/vnd.kubernetes.protobuf"
    let response = harness.send("GET", root + "/pods", fields: ["accept": protobuf])
    #expect(response.fields["content-type"] == protobuf)
  }
}
