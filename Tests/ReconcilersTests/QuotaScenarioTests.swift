import Base
import JSON
import Objects
import ReconcilerKit
import Registry
import Testing

@testable import Reconcilers

/// Quotas together with the reconcilers that create pods. Expected behavior:
/// kubernetes.io/docs/concepts/policy/resource-quotas and the conditions of apps/v1.
@Suite struct `Quotas and workload controllers` {
  private let quotaKey = ObjectKey(.resourceQuota, namespace: "default", name: "q")
  private let setKey = ObjectKey(.replicaSet, namespace: "default", name: "web")

  private func world(seed: UInt64, podsMax: Int64) -> World {
    var world = World(
      [
        QuotaReconciler(kinds: [.pod, .replicaSet]), ReplicaSetReconciler(),
        DeploymentReconciler(),
      ], seed: seed)
    world.create(["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "default"]])
    world.create([
      "apiVersion": "v1", "kind": "ResourceQuota",
      "metadata": ["name": "q", "namespace": "default"],
      "spec": ["hard": ["pods": .string("\(podsMax)")]],
    ])
    world.runUntilIdle()
    world.check = { view, revision in
      let pods = view.objects(.pod, in: "default").count { $0.pod?.isTerminal == false }
      #expect(pods <= Int(podsMax), "\(pods) pods at \(revision)")
    }
    return world
  }

  private func workload(_ kind: String, replicas: Int64) -> JSONValue {
    [
      "apiVersion": "apps/v1", "kind": .string(kind),
      "metadata": ["name": "web", "namespace": "default"],
      "spec": [
        "replicas": .number(replicas), "selector": ["matchLabels": ["app": "web"]],
        "template": [
          "metadata": ["labels": ["app": "web"]],
          "spec": ["containers": [["name": "c", "image": "a:1"]]],
        ],
      ],
    ]
  }

  private func used(_ world: World) -> String? {
    world.store[quotaKey]?.json["status"]?["used"]?["pods"]?.string
  }

  @Test(arguments: UInt64(1)...4)
  func `a ReplicaSet stops at the quota, reports it, and continues when quota is free`(
    seed: UInt64
  ) throws {
    var world = world(seed: seed, podsMax: 2)
    world.create(workload("ReplicaSet", replicas: 5))
    world.run(steps: 600)
    #expect(world.store.objects(.pod, in: "default").count == 2)
    #expect(used(world) == "2")
    let set = try #require(world.store[setKey])
    let failure = try #require(set.condition("ReplicaFailure"))
    #expect(failure["status"] == "True")
    #expect(failure["reason"] == "FailedCreate")
    let message = try #require(failure["message"]?.string)
    #expect(
      message.hasSuffix(
        "is forbidden: exceeded quota: q, requested: pods=1, used: pods=2, limited: pods=2"))
    #expect(set.json["status"]?["replicas"] == 2)
    let events = world.store.objects(.event).filter { $0.json["reason"] == "FailedCreate" }
    #expect(events.count == 1)
    #expect(events.first?.json["type"] == "Warning")
    #expect(events.first?.json["message"]?.string == "Error creating: \(message)")

    world.check = { _, _ in }
    world.edit(quotaKey, ["spec", "hard", "pods"], "9")
    world.runUntilIdle()
    #expect(world.store.objects(.pod, in: "default").count == 5)
    #expect(used(world) == "5")
    #expect(world.store[setKey]?.condition("ReplicaFailure") == nil)
  }

  @Test(arguments: UInt64(1)...3)
  func `a Deployment reports its ReplicaSet's failure`(seed: UInt64) throws {
    var world = world(seed: seed, podsMax: 1)
    world.create(workload("Deployment", replicas: 2))
    world.run(steps: 800)
    let key = ObjectKey(.deployment, namespace: "default", name: "web")
    let failure = try #require(world.store[key]?.condition("ReplicaFailure"))
    #expect(failure["status"] == "True")
    #expect(failure["reason"] == "FailedCreate")
    #expect(failure["message"]?.string?.contains("exceeded quota: q") == true)
    world.check = { _, _ in }
    world.edit(quotaKey, ["spec", "hard", "pods"], "2")
    world.runUntilIdle()
    #expect(world.store[key]?.condition("ReplicaFailure") == nil)
    #expect(world.store[key]?.json["status"]?["availableReplicas"] == 2)
  }

  @Test(arguments: UInt64(1)...4)
  func `the usage of deleted pods is released exactly`(seed: UInt64) throws {
    var world = world(seed: seed, podsMax: 8)
    world.create(workload("ReplicaSet", replicas: 6))
    world.runUntilIdle()
    #expect(used(world) == "6")
    for replicas in [Int64(2), 7, 0, 3] {
      world.edit(setKey, ["spec", "replicas"], .number(replicas))
      world.runUntilIdle()
      #expect(used(world) == "\(replicas)")
    }
    let pod = try #require(world.store.objects(.pod, in: "default").first)
    world.setReady(pod, false, phase: "Failed")
    world.runUntilIdle()
    #expect(used(world) == "3")
    #expect(world.store.objects(.pod, in: "default").count == 4)
  }

  /// The previous leader may have stopped between a pod's termination and the recount.
  @Test func `a new leader recounts each quota`() throws {
    func quota(used: String, revision: Int64) throws -> StoredObject {
      let json: JSONValue = [
        "apiVersion": "v1", "kind": "ResourceQuota",
        "metadata": ["name": "q", "namespace": "default"], "spec": ["hard": ["pods": "4"]],
        "status": ["hard": ["pods": "4"], "used": ["pods": .string(used)]],
      ]
      return StoredObject(
        key: .object(quotaKey), json: try #require(json.object), createRevision: 2,
        modRevision: revision)
    }
    let reconciler = QuotaReconciler(kinds: [.pod])
    let (old, charged) = (try quota(used: "1", revision: 3), try quota(used: "2", revision: 4))
    let view = ClusterView([charged])
    #expect(reconciler.affectedKeys(old: old, new: charged, in: view) == [.object(quotaKey)])
    #expect(reconciler.affectedKeys(old: nil, new: charged, in: view) == [.object(quotaKey)])
    var context = PlanContext(now: WallTime(milliseconds: 0), random: PRNG(seed: 1))
    let plan = reconciler.reconcile(.object(quotaKey), in: view, context: &context)
    guard case .updateStatus(charged, let counted)? = plan.steps.first?.intents.first else {
      Issue.record("not counted: \(plan)")
      return
    }
    #expect(counted["status"]?["used"] == ["pods": "0"])
  }

  @Test func `the system priority classes are created, and cannot be deleted`() throws {
    var world = World([SystemPriorityClassReconciler()])
    world.runUntilIdle()
    let names = ["system-cluster-critical", "system-node-critical"]
    #expect(world.store.objects(.priorityClass).map(\.meta.name) == names)
    let created = try #require(world.store.objects(.priorityClass).first)
    var context = PlanContext(now: world.now, random: PRNG(seed: 1))
    let rejection = WriteRejection.forbidden(
      .priorityClass, name: names[0],
      reason: "this is a system priority class and cannot be deleted")
    #expect(throws: rejection) {
      try ObjectRegistry(writer: "test").transaction(
        for: WriteStep([.delete(created, DeleteOptions())]), in: world.store, context: &context)
    }
  }
}
