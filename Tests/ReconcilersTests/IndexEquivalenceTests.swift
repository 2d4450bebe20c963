import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

@Suite struct `Indexes give the same results as scans` {
  /// A cache that receives random changes, and one reconciler's index of it.
  private struct Cache {
    var view = ClusterView()
    var index: (any ClusterViewIndex)?
    var random: PRNG
    let reconciler: any Reconciler
    private var revision: Int64 = 0

    init(_ reconciler: any Reconciler, seed: UInt64) {
      self.reconciler = reconciler
      random = PRNG(seed: seed)
      index = reconciler.makeIndex(of: ClusterView())
    }

    mutating func pick<Value>(_ values: [Value]) -> Value {
      values[random.randomBelow(values.count)]
    }

    mutating func put(_ key: StoreKey, _ json: JSONValue) {
      revision += 1
      let new = StoredObject(
        key: key, json: json.object ?? JSONObject(), createRevision: 1, modRevision: revision)
      let old = view.put(new)
      index?.update(old: old, new: new, in: view)
    }

    mutating func putOrRemove(_ key: StoreKey, _ json: JSONValue) {
      guard random.randomBelow(3) == 0 else { return put(key, json) }
      if let old = view.remove(key) { index?.update(old: old, new: nil, in: view) }
    }

    /// Plans a key with the maintained index, and without an index.
    mutating func plans(_ key: ObjectKey) -> (indexed: ReconcilePlan, scanned: ReconcilePlan) {
      var context = PlanContext(now: NodeScenario.start, random: PRNG(seed: 1))
      let scanned = reconciler.reconcile(.object(key), in: view, context: &context)
      context.index = index
      let indexed = reconciler.reconcile(.object(key), in: view, context: &context)
      index = context.index
      return (indexed, scanned)
    }
  }

  @Test(arguments: 1...8 as ClosedRange<UInt64>)
  func `the content of a terminating namespace`(seed: UInt64) {
    var cache = Cache(NamespaceReconciler(), seed: seed)
    let namespace = ObjectKey(.namespace, name: "a")
    let time: JSONValue = "2026-01-01T00:00:00Z"
    cache.put(.object(namespace), ["metadata": ["name": "a", "deletionTimestamp": time]])
    for _ in 0..<300 {
      let kind = cache.pick([Kind.pod, .configMap, .secret])
      let name = cache.pick(["p", "q"])
      let finalizers: JSONValue = cache.pick([[], ["x/a"], ["x/a", "x/b"]])
      var json: JSONValue = [
        "metadata": ["name": .string(name), "namespace": "a", "finalizers": finalizers]
      ]
      if cache.pick([true, true, false]) {
        json = json.setting(["metadata", "deletionTimestamp"], time)
      }
      cache.putOrRemove(.object(ObjectKey(kind, namespace: "a", name: name)), json)
      guard cache.pick([true, false]) else { continue }
      let plans = cache.plans(namespace)
      #expect(plans.indexed == plans.scanned)
    }
  }

  @Test(arguments: 1...8 as ClosedRange<UInt64>)
  func `the usage of a quota`(seed: UInt64) {
    var cache = Cache(QuotaReconciler(), seed: seed)
    let quota = ObjectKey(.resourceQuota, namespace: "default", name: "q")
    let hard: JSONValue = ["pods": "9", "memory": "1Ti", "count/pods": "9", "secrets": "9"]
    for step in 0..<400 {
      if step % 50 == 0 {
        let scopes: JSONValue = cache.pick([[], ["Terminating"]])
        let metadata: JSONValue = ["name": "q", "namespace": "default"]
        cache.put(
          .object(quota), ["metadata": metadata, "spec": ["hard": hard, "scopes": scopes]])
      }
      let name = cache.pick(["a", "b", "c", "d", "e"])
      let sizes: [JSONValue] = ["0", "1Gi", "512Mi", "1024k", "1024e3"]
      let invalidSizes: [JSONValue] = ["-1Gi", "9e28"]
      let memory = cache.pick(seed > 6 ? sizes + invalidSizes : sizes)
      let spec: JSONValue = cache.pick([[:], ["activeDeadlineSeconds": 5]])
      let phase: JSONValue = cache.pick(["Running", "Running", "Failed"])
      let pod = podObject(name, requests: ["memory": memory], spec: spec, status: ["phase": phase])
      let kind = cache.pick([Kind.pod, .pod, .secret])
      cache.putOrRemove(
        .object(ObjectKey(kind, namespace: "default", name: name)),
        kind == .pod ? pod : ["metadata": ["name": .string(name), "namespace": "default"]])
      guard cache.pick([true, false]) else { continue }
      let plans = cache.plans(quota)
      #expect(plans.indexed == plans.scanned)
    }
  }

