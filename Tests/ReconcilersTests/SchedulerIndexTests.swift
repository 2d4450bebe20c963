import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

/// The index is only an optimization, so its results must equal those of a newly built one.
@Suite struct `The scheduler's index` {
  /// Creates random nodes and pods with few distinct names, so that they often replace each other.
  private struct Churn {
    var scenario: NodeScenario
    var random: PRNG

    init(seed: UInt64) {
      (scenario, random) = (NodeScenario([Scheduler()], seed: seed), PRNG(seed: seed))
    }

    mutating func pick(_ values: JSONValue...) -> JSONValue {
      values[random.randomBelow(values.count)]
    }

    mutating func changeNode(of count: Int) {
      let name = "n\(random.randomBelow(count))"
      guard random.randomBelow(6) > 0 else {
        return scenario.remove(.object(ObjectKey(.node, name: name)))
      }
      let effect = pick("NoSchedule", "PreferNoSchedule")
      let node = nodeObject(
        name, cpu: String(1 + random.randomBelow(3)),
        labels: ["topology.kubernetes.io/zone": pick("a", "b", "c"), "host": .string(name)],
        spec: pick([:], [:], ["unschedulable": true], ["taints": [["key": "k", "effect": effect]]]))
      let image: JSONValue = ["names": ["a:1"], "sizeBytes": 900_000_000]
      scenario.put(node.setting(["status", "images"], pick([], [image])))
    }

    mutating func changePod() {
      let name = "p\(random.randomBelow(16))"
      guard let old = scenario.pod(name) else { return scenario.put(pod(name)) }
      let json = JSONValue.object(old.json)
      switch random.randomBelow(5) {
      case 0: scenario.put(json.setting(["metadata", "labels"], ["app": pick("web", "db")]))
      case 1: scenario.put(json.setting(["status", "phase"], pick("Running", "Succeeded")))
      case 2: scenario.put(json.setting(["metadata", "deletionTimestamp"], "2023-11-14T22:13:20Z"))
      default: scenario.remove(old.key)
      }
    }

    private mutating func pod(_ name: String) -> JSONValue {
      let term: JSONValue = [
        "labelSelector": ["matchLabels": ["app": pick("web", "db")]],
        "topologyKey": pick("host", "topology.kubernetes.io/zone"),
      ]
      let required: JSONValue = ["requiredDuringSchedulingIgnoredDuringExecution": [term]]
      let spread = term.setting(["maxSkew"], 1).setting(["whenUnsatisfiable"], "DoNotSchedule")
      let spec = pick(
        [:], [:], ["affinity": ["podAffinity": required]],
        ["affinity": ["podAntiAffinity": required]],
        ["topologySpreadConstraints": [spread]], ["nodeSelector": ["host": "n1"]])
      let group: JSONValue = [
        "pod-group.scheduling.sigs.k8s.io/name": "g",
        "pod-group.scheduling.sigs.k8s.io/min-available": "2",
      ]
      return podObject(
        name, requests: ["cpu": pick("500m", "1", "2")],
        meta: ["labels": ["app": pick("web", "db")], "annotations": pick([:], [:], [:], group)],
        spec: spec.setting(["priority"], pick(0, 0, 10, 20)))
    }
  }

  /// Describes a snapshot by node name, since node indexes depend on its history.
  private func summary(_ snapshot: SchedulerSnapshot) -> Set<AnyHashable> {
    func named(_ counts: [Int: Int64]) -> [String: Int64] {
      Dictionary(uniqueKeysWithValues: counts.map { (snapshot.nodes[$0].name, $1) })
    }
    let nodes = snapshot.nodeIndexes.mapValues { index -> [AnyHashable] in
      let node = snapshot.nodes[index]
      return [
        node.object, node.info.taints, node.meta.labels, node.requested, node.scoredCPUMilli,
        node.scoredMemoryBytes, Set(node.assignedPods.map(\.pod)), node.podCount,
      ]
    }
    return [
      nodes, snapshot.nodes.count, snapshot.podClasses.mapValues(named),
      snapshot.classesWithAffinity,
      snapshot.spreadGroupCounts.mapValues { [named($0.byNode), $0.byZone] }, snapshot.priorities,
      snapshot.groups, snapshot.imageNodeCounts, snapshot.namespaceLabels,
    ]
  }

