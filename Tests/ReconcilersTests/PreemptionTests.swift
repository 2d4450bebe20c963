import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

/// Based on Kubernetes' page "Pod Priority and Preemption". Each node has four CPUs.
@Suite struct `Pod preemption` {
  private func pod(
    _ name: String, on node: String? = nil, cpu: Int = 2, priority: Int64 = 0,
    app: JSONValue = "x", spec: JSONValue = [:]
  ) -> JSONValue {
    let ready: JSONValue = [
      "phase": "Running", "conditions": [["type": "Ready", "status": "True"]],
    ]
    return podObject(
      name, node: node, requests: ["cpu": .string("\(cpu)")], meta: ["labels": ["app": app]],
      spec: spec.setting(["priority"], .number(priority)),
      status: node == nil ? ["phase": "Pending"] : ready)
  }

  private func scenario(nodes: Int = 1, _ objects: [JSONValue]) -> NodeScenario {
    var scenario = NodeScenario([Scheduler()])
    for name in (1...nodes).map({ "n\($0)" }) {
      scenario.put(nodeObject(name, labels: ["host": .string(name)]))
    }
    for json in objects { scenario.put(json) }
    scenario.runUntilIdle()
    #expect(scenario.rejections == [])
    return scenario
  }

  private func victims(_ scenario: NodeScenario) -> [String] {
    scenario.view.objects(.pod).filter(\.meta.isBeingDeleted).map(\.meta.name)
  }

  private func removeVictims(_ scenario: inout NodeScenario) {
    for pod in scenario.view.objects(.pod) where pod.meta.isBeingDeleted {
      scenario.remove(pod.key)
    }
    scenario.runUntilIdle()
  }

  private func message(_ scenario: NodeScenario, _ name: String = "p") -> String {
    scenario.pod(name)?.condition("PodScheduled")?["message"]?.string ?? ""
  }

  private func budget(allowing count: Int64, of healthy: Int64) -> JSONValue {
    [
      "apiVersion": "policy/v1", "kind": "PodDisruptionBudget",
      "metadata": ["name": "b", "namespace": "default", "uid": "b"],
      "spec": [
        "selector": ["matchLabels": ["app": "kept"]], "minAvailable": .number(healthy - count),
      ],
      "status": [
        "disruptionsAllowed": .number(count), "currentHealthy": .number(healthy),
        "desiredHealthy": .number(healthy - count), "expectedPods": .number(healthy),
      ],
    ]
  }

  private func affinity(_ kind: String, to app: JSONValue) -> JSONValue {
    let term: JSONValue = ["labelSelector": ["matchLabels": ["app": app]], "topologyKey": "host"]
    return ([:] as JSONValue).setting(
      ["affinity", kind, "requiredDuringSchedulingIgnoredDuringExecution"], [term])
  }

  @Test func `the lowest-priority pod is evicted gracefully, and its capacity is reserved`() {
    var scenario = scenario([
      pod("a", on: "n1", priority: 2), pod("b", on: "n1", priority: 1), pod("p", priority: 9),
    ])
    #expect(victims(scenario) == ["b"] && scenario.pod("p")?.nominatedNode == "n1")
    #expect(scenario.pod("b")?.condition("DisruptionTarget")?["reason"] == "PreemptionByScheduler")
    #expect(scenario.pod("b")?.meta.deletionGraceSeconds == 30)
    #expect(scenario.events == ["FailedScheduling", "Preempted"])
    scenario.put(pod("older", priority: 9, spec: ["preemptionPolicy": "Never"]))
    removeVictims(&scenario)
    #expect(scenario.pod("p")?.pod?.node == "n1" && scenario.pod("older")?.pod?.node == "")
    #expect(scenario.pod("p")?.nominatedNode == nil)
  }

  @Test func `preemption picks the node with the lowest-priority victims, then the fewest`() {
    let full = [
      pod("high", on: "n1", cpu: 4, priority: 5), pod("two", on: "n2"), pod("too", on: "n2"),
      pod("one", on: "n3", cpu: 4),
    ]
    #expect(victims(scenario(nodes: 3, full + [pod("p", cpu: 4, priority: 9)])) == ["one"])
  }

  @Test func `no pod is preempted at equal priority, with policy Never, or if it would not help`() {
    let full = [pod("a", on: "n1", priority: 9), pod("b", on: "n1", priority: 1)]
    let rows: [(JSONValue, String)] = [
      (pod("p", priority: 1), "Insufficient cpu."),
      (pod("p", priority: 5, spec: ["preemptionPolicy": "Never"]), "preemptionPolicy=Never."),
      (pod("p", cpu: 3, priority: 5), "evicting lower-priority pods would not help on any node."),
    ]
    for (pod, ending) in rows {
      let scenario = scenario(full + [pod])
      #expect(victims(scenario) == [] && message(scenario).hasSuffix(ending))
    }
  }