  @Test(arguments: 1...8 as ClosedRange<UInt64>)
  func `the best fit for a claim`(seed: UInt64) throws {
    var cache = Cache(VolumeBinder(), seed: seed)
    func randomSpec() -> JSONValue {
      let modes: JSONValue = cache.pick([
        ["ReadWriteOnce"], ["ReadWriteOnce", "ReadWriteMany"], ["ReadOnlyMany", "ReadWriteOnce"],
      ])
      let className: JSONValue = cache.pick(["a", "a", "b"])
      let mode: JSONValue = cache.pick(["Filesystem", "Filesystem", "Block"])
      return ["accessModes": modes, "storageClassName": className, "volumeMode": mode]
    }
    let sizes: [JSONValue] = ["1Gi", "1024Mi", "2Gi", "3Gi"]
    let labels: [JSONValue] = [[:], ["x": "1"], ["x": "2"], ["x": "1", "y": "1"]]
    for _ in 0..<300 {
      let name = "v\(cache.random.randomBelow(30))"
      var spec = randomSpec().setting(["capacity", "storage"], cache.pick(sizes))
      if cache.pick([true, false, false, false]) {
        spec = spec.setting(["claimRef"], ["namespace": "default", "name": "other"])
      }
      let metadata: JSONValue = ["name": .string(name), "labels": cache.pick(labels)]
      cache.putOrRemove(
        .object(ObjectKey(.persistentVolume, name: name)), ["metadata": metadata, "spec": spec])
      let request = randomSpec().setting(["resources", "requests", "storage"], cache.pick(sizes))
        .setting(["selector", "matchLabels"], cache.pick(labels))
      let object = StoredObject.of([
        "apiVersion": "v1", "kind": "PersistentVolumeClaim",
        "metadata": ["name": "c", "namespace": "default"], "spec": request,
      ])
      let claim = try #require(VolumeClaim(object))
      let index = try #require(cache.index as? FreeVolumeIndex)
      let found = index.bestFit(for: claim, hash: cache.random.randomBelow(99), in: cache.view)
      let matches = claim.matchingVolumes(among: PersistentVolume.unreservedVolumes(in: cache.view))
      let best = matches.filter { $0.fitRank == matches[0].fitRank }.map(\.name)
      let isBest = found.map { best.contains($0.name) } ?? best.isEmpty
      #expect(isBest)
    }
  }

  @Test(arguments: 1...8 as ClosedRange<UInt64>)
  func `the ingress records of nodes, and the nodes with a label`(seed: UInt64) throws {
    var cache = Cache(IngressReconciler(), seed: seed)
    let selector = try LabelSelector(parsing: "role=edge")
    for step in 1...300 {
      let labeled = "n\(cache.random.randomBelow(20))"
      let role: JSONValue = cache.pick(["edge", "a", "b", "c", "d"])
      cache.putOrRemove(
        .object(ObjectKey(.node, name: labeled)), nodeObject(labeled, labels: ["role": role]))
      let node = cache.pick(["n1", "n10", "n2"])
      let name = cache.pick(["a.x", "a.y", "b.x"])
      cache.putOrRemove(.desiredIngress(node: node, name: name), [:])
      let view = cache.view
      let revision = Int64(cache.random.randomBelow(2 * step))
      let stored = NodeIngressRecords.storedRecords(for: node, in: view).map(\.record)
      let recent = stored.filter { $0.modRevision > revision }
      #expect(Set(view.ingressRecords(onNode: node, changedAfter: revision)) == Set(recent))
      #expect(view.hasIngressRecords(onNode: node) == !stored.isEmpty)
      let nodes = Array(view.objects(.node))
      let serving = nodes.filter { view[.desiredIngress(node: $0.meta.name, name: name)] != nil }
      #expect(NodeIngressRecords.nodes(withRecord: name, in: view) == serving)
      let selected = nodes.filter { selector.matches($0.meta.labels) }
      #expect(view.objects(.node, in: "", matching: selector) == selected)
    }
  }
}
