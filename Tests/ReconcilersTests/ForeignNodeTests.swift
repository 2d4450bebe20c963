import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

/// Nodes that a kubelet registered, and what others write on Keelson's own.
@Suite struct `Nodes and those who write them` {
  private let lease = StoreKey.object(
    ObjectKey(.lease, namespace: "kube-node-lease", name: "k1"))

  /// A kubelet's Node, which says how it is, and its Lease.
  private func story(posted: Bool = true) -> NodeStory {
    var story = NodeStory([NodeLifecycle()])
    var node = nodeObject("k1")
    if posted {
      node = node.replacing(
        "status",
        [
          "conditions": [
            [
              "type": "Ready", "status": "True", "reason": "KubeletReady",
              "lastHeartbeatTime": .string(story.now.rfc3339),
            ]
          ]
        ])
    } else {
      node = node.replacing("status", [:])
      let meta = node["metadata"]?.replacing(
        "creationTimestamp", .string(story.now.rfc3339))
      node = node.replacing("metadata", meta)
    }
    story.put(node)
    return story
  }

  private func renew(_ story: inout NodeStory) {
    story.put(
      lease,
      [
        "apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
        "metadata": ["name": "k1", "namespace": "kube-node-lease"],
        "spec": [
          "holderIdentity": "k1", "leaseDurationSeconds": 40,
          "renewTime": .string(story.now.rfc3339Micro),
        ],
      ])
  }

  @Test func `a kubelet's Node is ready as long as its Lease is renewed`() {
    var story = story()
    let before = story.node("k1")?.json
    for _ in 0..<30 {
      renew(&story)
      story.settle()
      #expect(story.committed.isEmpty)
      story.advance(.seconds(10))
    }
    #expect(story.node("k1")?.json == before)
  }

