import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

@Suite struct `The pod garbage collector` {
  @Test func `a pod of a deleted node is deleted after forty seconds`() throws {
    var scenario = NodeScenario([PodGarbageCollector()])
    scenario.put(podObject("p", node: "lost"))
    scenario.runUntilIdle()
    let condition = try #require(scenario.pod("p")?.condition("DisruptionTarget"))
    #expect(condition["reason"] == "DeletionByPodGC" && condition["status"] == "True")
    #expect(condition["message"] == "PodGC: node no longer exists")
    #expect(scenario.requeueAfter == .seconds(40))
    scenario.advance(.seconds(39))
    scenario.resyncAll()
    scenario.runUntilIdle()
    #expect(scenario.pod("p") != nil && scenario.requeueAfter == .seconds(1))
    scenario.advance(.seconds(1))
    scenario.resyncAll()
    scenario.runUntilIdle()
    #expect(scenario.pod("p") == nil)
  }

  @Test func `a node that returns within the grace period keeps its pods`() throws {
    var scenario = NodeScenario([PodGarbageCollector()])
    scenario.put(podObject("p", node: "n1"))
    scenario.runUntilIdle()
    scenario.put(nodeObject("n1"))
    scenario.runUntilIdle()
    #expect(scenario.pod("p")?.condition("DisruptionTarget") == nil)
    scenario.advance(.seconds(100))
    scenario.resyncAll()
    scenario.runUntilIdle()
    #expect(scenario.pod("p") != nil)
  }

  @Test func `a node that returns just before the deletion is committed keeps its pods`() throws {
    var scenario = NodeScenario([PodGarbageCollector()])
    scenario.put(podObject("p", node: "n1"))
    scenario.runUntilIdle()
    scenario.advance(.seconds(40))
    let key = ObjectKey(.pod, namespace: "default", name: "p")
    let plan = scenario.plan(PodGarbageCollector(), .object(key))
    #expect(plan.steps.count == 1)
    scenario.put(.actualNode("n1"), nodeReport())
    #expect(throws: ClusterView.CompareFailure.self) { try scenario.apply(plan.steps[0]) }
  }

  @Test func `a node whose agent is about to register does not count as deleted`() {
    var scenario = NodeScenario([PodGarbageCollector()])
    scenario.put(.actualNode("n1"), nodeReport())
    scenario.put(podObject("p", node: "n1"))
    scenario.runUntilIdle()
    #expect(scenario.committed.isEmpty)
  }

  @Test func `a deleted Node stays deleted, and loses its pods, until its agent restarts`() {
    var scenario = NodeScenario([NodeLifecycleReconciler(), PodGarbageCollector()])
    scenario.startAgent("n1", nodeReport().replacing("registered", true))
    scenario.put(podObject("p", node: "n1"))
    scenario.runUntilIdle()
    scenario.advance(.seconds(40))
    scenario.resyncAll()
    scenario.runUntilIdle()
    #expect(scenario.node("n1") == nil && scenario.pod("p") == nil)
    scenario.put(.actualNode("n1"), nodeReport().replacing("registered", false))
    scenario.runUntilIdle()
    #expect(scenario.node("n1") != nil)
  }

  @Test func `a pod of a deleted node that has finalizers is only marked for deletion`() {
    var scenario = NodeScenario([PodGarbageCollector()])
    scenario.put(podObject("p", node: "lost", meta: ["finalizers": ["example.com/hold"]]))
    scenario.runUntilIdle()
    scenario.advance(.seconds(40))
    scenario.resyncAll()
    scenario.runUntilIdle()
    #expect(scenario.pod("p")?.meta.isBeingDeleted == true)
    scenario.resyncAll()
    scenario.runUntilIdle()
    #expect(scenario.committed.isEmpty)
  }

  @Test func `an unscheduled terminating pod is removed immediately`() {
    var scenario = NodeScenario([PodGarbageCollector()])
    let terminating: JSONValue = ["deletionTimestamp": "2023-11-14T22:13:20Z"]
    scenario.put(podObject("p", meta: terminating))
    scenario.put(podObject("q", meta: terminating.replacing("finalizers", ["a/b"])))
    scenario.put(podObject("r"))
    scenario.runUntilIdle()
    #expect(scenario.pod("p") == nil && scenario.pod("q") != nil && scenario.pod("r") != nil)
  }

  /// Kubernetes' "Node Shutdowns", non-graceful.
  @Test func `terminating pods are removed from a node that is not ready and out of service`() {
    let taint: JSONValue = ["key": "node.kubernetes.io/out-of-service", "effect": "NoExecute"]
    let terminating: JSONValue = ["deletionTimestamp": "2023-11-14T22:13:20Z"]
    let rows: [(ready: JSONValue, taints: JSONValue, goes: Bool)] = [
      ("Unknown", [taint], true), ("True", [taint], false), ("Unknown", [], false),
    ]
    for row in rows {
      var scenario = NodeScenario([PodGarbageCollector()])
      scenario.put(nodeObject("n1"))
      scenario.put(podObject("deleted", node: "n1", meta: terminating))
      scenario.put(
        podObject("held", node: "n1", meta: terminating.replacing("finalizers", ["a/b"])))
      scenario.put(podObject("tolerant", node: "n1"))
      scenario.runUntilIdle()
      let status: JSONValue = ["conditions": [["type": "Ready", "status": row.ready]]]
      scenario.put(nodeObject("n1", spec: ["taints": row.taints]).replacing("status", status))
      scenario.runUntilIdle()
      #expect((scenario.pod("deleted") == nil) == row.goes, "\(row)")
      #expect(scenario.pod("held")?.pod?.isTerminal == row.goes, "\(row)")
      #expect(scenario.pod("tolerant")?.pod?.isTerminal == false, "\(row)")
    }
  }

  @Test func `above the threshold, the oldest terminated pods are deleted`() {
    var scenario = NodeScenario([PodGarbageCollector(terminatedPodsMax: 3)])
    scenario.put(nodeObject("n1"))
    for (index, hour) in [12, 10, 14, 11, 13].enumerated() {
      let meta: JSONValue = ["creationTimestamp": .string("2023-11-14T\(hour):00:00Z")]
      let phase: JSONValue = ["phase": index % 2 == 0 ? "Succeeded" : "Failed"]
      scenario.put(podObject("p\(index)", node: "n1", meta: meta, status: phase))
    }
    scenario.put(podObject("running", node: "n1", status: ["phase": "Running"]))
    scenario.runUntilIdle()
    let left = scenario.view.objects(.pod).map(\.meta.name)
    #expect(left == ["p0", "p2", "p4", "running"])
  }

  @Test func `the default threshold is that of Kubernetes`() {
    #expect(PodGarbageCollector().terminatedPodsMax == 12_500)
  }
}
