import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

/// Expected behaviour: Kubernetes' documentation of ReplicaSet, its controller's comments on the
/// order of deletion, and kubernetes.io/docs/reference/labels-annotations-taints.
@Suite struct `The replicaset reconciler` {
  let now = WallTime(milliseconds: 1_790_000_000_000)
  let reconciler = ReplicaSetReconciler()
  let key = WorkKey.object(ObjectKey(.replicaSet, namespace: "a", name: "web"))

  static let namespace = StoredObject.of([
    "apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "a", "uid": "ns"],
  ])

  func set(_ replicas: Int64, _ more: [([String], JSONValue?)] = []) -> StoredObject {
    var json: JSONValue = [
      "apiVersion": "apps/v1", "kind": "ReplicaSet",
      "metadata": ["name": "web", "namespace": "a", "uid": "rs", "generation": 3],
      "spec": [
        "replicas": .number(replicas), "selector": ["matchLabels": ["app": "web"]],
        "template": [
          "metadata": ["labels": ["app": "web", "tier": "x"], "annotations": ["note": "n"]],
          "spec": ["containers": [["name": "c", "image": "i"]]],
        ],
      ],
    ]
    for (path, value) in more { json = json.setting(path, value) }
    return .of(json, revision: 7)
  }

  func pod(
    _ name: String, owner: String? = "rs", labels: JSONValue = ["app": "web"], node: String = "",
    phase: String = "Pending", readySince: Int64? = nil, _ more: [([String], JSONValue?)] = []
  ) -> StoredObject {
    var owners: [JSONValue] = []
    if let owner {
      owners = [
        [
          "apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "web", "uid": .string(owner),
          "controller": true, "blockOwnerDeletion": true,
        ]
      ]
    }
    var json: JSONValue = [
      "apiVersion": "v1", "kind": "Pod",
      "metadata": [
        "name": .string(name), "namespace": "a", "uid": .string("u-\(name)"), "labels": labels,
        "ownerReferences": .array(owners),
      ],
      "spec": ["nodeName": .string(node)],
      "status": ["phase": .string(phase)],
    ]
    if let readySince {
      let time = WallTime(milliseconds: now.milliseconds - readySince * 1000).rfc3339
      json = json.setting(
        ["status", "conditions"],
        [["type": "Ready", "status": "True", "lastTransitionTime": .string(time)]])
    }
    for (path, value) in more { json = json.setting(path, value) }
    return .of(json, revision: 5)
  }

  func plan(_ objects: [StoredObject]) -> ReconcilePlan {
    var context = PlanContext(now: now, random: PRNG(seed: 1))
    return reconciler.reconcile(
      key, in: ClusterView([Self.namespace] + objects), context: &context)
  }

  func running(_ name: String) -> StoredObject {
    pod(name, node: "n1", phase: "Running", readySince: 100)
  }

  func deleted(_ plan: ReconcilePlan) -> [String] {
    plan.steps.compactMap { step in
      if case .delete(let pod, _)? = step.intents.first { pod.meta.name } else { nil }
    }
  }

  func written(_ plan: ReconcilePlan) -> JSONObject? {
    guard case .updateStatus(_, let to)? = plan.steps.last?.intents.first else { return nil }
    return to["status"]?.object
  }

  // MARK: - Creating pods

  @Test func `pod creation backs off when the pods keep being rejected`() {
    let rows: [(failed: Int, age: Int64, wait: Int64?)] = [
      (5, 0, nil), (6, 0, 1), (6, 1, nil), (10, 1, 3), (200, 10, 50), (200, 601, nil),
    ]
    for row in rows {
      let creationTime = JSONValue.string(now.adding(seconds: -row.age).rfc3339)
      let pods = (0..<row.failed).map {
        pod(
          "p\($0)", node: "n1", phase: "Failed",
          [(["metadata", "creationTimestamp"], creationTime)])
      }
      let plan = plan([set(2)] + pods)
      let created = plan.steps.count { $0.event?.reason == "SuccessfulCreate" }
      #expect(created == (row.wait == nil ? 2 : 0), "\(row)")
      #expect(plan.requeueAfter == row.wait.map { .seconds($0) }, "\(row)")
    }
  }

