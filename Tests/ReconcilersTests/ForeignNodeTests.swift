import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

/// Nodes that a kubelet registered, and changes that other writers make to Keelson's own nodes.
@Suite struct `Nodes that kubelets or other clients write` {
  private let lease = StoreKey.object(
    ObjectKey(.lease, namespace: "kube-node-lease", name: "k1"))

  /// Creates a kubelet's Node, optionally with a posted status, and its Lease.
  private func scenario(posted: Bool = true) -> NodeScenario {
    var scenario = NodeScenario([NodeLifecycleReconciler()])
    var node = nodeObject("k1")
    if posted {
      node = node.replacing(
        "status",
        [
          "conditions": [
            [
              "type": "Ready", "status": "True", "reason": "KubeletReady",
              "lastHeartbeatTime": .string(scenario.now.rfc3339),
            ]
          ]
        ])
    } else {
      node = node.replacing("status", [:])
      let meta = node["metadata"]?.replacing(
        "creationTimestamp", .string(scenario.now.rfc3339))
      node = node.replacing("metadata", meta)
    }
    scenario.put(node)
    return scenario
  }

  private func renew(_ scenario: inout NodeScenario) {
    scenario.put(
      lease,
      [
        "apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
        "metadata": ["name": "k1", "namespace": "kube-node-lease"],
        "spec": [
          "holderIdentity": "k1", "leaseDurationSeconds": 40,
          "renewTime": .string(scenario.now.rfc3339Micro),
        ],
      ])
  }

  @Test func `a kubelet's Node is ready as long as its Lease is renewed`() {
    var scenario = scenario()
    let before = scenario.node("k1")?.json
    for _ in 0..<30 {
      renew(&scenario)
      scenario.runUntilIdle()
      #expect(scenario.committed.isEmpty)
      scenario.advance(.seconds(10))
    }
    #expect(scenario.node("k1")?.json == before)
  }

