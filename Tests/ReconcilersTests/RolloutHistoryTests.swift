import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

/// End-to-end rollouts: the deployment and replicaset reconcilers share one store, their views lag
/// independently, and the Deployment's guarantees are checked at every revision.
@Suite struct `Randomized rollouts` {
  let key = ObjectKey(.deployment, namespace: "a", name: "web")

  func world(_ seed: UInt64, strategy: JSONValue, replicas: Int64 = 8) -> World {
    var world = World([DeploymentReconciler(), ReplicaSetReconciler()], seed: seed)
    world.create(["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "a"]])
    world.create([
      "apiVersion": "apps/v1", "kind": "Deployment",
      "metadata": ["name": "web", "namespace": "a"],
      "spec": [
        "replicas": .number(replicas), "selector": ["matchLabels": ["app": "web"]],
        "template": [
          "metadata": ["labels": ["app": "web"]],
          "spec": ["containers": [["name": "c", "image": "v0"]]],
        ],
        "strategy": strategy,
      ],
    ])
    return world
  }

  func image(_ world: inout World, _ image: String) {
    world.edit(
      key, ["spec", "template", "spec", "containers"],
      [["name": "c", "image": .string(image)]])
  }

  func active(_ view: ClusterView) -> [StoredObject] {
    view.objects(.pod).filter(\.isActivePod)
  }

  func available(_ view: ClusterView) -> Int {
    active(view).count { $0.pod?.isReady == true }
  }

  func isComplete(_ view: ClusterView, _ replicas: Int64) -> Bool {
    let status = view[key]?.json["status"]
    let counts = ["updatedReplicas", "replicas", "availableReplicas"].map {
      status?[$0]?.int64 ?? 0
    }
    return counts.allSatisfy { $0 == replicas }
      && RawConditions(status)["Progressing"]?["reason"] == "NewReplicaSetAvailable"
  }

  static let strategies: [(surge: JSONValue, unavailable: JSONValue, more: Int, less: Int)] = [
    // The bounds are for 8 pods.
    ("25%", "25%", 2, 2), (1, 0, 1, 0), (0, 1, 0, 1), ("0%", "10%", 0, 1), ("100%", 0, 8, 0),
    (3, "50%", 3, 4),
  ]

  @Test(arguments: 1...12 as ClosedRange<UInt64>)
  func `a rollout stays within maxSurge and maxUnavailable after every write`(seed: UInt64) {
    let strategy = Self.strategies[Int(seed) % Self.strategies.count]
    var world = world(
      seed,
      strategy: [
        "type": "RollingUpdate",
        "rollingUpdate": ["maxSurge": strategy.surge, "maxUnavailable": strategy.unavailable],
      ])
    world.check = { view, revision in
      #expect(active(view).count <= 8 + strategy.more, "revision \(revision)")
    }
    world.runUntilIdle()
    #expect(isComplete(world.store, 8))
    world.check = { view, revision in
      #expect(active(view).count <= 8 + strategy.more, "revision \(revision)")
      #expect(available(view) >= 8 - strategy.less, "revision \(revision)")
    }
    // Each rollout starts before the previous one is complete. The third returns to the first
    // template.
    for next in ["v1", "v2", "v0"] {
      image(&world, next)
      world.run(steps: 60)
    }
    world.runUntilIdle()
    #expect(isComplete(world.store, 8))
    #expect(active(world.store).count == 8)
    #expect(
      active(world.store).allSatisfy {
        $0.json["spec"]?["containers"]?[0]?["image"]?.string == "v0"
      })
    // A rollback reuses its ReplicaSet.
    #expect(Set(world.store.objects(.replicaSet).map(\.meta.name)).count <= 3)
    let revision = world.store[key]?.meta.annotations["deployment.kubernetes.io/revision"]
    #expect(
      world.store.objects(.replicaSet).contains {
        $0.meta.annotations["deployment.kubernetes.io/revision"] == revision
      })
  }

  @Test(arguments: 1...12 as ClosedRange<UInt64>)
  func `a rollout converges despite scaling, pauses and pod deletions`(seed: UInt64) {
    var random = PRNG(seed: seed)
    var world = world(
      seed,
      strategy: ["type": "RollingUpdate", "rollingUpdate": ["maxSurge": 2, "maxUnavailable": 1]])
    var most: Int64 = 8
    var replicas: Int64 = 8
    world.run(steps: 50)
    for round in 0..<8 {
      switch random.randomBelow(4) {
      case 0:
        replicas = Int64(random.randomBelow(15))
        // Pods from before the user's edit may still exist after it.
        most = max(most, replicas)
        world.edit(key, ["spec", "replicas"], .number(replicas))
      case 1: image(&world, "v\(random.randomBelow(3))")
      case 2:
        if let pod = active(world.store).first, let podKey = pod.objectKey {
          world.delete(podKey)
        }
      default: world.edit(key, ["spec", "paused"], .bool(round % 2 == 0))
      }
      let bound = Int(most) + 2
      world.check = { view, revision in
        #expect(active(view).count <= bound, "revision \(revision)")
      }
      world.run(steps: random.randomBelow(80))
    }
    world.edit(key, ["spec", "paused"], false)
    world.runUntilIdle()
    #expect(isComplete(world.store, replicas))
    #expect(active(world.store).count == Int(replicas))
    let revision = world.revision
    world.advanceTime(seconds: 3600)
    world.runUntilIdle()
    #expect(world.revision == revision, "nothing is left to do")
  }

  @Test(arguments: 1...4 as ClosedRange<UInt64>)
  func `the Recreate strategy never has pods of two templates`(seed: UInt64) {
    var world = world(seed, strategy: ["type": "Recreate"])
    world.check = { view, revision in
      let images = view.objects(.pod).map { $0.json["spec"]?["containers"]?[0]?["image"]?.string }
      #expect(Set(images).count <= 1, "revision \(revision)")
    }
    world.runUntilIdle()
    image(&world, "v1")
    world.runUntilIdle()
    #expect(isComplete(world.store, 8))
  }

  @Test func `a rollout whose pods never become ready keeps available pods, and times out`() {
    var world = world(
      3,
      strategy: ["type": "RollingUpdate", "rollingUpdate": ["maxSurge": 1, "maxUnavailable": 1]])
    world.runUntilIdle()
    image(&world, "broken")
    world.runUntilIdle(nodes: false)
    #expect(available(world.store) == 7)
    #expect(active(world.store).count == 9)
    world.advanceTime(seconds: 700)
    world.runUntilIdle(nodes: false)
    let condition = RawConditions(world.store[key]?.json["status"])["Progressing"]
    #expect(condition?["reason"] == "ProgressDeadlineExceeded")
    image(&world, "v0")
    world.runUntilIdle()
    #expect(isComplete(world.store, 8))
  }
}