  @Test func `only a system-critical pod may violate a disruption budget`() {
    let protectedPods = [pod("k1", on: "n1", app: "kept"), pod("k2", on: "n1", app: "kept")]
    let urgent = [pod("p", priority: 9), pod("q", priority: 9)]
    var none = scenario(protectedPods + urgent + [budget(allowing: 0, of: 2)])
    #expect(victims(none) == [] && message(none).contains("a PodDisruptionBudget protects"))
    none.put(budget(allowing: 1, of: 2))
    none.runUntilIdle()
    #expect(victims(none) == ["k2"])
    let critical = pod("p", priority: 2_000_000_000)
    #expect(victims(scenario(protectedPods + [critical, budget(allowing: 0, of: 2)])) == ["k2"])
    let spared = [protectedPods[0], pod("free", on: "n1", priority: 5), budget(allowing: 0, of: 1)]
    #expect(victims(scenario(spared + [urgent[0]])) == ["free"])
  }

  @Test func `preemption spares affinity targets, and evicts all anti-affinity conflicts`() {
    let full = [pod("d1", on: "n1", app: "db"), pod("d2", on: "n1", app: "db")]
    #expect(
      victims(scenario(full + [pod("p", priority: 9, spec: affinity("podAffinity", to: "db"))]))
        == [])
    let apart = pod("p", cpu: 1, priority: 9, spec: affinity("podAntiAffinity", to: "db"))
    #expect(victims(scenario(full + [apart])) == ["d1", "d2"])
  }

  @Test func `a new scheduler leader evicts no additional victim`() {
    let scenario = scenario(
      nodes: 2, [pod("a", on: "n1", cpu: 4), pod("b", on: "n2", cpu: 4), pod("p", priority: 9)])
    #expect(victims(scenario).count == 1)
    #expect(scenario.plan(Scheduler(), .everything).steps == [])
  }

  @Test func `a nominated pod does not use the capacity that was freed for another nominated pod`()
  {
    let nominated = [("p", "n1"), ("q", "n2")].map { name, node in
      pod(name, priority: 9).setting(["status", "nominatedNodeName"], .string(node))
    }
    let terminating = pod("a", on: "n1", cpu: 4)
      .setting(["metadata", "deletionTimestamp"], "2023-11-14T22:13:20Z")
    let scenario = scenario(nodes: 2, [terminating, pod("b", on: "n2")] + nominated)
    #expect(victims(scenario) == ["a"] && scenario.pod("q")?.pod?.node == "n2")
  }

  @Test func `a higher-priority pod takes the freed capacity, and the nomination is cleared`() {
    var scenario = scenario([pod("a", on: "n1", cpu: 4), pod("p", cpu: 4, priority: 5)])
    scenario.put(pod("q", cpu: 4, priority: 9))
    removeVictims(&scenario)
    #expect(scenario.pod("q")?.pod?.node == "n1" && scenario.pod("p")?.nominatedNode == nil)
  }

  // MARK: - Groups

  private func members(_ numbers: ClosedRange<Int>, priority: Int64 = 0) -> [JSONValue] {
    let labels: JSONValue = [
      "pod-group.scheduling.sigs.k8s.io/name": "g",
      "pod-group.scheduling.sigs.k8s.io/min-available": "3",
    ]
    return numbers.map {
      pod("g\($0)", priority: priority).setting(["metadata", "labels"], labels)
    }
  }

  @Test func `a pod group is scheduled completely or not at all`() {
    var scenario = scenario(members(1...2))
    #expect(
      message(scenario, "g1") == "0/1 nodes are available: pod group g needs 3 pods but has only 2."
    )
    scenario.put(members(3...3)[0])
    scenario.runUntilIdle()
    #expect(scenario.view.pods(onNode: "").count == 3)
    #expect(
      message(scenario, "g3").hasPrefix(
        "pod group g needs 3 pods scheduled together, but only 2 fit"))
    scenario.put(nodeObject("n2"))
    scenario.runUntilIdle()
    #expect(scenario.view.pods(onNode: "").isEmpty)
  }

  @Test func `a pod group preempts only if the whole group then fits`() {
    let low = [pod("a", on: "n1", cpu: 4)]
    #expect(victims(scenario(low + members(1...3, priority: 9))) == [])
    var scenario = scenario(nodes: 2, low + members(1...3, priority: 9))
    #expect(victims(scenario) == ["a"] && scenario.view.pods(onNode: "").count == 3)
    removeVictims(&scenario)
    #expect(scenario.view.pods(onNode: "").isEmpty)
  }
}