  @Test func `missing pods are created from the template, each in its own Txn`() throws {
    let plan = plan([set(3), running("one")])
    #expect(plan.order == .independent)
    #expect(plan.steps.count == 2)
    var names: Set<String> = []
    for step in plan.steps {
      guard case .create(.pod, let pod)? = step.intents.first, step.intents.count == 1 else {
        Issue.record("not a creation: \(step)")
        return
      }
      let name = try #require(pod["metadata"]?["name"]?.string)
      #expect(name.wholeMatch(of: /web-[bcdfghjklmnpqrstvwxz2456789]{5}/) != nil)
      names.insert(name)
      #expect(pod["metadata"]?["generateName"] == "web-")
      #expect(pod["metadata"]?["labels"] == ["app": "web", "tier": "x"])
      #expect(pod["metadata"]?["annotations"] == ["note": "n"])
      #expect(
        pod["metadata"]?["ownerReferences"] == [
          [
            "apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "web", "uid": "rs",
            "controller": true, "blockOwnerDeletion": true,
          ]
        ])
      #expect(pod["spec"] == ["containers": [["name": "c", "image": "i"]]])
      #expect(step.preconditions == [.unchanged(set(3))])
      #expect(step.event?.reason == "SuccessfulCreate")
      #expect(step.event?.message == "Created pod: \(name)")
    }
    #expect(names.count == 2)
  }

  @Test func `one plan creates at most 500 pods`() {
    #expect(plan([set(1200)]).steps.count == 500)
  }

  @Test func `terminal and terminating pods are not counted, and failed ones are replaced`() {
    let terminating = pod(
      "leaving", node: "n1", phase: "Running",
      [(["metadata", "deletionTimestamp"], "2026-01-01T00:00:00Z")])
    let plan = plan([
      set(2), running("one"), terminating, pod("failed", node: "n1", phase: "Failed"),
      pod("done", node: "n1", phase: "Succeeded"),
    ])
    #expect(plan.steps.count == 1)
    #expect(plan.steps.first?.event?.reason == "SuccessfulCreate")
  }

  @Test func `a ReplicaSet that is being deleted only updates its pod counts`() {
    let terminating = set(3, [(["metadata", "deletionTimestamp"], "2026-01-01T00:00:00Z")])
    let plan = plan([terminating, running("p"), pod("orphan", owner: nil)])
    #expect(plan.steps.count == 1)
    #expect(written(plan)?["replicas"] == 1 && written(plan)?["readyReplicas"] == 1)
  }

  @Test func `a key that is not a ReplicaSet causes no write`() {
    #expect(plan([]) == .nothing)
    var context = PlanContext(now: now, random: PRNG(seed: 1))
    #expect(reconciler.reconcile(.everything, in: ClusterView(), context: &context) == .nothing)
  }

  @Test func `no pods are created in a terminating namespace`() {
    let terminating = StoredObject.of([
      "apiVersion": "v1", "kind": "Namespace",
      "metadata": ["name": "a", "deletionTimestamp": "2026-01-01T00:00:00Z"],
    ])
    let plan = plan([set(3), terminating])
    #expect(plan.steps.allSatisfy { $0.event == nil })
    #expect(written(plan)?["observedGeneration"] == 3)
  }

  @Test(
    arguments: [
      (["spec"], nil), (["spec", "template"], nil), (["spec", "selector"], nil),
      (["spec", "selector"], [:]), (["spec", "selector"], "app=web"),
      (["spec", "selector", "matchLabels"], ["app": "other"]),
      (["spec", "template", "metadata", "labels"], [1]), (["spec", "template"], 5),
    ] as [([String], JSONValue?)])
  func `a malformed ReplicaSet causes no write`(path: [String], value: JSONValue?) {
    #expect(plan([set(3, [(path, value)]), running("one")]) == .nothing)
  }

  // MARK: - Ownership

  @Test func `a matching pod without controller is adopted, a terminating one is not`() throws {
    let orphan = pod("orphan", owner: nil)
    let terminating = pod(
      "leaving", owner: nil, [(["metadata", "deletionTimestamp"], "2026-01-01T00:00:00Z")])
    let plan = plan([set(1), orphan, terminating, pod("other", owner: nil, labels: ["app": "db"])])
    #expect(plan.steps.count == 1)
    guard case .update(orphan, let to)? = plan.steps.first?.intents.first else {
      Issue.record("no adoption")
      return
    }
    #expect(ObjectMeta(of: to).controller?.uid == "rs")
    #expect(plan.steps.first?.preconditions == [.unchanged(set(1))])
  }

  @Test func `a pod of another controller is not adopted`() {
    let plan = plan([set(1), pod("theirs", owner: "other")])
    #expect(plan.steps.count == 1)
    #expect(plan.steps.first?.event?.reason == "SuccessfulCreate")
  }

  @Test func `a pod whose labels no longer match is released and replaced`() {
    let relabeled = pod("strayed", labels: ["app": "debug"])
    let plan = plan([set(1), relabeled])
    #expect(plan.steps.count == 2)
    guard case .update(relabeled, let to)? = plan.steps.first?.intents.first else {
      Issue.record("no release")
      return
    }
    #expect(to["metadata"]?["ownerReferences"] == nil)
    #expect(plan.steps.last?.event?.reason == "SuccessfulCreate")
  }

  @Test func `a pod change queues its owner, or the sets that could adopt it`() {
    let view = ClusterView([set(1), pod("own")])
    let other = pod("x", owner: "elsewhere")
    let own = pod("own")
    let orphan = pod("y", owner: nil)
    let foreign = pod("z", owner: nil, labels: ["app": "db"])
    #expect(reconciler.affectedKeys(old: nil, new: own, in: view) == [key])
    #expect(reconciler.affectedKeys(old: own, new: nil, in: view) == [key])
    #expect(reconciler.affectedKeys(old: own, new: own, in: view) == [key])
    #expect(reconciler.affectedKeys(old: nil, new: other, in: view) == [])
    #expect(reconciler.affectedKeys(old: nil, new: orphan, in: view) == [key])
    #expect(reconciler.affectedKeys(old: nil, new: foreign, in: view) == [])
    #expect(reconciler.affectedKeys(old: own, new: foreign, in: view) == [key])
    #expect(reconciler.affectedKeys(old: nil, new: set(1), in: view) == [key])
  }

  // MARK: - Excess pods

  func victim(_ left: StoredObject, _ right: StoredObject) -> [String] {
    deleted(plan([set(1), left, right]))
  }

  @Test func `excess pods are deleted in Kubernetes' order`() {
    let bound = pod("a", node: "n1")
    #expect(victim(bound, pod("b")) == ["b"])
    let unknown = pod("b", node: "n1", phase: "Unknown")
    #expect(victim(bound, unknown) == ["a"])
    #expect(victim(unknown, pod("a", node: "n1", phase: "Running")) == ["b"])
    #expect(victim(running("a"), pod("b", node: "n1", phase: "Running")) == ["b"])
    func cost(_ name: String, _ cost: String) -> StoredObject {
      pod(
        name, node: "n1", phase: "Running", readySince: 100,
        [
          (
            ["metadata", "annotations"],
            ["controller.kubernetes.io/pod-deletion-cost": .string(cost)]
          )
        ])
    }
    #expect(victim(cost("a", "5"), cost("b", "-5")) == ["b"])
    #expect(victim(cost("a", "5"), running("b")) == ["b"])
    // A value that Kubernetes does not accept as a number is ignored.
    #expect(victim(cost("a", "-1"), cost("b", "+7")) == ["a"])
    #expect(victim(cost("a", "1"), cost("b", "07")) == ["b"])
    #expect(
      victim(running("a"), pod("b", node: "n1", phase: "Running", readySince: 1)) == ["b"])
    func restarted(_ name: String, _ count: Int64) -> StoredObject {
      pod(
        name, node: "n1", phase: "Running", readySince: 100,
        [
          (
            ["status", "containerStatuses"],
            [["restartCount": 0], ["restartCount": .number(count)]]
          )
        ])
    }
    #expect(victim(restarted("a", 1), restarted("b", 3)) == ["b"])
    func created(_ name: String, _ time: JSONValue?) -> StoredObject {
      pod(name, node: "n1", phase: "Running", [(["metadata", "creationTimestamp"], time)])
    }
    #expect(victim(created("a", "2026-01-01T00:00:00Z"), created("b", nil)) == ["b"])
    #expect(victim(running("b"), running("a")) == ["a"])
  }

  @Test func `pods are deleted first from the node with more pods of the deployment`() {
    let deployment: JSONValue = [
      [
        "apiVersion": "apps/v1", "kind": "Deployment", "name": "web", "uid": "d",
        "controller": true,
      ]
    ]
    let owned = set(1, [(["metadata", "ownerReferences"], deployment)])
    let sibling = set(
      1,
      [
        (["metadata", "ownerReferences"], deployment), (["metadata", "name"], "web-2"),
        (["metadata", "uid"], "rs2"),
      ])
    let one = pod("one", node: "n1", phase: "Running", readySince: 100)
    let two = pod("two", node: "n2", phase: "Running", readySince: 100)
    let theirs = pod("three", owner: "rs2", node: "n2", phase: "Running", readySince: 100)
    #expect(deleted(plan([owned, one, two])) == ["one"])
    #expect(deleted(plan([owned, sibling, one, two, theirs])) == ["two"])
  }

  @Test func `a pod deletion records an Event, and is guarded by the ReplicaSet`() {
    let plan = plan([set(0), running("one")])
    #expect(plan.steps.first?.event?.message == "Deleted pod: one")
    #expect(plan.steps.first?.event?.reason == "SuccessfulDelete")
    #expect(plan.steps.first?.preconditions == [.unchanged(set(0))])
  }

  // MARK: - Status

  @Test func `the status has the pod counts, and is written only when it changes`() throws {
    let pods = [
      running("one"), pod("two", node: "n1", phase: "Running", readySince: 2),
      pod("three", labels: ["app": "web", "tier": "x"]),
    ]
    let first = set(3, [(["spec", "minReadySeconds"], 5), (["status", "extra"], "kept")])
    let plan = plan([first] + pods)
    let status = try #require(written(plan))
    #expect(
      .object(status) == [
        "extra": "kept", "replicas": 3, "fullyLabeledReplicas": 1, "readyReplicas": 2,
        "availableReplicas": 1, "observedGeneration": 3, "terminatingReplicas": 0,
      ])
    #expect(plan.requeueAfter == .seconds(3))
    let second = set(3, [(["spec", "minReadySeconds"], 5), (["status"], .object(status))])
    let again = self.plan([second] + pods)
    #expect(again.steps == [])
    #expect(again.requeueAfter == .seconds(3))
  }

  @Test func `zero counts are omitted from the status, except for replicas`() throws {
    let status = try #require(written(plan([set(0)])))
    #expect(.object(status) == ["replicas": 0, "terminatingReplicas": 0, "observedGeneration": 3])
  }

  // MARK: - Randomized scenarios

  @Test(arguments: 1...20 as ClosedRange<UInt64>)
  func `the pods never exceed the desired replicas, even with stale caches`(seed: UInt64) {
    var world = World([reconciler], seed: seed)
    world.create(["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "a"]])
    world.create(.object(set(4, [(["metadata", "uid"], nil)]).json))
    let key = ObjectKey(.replicaSet, namespace: "a", name: "web")
    var most = 4
    world.check = { view, _ in
      let count = view.objects(.pod).count(where: \.isActivePod)
      #expect(count <= most)
    }
    world.runUntilIdle()
    #expect(world.store.objects(.pod).count == 4)
    world.check = { _, _ in }
    for replicas: Int64 in [9, 2, 5] {
      most = max(world.store.objects(.pod).count, Int(replicas))
      world.edit(key, ["spec", "replicas"], .number(replicas))
      world.run(steps: 20)
      if let pod = world.store.objects(.pod).first(where: \.isActivePod) {
        world.delete(ObjectKey(.pod, namespace: "a", name: pod.meta.name))
      }
      world.runUntilIdle()
      #expect(world.store.objects(.pod).count == Int(replicas))
      let status = world.store[key]?.json["status"]
      #expect(status?["replicas"] == .number(replicas))
      #expect(status?["availableReplicas"] == .number(replicas))
      #expect(status?["observedGeneration"]?.int64 == world.store[key]?.meta.generation)
    }
    // Until its namespace is in the view, a pod is rejected and retried.
    #expect(world.rejections.allSatisfy { $0 == .notFound(.namespace, name: "a") })
  }

  @Test func `a converged ReplicaSet causes no further writes`() {
    var world = World([reconciler])
    world.create(["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "a"]])
    world.create(.object(set(3, [(["metadata", "uid"], nil)]).json))
    world.runUntilIdle()
    let revision = world.revision
    world.advanceTime(seconds: 3600)
    world.runUntilIdle()
    #expect(world.revision == revision)
    // Each pod is created, bound and marked ready, and the status is updated accordingly.
    #expect(revision <= 2 + 3 * 3 + 3 * 2 + 1)
  }
}