  @Test func `a kubelet is unresponsive 50 s after its last renewal, and recovers on the next`()
    throws
  {
    var scenario = scenario()
    renew(&scenario)
    scenario.runUntilIdle()
    #expect(scenario.requeueAfter == .milliseconds(50_001))
    scenario.advance(.seconds(50))
    scenario.resyncAll()
    scenario.runUntilIdle()
    #expect(scenario.committed.isEmpty && scenario.requeueAfter == .milliseconds(1))
    scenario.advance(.milliseconds(1))
    scenario.resyncAll()
    scenario.runUntilIdle()
    let ready = try #require(scenario.node("k1")?.condition("Ready"))
    #expect(ready["status"] == "Unknown" && ready["reason"] == "NodeStatusUnknown")
    #expect(ready["message"] == "Kubelet stopped posting node status.")
    #expect(scenario.node("k1")?.node?.taints.first?.key == "node.kubernetes.io/unreachable")
    // The kubelet renews its Lease, and posts its status when it sees the Unknown condition.
    renew(&scenario)
    scenario.runUntilIdle()
    #expect(scenario.node("k1")?.condition("Ready")?["status"] == "Unknown")
    scenario.put(
      try #require(scenario.node("k1").map { JSONValue.object($0.json) }).replacing(
        "status", ["conditions": [["type": "Ready", "status": "True"]]]))
    scenario.runUntilIdle()
    #expect(scenario.node("k1")?.node?.taints.isEmpty == true)
  }

  @Test func `a Node that has never posted a status has a grace period of one minute`() {
    var scenario = scenario(posted: false)
    scenario.runUntilIdle()
    #expect(scenario.node("k1")?.condition("Ready") == nil)
    scenario.advance(.milliseconds(60_001))
    scenario.resyncAll()
    scenario.runUntilIdle()
    #expect(scenario.node("k1")?.condition("Ready")?["reason"] == "NodeStatusNeverUpdated")
  }

  @Test func `a wrong clock on the node does not affect whether it counts as responsive`() {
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
    #expect(view.lastLeaseRenewal(ofNode: "k1") == WallTime(milliseconds: 100_000))
    put("2001-01-01T00:00:00.000000Z", at: 200)
    #expect(view.lastLeaseRenewal(ofNode: "k1") == WallTime(milliseconds: 100_000))
    put("2001-01-01T00:00:10.000000Z", at: 300)
    #expect(view.lastLeaseRenewal(ofNode: "k1") == WallTime(milliseconds: 300_000))
  }

  // MARK: - Nodes with a Keelson agent

  private func ownNode() -> NodeScenario {
    var scenario = NodeScenario([NodeLifecycleReconciler()])
    scenario.startAgent("n1")
    scenario.runUntilIdle()
    return scenario
  }

  private func patch(
    _ scenario: inout NodeScenario, _ field: String, _ change: (inout JSONObject) -> Void
  ) throws {
    var json = try #require(scenario.node("n1")).json
    json.editMember("status") { $0.editMember(field, change) }
    scenario.put(.object(json))
    scenario.runUntilIdle()
  }

  /// https://kubernetes.io/docs/tasks/administer-cluster/extended-resource-node/
  @Test func `an advertised extended resource is preserved, and can be removed`() throws {
    var scenario = ownNode()
    try patch(&scenario, "capacity") { $0["example.com/dongle"] = "4" }
    #expect(scenario.node("n1")?.json["status"]?["allocatable"]?["example.com/dongle"] == "4")
    scenario.put(.actualNode("n1"), nodeReport(cpu: "8"))
    scenario.runUntilIdle()
    let status = scenario.node("n1")?.json["status"]
    #expect(status?["capacity"]?["example.com/dongle"] == "4" && status?["capacity"]?["cpu"] == "8")
    try patch(&scenario, "capacity") { $0["example.com/dongle"] = nil }
    #expect(scenario.node("n1")?.json["status"]?["allocatable"]?["example.com/dongle"] == nil)
    scenario.resyncAll()
    scenario.runUntilIdle()
    #expect(scenario.committed.isEmpty)
  }

  @Test func `conditions, addresses, labels and annotations of other writers are preserved`() throws
  {
    var scenario = ownNode()
    var json = try #require(scenario.node("n1")).json
    json.editMember("metadata") { meta in
      meta.editMember("labels") { $0["mine"] = "1" }
      meta["annotations"] = ["note": "1"]
    }
    json.editMember("status") { status in
      let conditions = status["conditions"]?.array ?? []
      status["conditions"] = .array(conditions + [["type": "KernelDeadlock", "status": "False"]])
      let addresses = status["addresses"]?.array ?? []
      status["addresses"] = .array(
        addresses + [["type": "ExternalIP", "address": "192.0.2.7"]])
      status.editMember("nodeInfo") { $0["machineID"] = "m" }
    }
    scenario.put(.object(json))
    scenario.runUntilIdle()
    #expect(scenario.committed.isEmpty && scenario.node("n1")?.json == json)
  }

  @Test func `a Node from an earlier version gets the missing default labels`() throws {
    var scenario = ownNode()
    var json = try #require(scenario.node("n1")).json
    json.editMember("metadata") { $0["labels"] = ["kubernetes.io/os": "plan9"] }
    scenario.put(.object(json))
    scenario.runUntilIdle()
    #expect(
      scenario.node("n1")?.meta.labels == [
        "beta.kubernetes.io/arch": "amd64", "beta.kubernetes.io/os": "linux",
        "kubernetes.io/arch": "amd64", "kubernetes.io/hostname": "n1", "kubernetes.io/os": "plan9",
      ])
  }

  @Test func `every node with a Keelson agent has a Lease, which is written once`() throws {
    var scenario = NodeScenario([NodeLifecycleReconciler(), NodeLeaseReconciler()])
    scenario.put([
      "apiVersion": "v1", "kind": "Namespace",
      "metadata": ["name": "kube-node-lease", "uid": "leases"], "status": ["phase": "Active"],
    ])
    scenario.startAgent("n1")
    scenario.runUntilIdle()
    let key = NodeLiveness.leaseKey(of: "n1")
    let created = try #require(scenario.view[key])
    #expect(created.json["spec"] == ["holderIdentity": "n1", "leaseDurationSeconds": 10])
    #expect(created.meta.owners.first?.uid == scenario.node("n1")?.meta.uid)
    scenario.advance(.seconds(3600))
    scenario.resyncAll()
    scenario.runUntilIdle()
    #expect(scenario.committed.isEmpty)
    var json = created.json
    json.editMember("spec") { $0["renewTime"] = "2026-01-01T00:00:00.000000Z" }
    scenario.put(.object(json))
    scenario.runUntilIdle()
    #expect(scenario.view[key]?.json["spec"] == created.json["spec"])
    scenario.remove(.object(key))
    scenario.runUntilIdle()
    #expect(scenario.view[key] != nil && scenario.rejections.isEmpty)
  }
}
