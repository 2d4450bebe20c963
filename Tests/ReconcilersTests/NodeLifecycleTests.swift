import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

@Suite struct `Node lifecycle` {
  /// Creates a cluster of responsive nodes.
  private func scenario(_ nodes: [String], seed: UInt64 = 1) -> NodeScenario {
    var scenario = NodeScenario(
      [NodeLifecycleReconciler(), PodStatusReconciler(), PodDispatcher()], seed: seed)
    for node in nodes { scenario.startAgent(node) }
    scenario.runUntilIdle()
    return scenario
  }

  /// Creates a ready pod on a node.
  private func run(
    _ pod: String, on node: String, _ spec: JSONValue, in scenario: inout NodeScenario
  ) {
    scenario.put(podObject(pod, node: node, spec: spec))
    scenario.runUntilIdle()
    scenario.put(
      .actualPod(node: node, uid: "uid-\(pod)"), podReport("Running", ready: "True", running: true))
    scenario.runUntilIdle()
  }

  private func tolerating(_ seconds: JSONValue?) -> JSONValue {
    var object = JSONObject()
    object["key"] = "node.kubernetes.io/unreachable"
    object["operator"] = "Exists"
    object["effect"] = "NoExecute"
    object["tolerationSeconds"] = seconds
    return ["tolerations": [.object(object)]]
  }

  private func taints(_ scenario: NodeScenario, _ node: String) -> [String] {
    (scenario.node(node)?.node?.taints ?? []).map { "\($0.key):\($0.effect.rawValue)" }
  }

  // MARK: - Registration

