import Base
import JSON
import Objects
import ReconcilerKit
import Registry
import Testing

@testable import Reconcilers

@Suite struct `A disruption budget` {
  private let key = ObjectKey(.podDisruptionBudget, namespace: "a", name: "b")

  static func budget(_ spec: JSONValue) -> JSONValue {
    [
      "apiVersion": "policy/v1", "kind": "PodDisruptionBudget",
      "metadata": ["name": "b", "namespace": "a"],
      "spec": spec.setting(["selector"], spec["selector"] ?? ["matchLabels": ["app": "web"]]),
    ]
  }

  private let template: JSONValue = [
    "metadata": ["labels": ["app": "web"]], "spec": ["containers": [["name": "c", "image": "i"]]],
  ]

  /// Creates five ready pods for each kind of controller, and then the budget.
  private func world(_ spec: JSONValue, of kinds: [Kind] = [.deployment], seed: UInt64 = 1) -> World
  {
    var world = World(
      [
        DisruptionReconciler(), DeploymentReconciler(), ReplicaSetReconciler(),
        ReplicaSetReconciler.replicationControllers, StatefulSetReconciler(),
      ], seed: seed)
    world.create(["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "a"]])
    for kind in kinds {
      let labels: JSONValue = ["app": "web"]
      let selector = kind == .replicationController ? labels : ["matchLabels": labels]
      world.create([
        "apiVersion": .string(kind.apiVersion), "kind": .string(kind.name),
        "metadata": ["name": "web", "namespace": "a"],
        "spec": ["replicas": 5, "selector": selector, "template": template],
      ])
    }
    world.runUntilIdle()
    world.create(Self.budget(spec))
    world.runUntilIdle()
    return world
  }

  /// Lists the expected, desired, healthy and allowed pods.
  private func counts(_ world: World) -> [Int64?] {
    ["expectedPods", "desiredHealthy", "currentHealthy", "disruptionsAllowed"].map {
      world.store[key]?.json["status"]?[$0]?.int64
    }
  }

  private func eviction(of pod: StoredObject, _ world: World) throws -> WriteStep {
    try VoluntaryEviction.step(evicting: pod, in: world.store, at: world.now)
  }

  @Test func `a budget uses its controllers' replica counts, and rounds percentages up`() {
    let rows: [(JSONValue, [Kind], [Int64])] = [
      (["minAvailable": 2], [.deployment], [5, 2, 5, 3]),
      (["minAvailable": 7], [.deployment], [5, 7, 5, 0]),
      (["minAvailable": "50%"], [.replicaSet], [5, 3, 5, 2]),
      (["maxUnavailable": "50%"], [.replicationController], [5, 2, 5, 3]),
      (["maxUnavailable": 9], [.statefulSet], [5, 0, 5, 5]),
      (["maxUnavailable": 1], [.deployment, .statefulSet], [10, 9, 10, 1]),
      (["maxUnavailable": 0, "selector": [:]], [.replicaSet], [5, 5, 5, 0]),
      (["minAvailable": 1], [], [0, 1, 0, 0]), ([:], [.replicaSet], [0, 0, 5, 0]),
    ]
    for (spec, kinds, expected) in rows {
      #expect(counts(world(spec, of: kinds)) == expected, "\(spec.text())")
    }
  }

  @Test func `a budget uses a Deployment's replica count, not its surge`() {
    var world = world(["maxUnavailable": 1])
    let web = ObjectKey(.deployment, namespace: "a", name: "web")
    world.edit(web, ["spec", "template", "spec", "containers"], [["name": "c", "image": "j"]])
    world.runUntilIdle(nodes: false)
    #expect(counts(world) == [5, 4, 4, 0])
    world.edit(web, ["spec", "replicas"], 3)
    world.runUntilIdle()
    #expect(counts(world) == [3, 2, 3, 1])
  }

  @Test func `a budget allows no disruption while a pod's controller has no replica count`() throws
  {
    let rows: [(Kind, String)] = [
      (.job, "jobs.batch does not implement the scale subresource"),
      (.replicaSet, "found no controllers for pod \"odd\""),
    ]
    for (kind, reason) in rows {
      var world = world(["maxUnavailable": 2])
      let pod = try #require(world.store.objects(.pod).first)
      let owner: JSONValue = [
        "apiVersion": .string(kind.apiVersion), "kind": .string(kind.name), "name": "x", "uid": "x",
        "controller": true,
      ]
      world.create([
        "apiVersion": "v1", "kind": "Pod", "spec": template["spec"] ?? [:],
        "metadata": [
          "name": "odd", "namespace": "a", "labels": ["app": "web"], "ownerReferences": [owner],
        ],
      ])
      world.runUntilIdle()
      #expect(throws: VoluntaryEviction.Failure.uncounted(budget: "b", reason: reason)) {
        try eviction(of: pod, world)
      }
      world.edit(ObjectKey(.pod, namespace: "a", name: "odd"), ["metadata", "labels"], [:])
      world.runUntilIdle()
      #expect(counts(world) == [5, 3, 5, 2])
    }
  }

  @Test func `a pod in disruptedPods counts as healthy again after two minutes`() {
    var world = world(["maxUnavailable": 1], of: [.statefulSet])
    world.edit(key, ["status", "disruptedPods", "web-0"], .string(world.now.rfc3339))
    for (seconds, healthy) in [(119, 4), (1, 5)] as [(Int64, Int64)] {
      world.advanceTime(seconds: seconds)
      world.runUntilIdle()
      #expect(counts(world) == [5, 4, healthy, healthy - 4])
    }
  }

  @Test func `an eviction respects the budget even if its status and the cache are stale`() throws {
    var world = world(["maxUnavailable": 1])
    let pods = Array(world.store.objects(.pod))
    var context = PlanContext(now: world.now, random: PRNG(seed: 1))
    let early = try ObjectRegistry(writer: "test").transaction(
      for: eviction(of: pods[0], world), in: world.store, context: &context)
    world.setReady(pods[4], false)
    var store = world.store
    #expect(throws: ClusterView.CompareFailure.self) {
      try store.apply(early, at: world.revision + 1)
    }
    #expect(throws: VoluntaryEviction.Failure.exhausted(budget: "b", desired: 4, healthy: 4)) {
      try eviction(of: pods[0], world)
    }
  }

  @Test func `a budget recovers after evictions, even with a restart after every write`() throws {
    for seed in UInt64(1)...4 {
      var world = world(["maxUnavailable": 2], of: [.statefulSet], seed: seed)
      let pods = Array(world.store.objects(.pod))
      for pod in pods.prefix(2) { world.apply(try eviction(of: pod, world)) }
      #expect(throws: VoluntaryEviction.Failure.self) { try eviction(of: pods[2], world) }
      world.advanceTime(seconds: 1)
      world.restartsAfterEachWrite = true
      world.runUntilIdle()
      #expect(counts(world) == [5, 3, 5, 2])
    }
  }
}