  @Test(arguments: 1...UInt64(25))
  func `an updated index equals a rebuilt one, and leaves no schedulable pod pending`(
    seed: UInt64
  ) throws {
    var churn = Churn(seed: seed)
    var binds = 0
    for step in 0..<120 {
      if churn.random.randomBelow(4) == 0 { churn.changeNode(of: 4) } else { churn.changePod() }
      guard churn.random.randomBelow(2) == 0 else { continue }
      churn.scenario.runUntilIdle()
      binds += churn.scenario.events.count { $0 == "Scheduled" }
      let kept = try #require(churn.scenario.schedulerIndex).snapshot
      try #require(summary(kept) == summary(SchedulerSnapshot(churn.scenario.view)), "step \(step)")
      let missed = churn.scenario.plan(Scheduler(), .everything).steps.compactMap(\.event)
        .filter { $0.reason != "FailedScheduling" }
      try #require(missed.map(\.message) == [], "step \(step)")
    }
    #expect(binds > 0)
  }

  @Test(arguments: 1...UInt64(10))
  func `the node ranking returns a node with the highest score`(seed: UInt64) throws {
    var churn = Churn(seed: seed)
    for _ in 0..<40 { churn.changeNode(of: 20) }
    var search = BestNodeSearch()
    for number in 0..<60 {
      churn.changeNode(of: 20)
      let pod = podObject("p\(number)", requests: ["cpu": "300m"], meta: ["labels": ["app": "web"]])
      let signature = PodSchedulingSignature(StoredObject.of(pod))
      let snapshot = try #require(churn.scenario.schedulerIndex).snapshot
      let filters = NodeFilters(
        requirements: signature.requirements, volumes: nil,
        topology: TopologyCounts(of: signature, in: snapshot)
      )
      let indexes = snapshot.nodes.indices.filter { filters.isFeasible(snapshot.nodes[$0]) }
      let all = NodeScores(
        signature: signature, topology: filters.topology, profile: .init(),
        candidates: CandidateNodes(indexes: indexes, count: indexes.count), snapshot: snapshot)
      let best = try #require(
        search.bestNodeIndex(for: signature, filters, .init(), in: snapshot, random: &churn.random))
      #expect(all.best.contains(best), "pod \(number)")
      churn.scenario.put(pod.setting(["spec", "nodeName"], .string(snapshot.nodes[best].name)))
    }
  }

  @Test func `an unschedulable pod is retried only after a change that could help`() throws {
    var scenario = NodeScenario([Scheduler()])
    scenario.put(nodeObject("n1", cpu: "2"))
    scenario.put(nodeObject("n2", spec: ["unschedulable": true]))
    for (name, node) in [("a", "n1"), ("b", "n1"), ("c", "n2")] {
      scenario.put(podObject(name, node: node, requests: ["cpu": "1"]))
    }
    for number in 0..<20 { try scenario.create(podObject("p\(number)", requests: ["cpu": "2"])) }
    scenario.runUntilIdle()
    #expect(scenario.schedulerIndex?.attempts == 1)
    #expect(scenario.requeueAfter == nil)
    func remove(_ name: String) {
      scenario.remove(.object(ObjectKey(.pod, namespace: "default", name: name)))
    }
    scenario.advance(.seconds(86_400))
    scenario.put(nodeObject("n1", cpu: "2").setting(["metadata", "annotations"], ["a": "b"]))
    scenario.put(podObject("b", node: "n1", requests: ["cpu": "1"], status: ["phase": "Running"]))
    remove("a")
    remove("c")
    scenario.resyncAll()
    scenario.runUntilIdle()
    #expect(scenario.schedulerIndex?.attempts == 1)
    remove("b")
    scenario.runUntilIdle()
    #expect(scenario.view.pods(onNode: "n1").count == 1)
  }
}
