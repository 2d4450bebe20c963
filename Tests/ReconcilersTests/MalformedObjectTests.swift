import Base
import JSON
import ObjectRules
import Objects
import ReconcilerKit
import Registry
import Testing

@testable import Reconcilers

/// Stored objects are untrusted: whatever they contain, reconcilers return a plan, and the registry
/// returns a Txn or a rejection.
@Suite struct `Reconcilers with malformed objects` {
  static let reconcilers: [any Reconciler] =
    [
      DeploymentReconciler(), GarbageCollector(), NamespaceReconciler(), ReplicaSetReconciler(),
      ReplicaSetReconciler.replicationControllers,
      DaemonSetReconciler(), StatefulSetReconciler(),
      DisruptionReconciler(), AutoscalerReconciler(),
    ] + `Requests for certificates`.reconcilers + BatchWorld.reconcilers

  /// Returns a view with a rollout in progress and a terminating object.
  func view(_ seed: UInt64) -> ClusterView {
    var world = World(Self.reconcilers, seed: seed)
    world.create(["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "a"]])
    let named: JSONValue = ["name": "old", "namespace": "a"]
    let options: JSONValue = [
      "keelson.dev/rollout-on-change": "true", "keelson.dev/canary-seconds": "1",
      "keelson.dev/revert-on-failure": "true",
    ]
    let pod: JSONValue = [
      "containers": [["name": "c", "image": "i"]],
      "volumes": [["name": "v", "configMap": ["name": "old"]]],
    ]
    world.create(["apiVersion": "v1", "kind": "ConfigMap", "metadata": named, "data": ["a": "b"]])
    world.create([
      "apiVersion": "v1", "kind": "ReplicationController", "metadata": named,
      "spec": ["template": ["metadata": ["labels": ["app": "old"]], "spec": pod]],
    ])
    for name in ["web", "db"] {
      world.create([
        "apiVersion": "apps/v1", "kind": "Deployment",
        "metadata": [
          "name": .string(name), "namespace": "a", "annotations": seed % 3 == 0 ? options : [:],
        ],
        "spec": [
          "replicas": 3, "selector": ["matchLabels": ["app": .string(name)]],
          "template": [
            "metadata": ["labels": ["app": .string(name)]],
            "spec": pod,
          ],
        ],
      ])
    }
    world.create([
      "apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler", "metadata": named,
      "spec": [
        "scaleTargetRef": ["apiVersion": "apps/v1", "kind": "Deployment", "name": "web"],
        "maxReplicas": 5, "behavior": ["scaleUp": ["tolerance": "0.2"]],
        "metrics": [
          AutoscaledWorld.metric("memory", ["type": "AverageValue", "averageValue": "1"])
        ],
      ],
    ])
    world.create(BatchWorld.manifest(.job, "\(`A Job`.perIndex), \(`A Job`.ignoring)"))
    world.create(BatchWorld.manifest(.cronJob, `A CronJob`.hourly))
    world.create(SetScene.node("n0"))
    let claim: JSONValue = [
      "accessModes": ["ReadWriteOnce"], "resources": ["requests": ["storage": "1Gi"]],
    ]
    let claims: JSONValue = ["volumeClaimTemplates": [["metadata": ["name": "d"], "spec": claim]]]
    world.create(SetScene.manifest(.statefulSet, claims))
    world.create(
      SetScene.manifest(.daemonSet, [:]).setting(
        ["spec", "template", "spec", "tolerations"], [["operator": "Exists"]]))
    world.create(`A disruption budget`.budget(["maxUnavailable": "50%"]))
    world.runUntilIdle()
    for object in `Requests for certificates`.permission("nodeclient") { world.create(object) }
    world.create(SampleRequests.object(SampleRequests.node, .nodeClient))
    world.edit(
      ObjectKey(.deployment, namespace: "a", name: "web"),
      ["spec", "template", "spec", "containers"], [["name": "c", "image": "j"]])
    world.run(steps: 40)
    world.delete(
      ObjectKey(.deployment, namespace: "a", name: "db"),
      DeleteOptions(propagation: .foreground))
    if seed % 2 == 0 { world.delete(ObjectKey(.namespace, name: "a")) }
    world.run(steps: 5)
    return world.store
  }

  /// Returns a random value of any type: extreme numbers, other objects' names, deep and empty
  /// values.
  func randomValue(_ random: inout PRNG, uids: [String]) -> JSONValue? {
    switch random.randomBelow(12) {
    case 0: nil
    case 1: .null
    case 2: .number(.max)
    case 3: .number(.min)
    case 4: .number(Int64(random.randomBelow(5)) - 2)
    case 5: "9223372036854775807"
    case 6:
      ["2026-01-01T00:00:00Z", "9999-12-31T23:59:59Z", "0000-01-01T00:00:00Z"][
        random.randomBelow(3)]
    case 7: .string(uids[random.randomBelow(uids.count)])
    case 8: []
    case 9: [:]
    case 10:
      [["uid": .string(uids[random.randomBelow(uids.count)]), "controller": true, "name": "x/y"]]
    default: .bool(random.randomBelow(2) == 0)
    }
  }

  func corrupted(_ value: JSONValue, _ random: inout PRNG, uids: [String]) -> JSONValue? {
    switch value {
    case .object(var object) where !object.isEmpty && !random.randomBool(Probability(1, in: 12)):
      let member = object.members[random.randomBelow(object.count)]
      object[member.name] = corrupted(member.value, &random, uids: uids)
      return .object(object)
    case .array(var elements) where !elements.isEmpty && !random.randomBool(Probability(1, in: 8)):
      let position = random.randomBelow(elements.count)
      elements[position] = corrupted(elements[position], &random, uids: uids) ?? .null
      return .array(elements)
    case .null, .bool, .number, .string, .array, .object:
      return randomValue(&random, uids: uids)
    }
  }

  @Test(arguments: 1...12 as ClosedRange<UInt64>)
  func `reconcilers return a plan for any malformed workload`(seed: UInt64) {
    expectPlans(of: Self.reconcilers, in: view(seed), seed: seed)
  }

  @Test func `reconcilers return a plan for any malformed claim or volume`() {
    typealias Scene = StorageScene
    var scene = Scene()
    scene.create([Scene.claim(), Scene.pod(), Scene.volume("v"), Scene.claim("open")])
    scene.forcedOutcome = .failed("no")
    scene.create([Scene.podWithEphemeralVolume("q"), Scene.pod("r", claims: ["open"], on: "n3")])
    scene.edit(.persistentVolumeClaim, "data", ["spec", "resources", "requests", "storage"], "2Gi")
    for seed in 1...4 as ClosedRange<UInt64> {
      expectPlans(of: Scene.reconcilers, in: scene.world.store, seed: seed)
    }
  }

  private func expectPlans(of reconcilers: [any Reconciler], in view: ClusterView, seed: UInt64) {
    var random = PRNG(seed: seed)
    var view = view
    let objects = Kind.all.flatMap { Array(view.objects($0)) } + view.objects(in: .nodes)
    let uids = objects.map(\.meta.uid) + [""]
    let registry = ObjectRegistry(writer: "test")
    var plans = 0
    for _ in 0..<150 {
      let victim = objects[random.randomBelow(objects.count)]
      var json = JSONValue.object(victim.json)
      for _ in 0...random.randomBelow(3) { json = corrupted(json, &random, uids: uids) ?? .null }
      let new = StoredObject(
        key: victim.key, json: json.object ?? JSONObject(),
        createRevision: victim.createRevision, modRevision: victim.modRevision + 1)
      let old = view.put(new)
      for reconciler in reconcilers {
        let keys =
          reconciler.affectedKeys(old: old, new: new, in: view)
          + reconciler.affectedKeys(old: new, new: nil, in: view) + [.key(new.key)]
        for key in keys.prefix(8) {
          let now = WallTime(milliseconds: 1_790_000_000_000)
          var context = PlanContext(now: now, random: random.fork())
          var plan = reconciler.reconcile(key, in: view, context: &context)
          if let question = plan.podMetricsRequest {
            let most = ["c": ResourceUsage(cpuNanocores: .max, memoryBytes: .max)]
            let window = UsageWindow(end: now, length: .zero)
            let pods = uids.map { PodUsage(uid: $0, window: window, containers: most) }
            context.podMetrics = PodMetricsResponse(to: question, .measured(pods), received: now)
            plan = reconciler.reconcile(key, in: view, context: &context)
          }
          plans += 1
          #expect(plan.steps.count <= 500)
          for step in plan.steps.prefix(3) {
            do throws(WriteRejection) {
              let transaction = try registry.transaction(for: step, in: view, context: &context)
              #expect(transaction.compares.count + transaction.writes.count <= 128)
            } catch {
              // A rejection is a valid result.
            }
          }
        }
      }
      // Most corrupted objects are restored, so that later ones are tested with valid objects
      // around them.
      if random.randomBool(Probability(7, in: 8)) { _ = view.put(victim) }
    }
    #expect(plans > 500)
  }
}