  @Test func `a Node is created for an agent that reports`() throws {
    let scenario = scenario(["n1"])
    let node = try #require(scenario.node("n1"))
    #expect(
      node.meta.labels == [
        "beta.kubernetes.io/arch": "amd64", "beta.kubernetes.io/os": "linux",
        "kubernetes.io/hostname": "n1", "kubernetes.io/os": "linux", "kubernetes.io/arch": "amd64",
      ])
    #expect(node.node?.isReady == true && node.node?.podsMax == 110)
    #expect(node.node?.allocatable.cpuMilli == 4000)
    #expect(node.condition("Ready")?["reason"] == "KubeletReady")
    #expect(node.condition("Ready")?["message"] == "kubelet is posting ready status")
    #expect(node.condition("MemoryPressure")?["reason"] == "KubeletHasSufficientMemory")
    #expect(taints(scenario, "n1").isEmpty)
    #expect(scenario.rejections.isEmpty)
  }

  @Test func `no Node is created without both a heartbeat and a report`() {
    var scenario = NodeScenario([NodeLifecycleReconciler()])
    scenario.put(.heartbeat("n1"), [:])
    scenario.runUntilIdle()
    #expect(scenario.node("n1") == nil)
    scenario.remove(.heartbeat("n1"))
    scenario.put(.actualNode("n1"), nodeReport())
    scenario.runUntilIdle()
    #expect(scenario.node("n1") == nil)
  }

  @Test func `nothing is written while nothing changes`() {
    var scenario = scenario(["n1", "n2"])
    scenario.advance(.seconds(3600))
    scenario.resyncAll()
    scenario.runUntilIdle()
    #expect(scenario.committed.isEmpty)
  }

  @Test func `a changed report updates the Node`() {
    var scenario = scenario(["n1"])
    scenario.put(.actualNode("n1"), nodeReport(cpu: "8"))
    scenario.runUntilIdle()
    #expect(scenario.node("n1")?.node?.allocatable.cpuMilli == 8000)
    #expect(scenario.committed.count == 1)
  }

  @Test func `a Node keeps its first pod CIDR, and a changed CIDR is written to an annotation`() {
    var scenario = scenario(["n1"])
    for range: JSONValue in ["10.244.0.0/24", "10.77.0.0/24"] {
      scenario.put(.actualNode("n1"), nodeReport().replacing("spec", ["podCIDR": range]))
      scenario.runUntilIdle()
    }
    #expect(scenario.node("n1")?.json["spec"]?["podCIDRs"] == ["10.244.0.0/24"])
    #expect(scenario.node("n1")?.meta.annotations["keelson.dev/pod-cidr"] == "10.77.0.0/24")
    #expect(scenario.rejections.isEmpty)
  }

  @Test(arguments: [true, false])
  func `a Node reflects an IPv6 pod CIDR that is added or removed`(isAdded: Bool) throws {
    var scenario = scenario(["n1"])
    let both = ["10.244.0.0/24", "fd00:244::/64"]
    let (early, late) = isAdded ? ([both[0]], both) : (both, [both[0]])
    for ranges in [early, late] {
      scenario.put(
        .actualNode("n1"), nodeReport().replacing("spec", ["podCIDRs": .strings(ranges)]))
      scenario.runUntilIdle()
    }
    let node = try #require(scenario.node("n1"))
    #expect(node.json["spec"]?["podCIDRs"] == .strings(early) && scenario.rejections.isEmpty)
    #expect(node.meta.annotations["keelson.dev/pod-cidr"] == late.joined(separator: ","))
  }

  @Test func `users' changes to a Node are preserved`() throws {
    var scenario = scenario(["n1"])
    var node = JSONValue.object(try #require(scenario.node("n1")).json)
    node = node.replacing(
      "spec", ["taints": [["key": "mine", "value": "x", "effect": "NoSchedule"]], "podCIDR": "c"])
    scenario.put(node)
    scenario.runUntilIdle()
    scenario.remove(.heartbeat("n1"))
    scenario.put(.heartbeat("n1"), [:])
    scenario.runUntilIdle()
    #expect(taints(scenario, "n1") == ["mine:NoSchedule"])
    #expect(scenario.node("n1")?.json["spec"]?["podCIDR"] == "c")
  }

  // MARK: - Conditions and taints

  @Test func `a second outage does not reuse the taint time of the first`() throws {
    var scenario = scenario(["n1", "n2", "n3"])
    run("p", on: "n1", tolerating(60), in: &scenario)
    scenario.remove(.heartbeat("n1"))
    scenario.runUntilIdle()
    scenario.startAgent("n1")
    // The controller stops after it has marked the node as ready.
    let plan = scenario.plan(NodeLifecycleReconciler(), .object(ObjectKey(.node, name: "n1")))
    try scenario.apply(try #require(plan.steps.first))
    #expect(scenario.node("n1")?.node?.isReady == true && !taints(scenario, "n1").isEmpty)
    scenario.advance(.seconds(100))
    scenario.remove(.heartbeat("n1"))
    scenario.runUntilIdle()
    #expect(scenario.pod("p")?.meta.isBeingDeleted == false)
    scenario.advance(.seconds(60))
    scenario.resyncAll()
    scenario.runUntilIdle()
    #expect(scenario.pod("p")?.meta.isBeingDeleted == true)
  }

  @Test func `a node that reports not ready gets the not-ready taints`() {
    var scenario = scenario(["n1", "n2", "n3"])
    scenario.put(.actualNode("n1"), nodeReport(ready: "False"))
    scenario.runUntilIdle()
    #expect(
      taints(scenario, "n1") == [
        "node.kubernetes.io/not-ready:NoSchedule", "node.kubernetes.io/not-ready:NoExecute",
      ])
    #expect(scenario.events == ["NodeNotReady"])
    scenario.put(.actualNode("n1"), nodeReport())
    scenario.runUntilIdle()
    #expect(taints(scenario, "n1").isEmpty)
    #expect(scenario.events == ["NodeReady"])
  }

  @Test func `pressure conditions and cordons cause taints`() throws {
    var scenario = scenario(["n1"])
    var report = nodeReport()
    report = report.replacing(
      "status",
      [
        "conditions": [
          ["type": "Ready", "status": "True"], ["type": "DiskPressure", "status": "True"],
        ]
      ])
    scenario.put(.actualNode("n1"), report)
    scenario.runUntilIdle()
    #expect(taints(scenario, "n1") == ["node.kubernetes.io/disk-pressure:NoSchedule"])
    #expect(scenario.node("n1")?.condition("DiskPressure")?["reason"] == "KubeletHasDiskPressure")
    var node = try #require(scenario.node("n1")).json
    var spec = try #require(node["spec"]?.object)
    spec["unschedulable"] = true
    node["spec"] = .object(spec)
    scenario.put(.object(node))
    scenario.runUntilIdle()
    #expect(
      taints(scenario, "n1") == [
        "node.kubernetes.io/disk-pressure:NoSchedule",
        "node.kubernetes.io/unschedulable:NoSchedule",
      ])
  }

  // MARK: - Unresponsive nodes

  @Test func `an unresponsive node is Unknown and unreachable, and its pods are not ready`() throws
  {
    var scenario = scenario(["n1", "n2", "n3"])
    run("p", on: "n1", tolerating(300), in: &scenario)
    #expect(scenario.pod("p")?.pod?.isReady == true)
    scenario.remove(.heartbeat("n1"))
    scenario.runUntilIdle()
    let node = try #require(scenario.node("n1"))
    #expect(node.condition("Ready")?["status"] == "Unknown")
    #expect(node.condition("Ready")?["reason"] == "NodeStatusUnknown")
    #expect(node.condition("Ready")?["message"] == "Kubelet stopped posting node status.")
    #expect(node.condition("DiskPressure")?["status"] == "Unknown")
    #expect(
      taints(scenario, "n1") == [
        "node.kubernetes.io/unreachable:NoSchedule", "node.kubernetes.io/unreachable:NoExecute",
      ])
    #expect(node.node?.taints.last?.timeAdded == scenario.now)
    #expect(scenario.events == ["NodeNotReady"] && scenario.requeueAfter == .seconds(4))
    pass(4, in: &scenario)
    #expect(scenario.pod("p")?.pod?.isReady == false)
    #expect(scenario.events == ["NodeNotReady"])
    #expect(scenario.requeueAfter == .seconds(296))
  }

  private func pass(_ seconds: Int, in scenario: inout NodeScenario) {
    scenario.runUntilIdle()
    scenario.advance(.seconds(seconds))
    scenario.resyncAll()
    scenario.runUntilIdle()
  }

  @Test(arguments: [20, 3600])
  func `pods stay ready while their nodes lose and regain the store one by one`(seconds: Int) {
    let nodes = ["n1", "n2", "n3", "n4"]
    var scenario = scenario(nodes)
    for node in nodes { run(node, on: node, tolerating(300), in: &scenario) }
    func readyPods() -> [String] { nodes.filter { scenario.pod($0)?.pod?.isReady == true } }
    for node in nodes {
      scenario.remove(.heartbeat(node))
      pass(1, in: &scenario)
    }
    pass(seconds, in: &scenario)
    for node in nodes.dropLast() {
      #expect(readyPods() == nodes)
      scenario.startAgent(node)
      pass(6, in: &scenario)
    }
    #expect(readyPods() == nodes)
    pass(8, in: &scenario)
    #expect(readyPods() == ["n1", "n2", "n3"])
  }

  @Test func `if most nodes stay down, their pods are not ready after five minutes`() {
    var scenario = scenario(["n1", "n2", "n3"])
    run("p", on: "n1", tolerating(300), in: &scenario)
    for node in ["n1", "n2"] { scenario.remove(.heartbeat(node)) }
    pass(299, in: &scenario)
    #expect(scenario.pod("p")?.pod?.isReady == true && scenario.requeueAfter == .seconds(1))
    pass(1, in: &scenario)
    #expect(scenario.pod("p")?.pod?.isReady == false)
  }

  @Test func `pods are evicted when their toleration expires, and not before`() {
    var scenario = scenario(["n1", "n2", "n3"])
    run("p", on: "n1", tolerating(60), in: &scenario)
    run("forever", on: "n1", tolerating(nil), in: &scenario)
    run("elsewhere", on: "n2", tolerating(60), in: &scenario)
    scenario.remove(.heartbeat("n1"))
    scenario.runUntilIdle()
    scenario.advance(.milliseconds(59_999))
    scenario.resyncAll()
    scenario.runUntilIdle()
    #expect(scenario.pod("p")?.meta.isBeingDeleted == false)
    #expect(scenario.requeueAfter == .milliseconds(1))
    scenario.advance(.milliseconds(1))
    scenario.resyncAll()
    scenario.runUntilIdle()
    #expect(scenario.pod("p")?.meta.isBeingDeleted == true)
    #expect(scenario.events == ["TaintManagerEviction"])
    scenario.advance(.seconds(100_000))
    scenario.resyncAll()
    scenario.runUntilIdle()
    #expect(scenario.pod("forever")?.meta.isBeingDeleted == false)
    #expect(scenario.pod("elsewhere")?.meta.isBeingDeleted == false)
  }

  @Test func `timestamps in whole seconds cause no early eviction`() throws {
    var scenario = scenario(["n1", "n2", "n3"])
    run("p", on: "n1", tolerating(60), in: &scenario)
    scenario.advance(.milliseconds(700))
    scenario.remove(.heartbeat("n1"))
    pass(5, in: &scenario)
    #expect(scenario.requeueAfter == .milliseconds(55_300))
    scenario.advance(.milliseconds(55_299))
    scenario.resyncAll()
    scenario.runUntilIdle()
    #expect(scenario.pod("p")?.meta.isBeingDeleted == false)
  }

  @Test func `a pod without tolerations is evicted immediately`() {
    var scenario = scenario(["n1", "n2", "n3"])
    run("p", on: "n1", [:], in: &scenario)
    scenario.remove(.heartbeat("n1"))
    scenario.runUntilIdle()
    #expect(scenario.pod("p")?.meta.isBeingDeleted == true)
  }

  @Test func `a node that was only slow keeps its pods`() throws {
    var scenario = scenario(["n1", "n2", "n3"])
    run("p", on: "n1", tolerating(60), in: &scenario)
    scenario.remove(.heartbeat("n1"))
    scenario.runUntilIdle()
    scenario.advance(.seconds(50))
    scenario.put(.heartbeat("n1"), [:])
    scenario.runUntilIdle()
    #expect(taints(scenario, "n1").isEmpty)
    #expect(scenario.node("n1")?.node?.isReady == true && scenario.pod("p")?.pod?.isReady == true)
    // When the node is unresponsive again, the toleration time restarts.
    scenario.remove(.heartbeat("n1"))
    scenario.runUntilIdle()
    scenario.advance(.seconds(50))
    scenario.resyncAll()
    scenario.runUntilIdle()
    #expect(scenario.pod("p")?.meta.isBeingDeleted == false)
  }

  @Test func `a node that recovers before the eviction is committed keeps its pods`() throws {
    var scenario = scenario(["n1", "n2", "n3"])
    run("p", on: "n1", tolerating(60), in: &scenario)
    scenario.remove(.heartbeat("n1"))
    scenario.runUntilIdle()
    scenario.advance(.seconds(60))
    let plan = scenario.plan(
      NodeLifecycleReconciler(), .object(NodeLifecycleReconciler.nodeKey(of: "n1")))
    #expect(plan.steps.count == 1)
    scenario.put(.heartbeat("n1"), [:])
    #expect(throws: ClusterView.CompareFailure.self) { try scenario.apply(plan.steps[0]) }
  }

  @Test func `the toleration of a pod bound to a tainted node starts at its binding`() throws {
    var scenario = scenario(["n1", "n2", "n3"])
    scenario.remove(.heartbeat("n1"))
    scenario.runUntilIdle()
    scenario.advance(.seconds(100))
    let status: JSONValue = [
      "phase": "Pending",
      "conditions": [
        [
          "type": "PodScheduled", "status": "True",
          "lastTransitionTime": .string(scenario.now.rfc3339),
        ]
      ],
    ]
    scenario.put(podObject("p", node: "n1", spec: tolerating(60), status: status))
    scenario.runUntilIdle()
    #expect(scenario.pod("p")?.meta.isBeingDeleted == false)
    #expect(scenario.requeueAfter == .seconds(60))
  }

  @Test func `extreme tolerationSeconds values do not trap`() {
    var scenario = scenario(["n1", "n2", "n3"])
    run("p", on: "n1", tolerating(9_223_372_036_854_775_807), in: &scenario)
    run("q", on: "n1", tolerating(-9_223_372_036_854_775_807), in: &scenario)
    scenario.remove(.heartbeat("n1"))
    pass(4, in: &scenario)
    #expect(scenario.pod("p")?.meta.isBeingDeleted == false)
    #expect(scenario.requeueAfter == .seconds(86_400))
    #expect(scenario.pod("q")?.meta.isBeingDeleted == true)
  }

  @Test func `a user's NoExecute taint counts from when it was first seen`() throws {
    var scenario = scenario(["n1"])
    run(
      "p", on: "n1", ["tolerations": [["key": "k", "operator": "Exists", "tolerationSeconds": 5]]],
      in: &scenario)
    var node = try #require(scenario.node("n1")).json
    node["spec"] = ["taints": [["key": "k", "effect": "NoExecute"]]]
    scenario.put(.object(node))
    scenario.runUntilIdle()
    #expect(scenario.node("n1")?.node?.taints.first?.timeAdded == scenario.now)
    #expect(scenario.requeueAfter == .seconds(5))
    scenario.advance(.seconds(5))
    scenario.resyncAll()
    scenario.runUntilIdle()
    #expect(scenario.pod("p")?.meta.isBeingDeleted == true)
  }

  @Test func `the first toleration that matches decides how long a pod stays`() throws {
    var scenario = scenario(["n1"])
    let (lasting, brief): (JSONValue, JSONValue) = (
      ["key": "k", "operator": "Exists"], ["operator": "Exists", "tolerationSeconds": 5]
    )
    run("stays", on: "n1", ["tolerations": [lasting, brief]], in: &scenario)
    run("goes", on: "n1", ["tolerations": [brief, lasting]], in: &scenario)
    var node = try #require(scenario.node("n1")).json
    node["spec"] = ["taints": [["key": "k", "effect": "NoExecute"]]]
    scenario.put(.object(node))
    scenario.runUntilIdle()
    scenario.advance(.seconds(5))
    scenario.resyncAll()
    scenario.runUntilIdle()
    #expect(["stays", "goes"].map { scenario.pod($0)?.meta.isBeingDeleted } == [false, true])
  }

  // MARK: - Large outages

  /// Returns how many of `p1`, `p2`... are terminating.
  private func terminatingCount(_ scenario: NodeScenario, _ count: Int) -> Int {
    var terminatingCount = 0
    for index in 1...count where scenario.pod("p\(index)")?.meta.isBeingDeleted == true {
      terminatingCount += 1
    }
    return terminatingCount
  }

  @Test func `no pod is evicted while more than 55 percent of the nodes are unresponsive`() {
    let nodes = (1...20).map { "n\($0)" }
    var scenario = scenario(nodes)
    for index in 1...12 { run("p\(index)", on: "n\(index)", tolerating(30), in: &scenario) }
    for index in 1...12 { scenario.remove(.heartbeat("n\(index)")) }
    scenario.runUntilIdle()
    #expect(taints(scenario, "n1") == ["node.kubernetes.io/unreachable:NoSchedule"])
    scenario.advance(.seconds(3600))
    scenario.resyncAll()
    scenario.runUntilIdle()
    #expect(terminatingCount(scenario, 12) == 0)
    // Eleven of twenty is exactly 55 percent.
    scenario.put(.heartbeat("n12"), [:])
    scenario.runUntilIdle()
    #expect(taints(scenario, "n1").last == "node.kubernetes.io/unreachable:NoExecute")
    pass(20, in: &scenario)
    #expect(terminatingCount(scenario, 12) == 0 && scenario.requeueAfter == .seconds(10))
    scenario.advance(.seconds(10))
    scenario.resyncAll()
    scenario.runUntilIdle()
    #expect(terminatingCount(scenario, 12) == 11)
    #expect(scenario.pod("p12")?.meta.isBeingDeleted == false)
  }

  // MARK: - Deletion

  @Test func `a Node that is deleted while its agent requests registration is recreated`() {
    var scenario = scenario(["n1"])
    scenario.remove(.object(NodeLifecycleReconciler.nodeKey(of: "n1")))
    scenario.runUntilIdle()
    #expect(scenario.node("n1")?.node?.isReady == true)
  }

  @Test func `deleting an unresponsive Node removes all its keys and pods`() throws {
    var scenario = NodeScenario([
      NodeLifecycleReconciler(), PodStatusReconciler(), PodDispatcher(), PodGarbageCollector(),
    ])
    for node in ["n1", "n2", "n3"] { scenario.startAgent(node) }
    scenario.runUntilIdle()
    run("p", on: "n1", tolerating(nil), in: &scenario)
    scenario.remove(.heartbeat("n1"))
    scenario.runUntilIdle()
    scenario.remove(.object(NodeLifecycleReconciler.nodeKey(of: "n1")))
    scenario.runUntilIdle()
    #expect(scenario.view[.actualNode("n1")] == nil && scenario.pod("p") != nil)
    #expect(scenario.requeueAfter == .seconds(40))
    scenario.advance(.seconds(40))
    scenario.resyncAll()
    scenario.runUntilIdle()
    #expect(scenario.pod("p") == nil)
    #expect(scenario.view.entries(ofNode: "n1").isEmpty)
  }

  /// The cluster converges to the same state for any order of reconciliation.
  @Test(arguments: 1...8) func `every order of reconciliation gives the same result`(_ seed: Int)
    throws
  {
    var scenario = scenario(["n1", "n2", "n3", "n4"], seed: UInt64(seed))
    for index in 1...4 { run("p\(index)", on: "n\(index)", tolerating(10), in: &scenario) }
    scenario.remove(.heartbeat("n1"))
    scenario.put(.actualNode("n2"), nodeReport(ready: "False"))
    scenario.runUntilIdle()
    scenario.advance(.seconds(10))
    scenario.resyncAll()
    scenario.runUntilIdle()
    #expect(
      (1...4).map { scenario.pod("p\($0)")?.meta.isBeingDeleted } == [true, true, false, false])
    #expect((1...4).map { scenario.node("n\($0)")?.node?.isReady } == [false, false, true, true])
    scenario.put(.heartbeat("n1"), [:])
    scenario.put(.actualNode("n2"), nodeReport())
    scenario.runUntilIdle()
    #expect((1...4).allSatisfy { scenario.node("n\($0)")?.node?.taints.isEmpty == true })
    scenario.resyncAll()
    scenario.runUntilIdle()
    #expect(scenario.committed.isEmpty && scenario.rejections.isEmpty)
  }
}