  @Test func `a kubelet that stops renewing is silent after 50 s, and heard when it goes on`()
    throws
  {
    var story = story()
    renew(&story)
    story.settle()
    #expect(story.lookAgain == .milliseconds(50_001))
    story.advance(.seconds(50))
    story.lookAtAll()
    story.settle()
    #expect(story.committed.isEmpty && story.lookAgain == .milliseconds(1))
    story.advance(.milliseconds(1))
    story.lookAtAll()
    story.settle()
    let ready = try #require(story.node("k1")?.condition("Ready"))
    #expect(ready["status"] == "Unknown" && ready["reason"] == "NodeStatusUnknown")
    #expect(ready["message"] == "Kubelet stopped posting node status.")
    #expect(story.node("k1")?.node?.taints.first?.key == "node.kubernetes.io/unreachable")
    // The kubelet renews, and posts its status when it sees what has become of it.
    renew(&story)
    story.settle()
    #expect(story.node("k1")?.condition("Ready")?["status"] == "Unknown")
    story.put(
      try #require(story.node("k1").map { JSONValue.object($0.json) }).replacing(
        "status", ["conditions": [["type": "Ready", "status": "True"]]]))
    story.settle()
    #expect(story.node("k1")?.node?.taints.isEmpty == true)
  }

  @Test func `a Node that nobody ever spoke for is given a minute`() {
    var story = story(posted: false)
    story.settle()
    #expect(story.node("k1")?.condition("Ready") == nil)
    story.advance(.milliseconds(60_001))
    story.lookAtAll()
    story.settle()
    #expect(story.node("k1")?.condition("Ready")?["reason"] == "NodeStatusNeverUpdated")
  }

  @Test func `a clock that is wrong on the node makes it neither silent nor heard`() {
    var view = ClusterView()
    func put(_ renewed: String, at seconds: Int64) {
      _ = view.put(
        .of([
          "apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
          "metadata": ["name": "k1", "namespace": "kube-node-lease"],
          "spec": ["renewTime": .string(renewed)],
        ]), at: WallTime(milliseconds: seconds * 1000))
    }
    put("2001-01-01T00:00:00.000000Z", at: 100)
    #expect(view.renewal(ofNode: "k1") == WallTime(milliseconds: 100_000))
    put("2001-01-01T00:00:00.000000Z", at: 200)
    #expect(view.renewal(ofNode: "k1") == WallTime(milliseconds: 100_000))
    put("2001-01-01T00:00:10.000000Z", at: 300)
    #expect(view.renewal(ofNode: "k1") == WallTime(milliseconds: 300_000))
  }

  // MARK: - Own nodes

  private func ownNode() -> NodeStory {
    var story = NodeStory([NodeLifecycle()])
    story.speak("n1")
    story.settle()
    return story
  }

  private func patch(
    _ story: inout NodeStory, _ field: String, _ change: (inout JSONObject) -> Void
  ) throws {
    var json = try #require(story.node("n1")).json
    json.edit("status") { $0.edit(field, change) }
    story.put(.object(json))
    story.settle()
  }

  /// https://kubernetes.io/docs/tasks/administer-cluster/extended-resource-node/
  @Test func `an extended resource that is advertised stays, and can be taken away`() throws {
    var story = ownNode()
    try patch(&story, "capacity") { $0["example.com/dongle"] = "4" }
    #expect(story.node("n1")?.json["status"]?["allocatable"]?["example.com/dongle"] == "4")
    story.put(.actualNode("n1"), nodeReport(cpu: "8"))
    story.settle()
    let status = story.node("n1")?.json["status"]
    #expect(status?["capacity"]?["example.com/dongle"] == "4" && status?["capacity"]?["cpu"] == "8")
    try patch(&story, "capacity") { $0["example.com/dongle"] = nil }
    #expect(story.node("n1")?.json["status"]?["allocatable"]?["example.com/dongle"] == nil)
    story.lookAtAll()
    story.settle()
    #expect(story.committed.isEmpty)
  }

  @Test func `conditions, addresses, labels and notes of others stay`() throws {
    var story = ownNode()
    var json = try #require(story.node("n1")).json
    json.edit("metadata") { meta in
      meta.edit("labels") { $0["mine"] = "1" }
      meta["annotations"] = ["note": "1"]
    }
    json.edit("status") { status in
      let conditions = status["conditions"]?.array ?? []
      status["conditions"] = .array(conditions + [["type": "KernelDeadlock", "status": "False"]])
      let addresses = status["addresses"]?.array ?? []
      status["addresses"] = .array(
        addresses + [["type": "ExternalIP", "address": "192.0.2.7"]])
      status.edit("nodeInfo") { $0["machineID"] = "m" }
    }
    story.put(.object(json))
    story.settle()
    #expect(story.committed.isEmpty && story.node("n1")?.json == json)
  }

  @Test func `a Node of an earlier version gets the labels that manifests select by`() throws {
    var story = ownNode()
    var json = try #require(story.node("n1")).json
    json.edit("metadata") { $0["labels"] = ["kubernetes.io/os": "plan9"] }
    story.put(.object(json))
    story.settle()
    #expect(
      story.node("n1")?.meta.labels == [
        "beta.kubernetes.io/arch": "amd64", "beta.kubernetes.io/os": "linux",
        "kubernetes.io/arch": "amd64", "kubernetes.io/hostname": "n1", "kubernetes.io/os": "plan9",
      ])
  }

  @Test func `every node of Keelson's own has a Lease, which is written once`() throws {
    var story = NodeStory([NodeLifecycle(), NodeLeases()])
    story.put([
      "apiVersion": "v1", "kind": "Namespace",
      "metadata": ["name": "kube-node-lease", "uid": "leases"], "status": ["phase": "Active"],
    ])
    story.speak("n1")
    story.settle()
    let key = NodeSession.lease(of: "n1")
    let made = try #require(story.view[key])
    #expect(made.json["spec"] == ["holderIdentity": "n1", "leaseDurationSeconds": 10])
    #expect(made.meta.owners.first?.uid == story.node("n1")?.meta.uid)
    story.advance(.seconds(3600))
    story.lookAtAll()
    story.settle()
    #expect(story.committed.isEmpty)
    var json = made.json
    json.edit("spec") { $0["renewTime"] = "2026-01-01T00:00:00.000000Z" }
    story.put(.object(json))
    story.settle()
    #expect(story.view[key]?.json["spec"] == made.json["spec"])
    story.remove(.object(key))
    story.settle()
    #expect(story.view[key] != nil && story.rejections.isEmpty)
  }
}
