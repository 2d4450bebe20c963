import Base
import JSON
import Objects
import ReconcilerKit
import Registry
import Testing

@testable import Reconcilers

/// The dispatcher and the status reconciler have no leader. Several replicas run concurrently, and
/// each collection of each view lags independently.
@Suite struct `Reconciler replicas with stale views` {
  /// The store: its current state, and a log of all writes.
  private struct ModelStore {
    var view = ClusterView()
    var revision: Int64 = 100
    var log: [(key: StoreKey, object: StoredObject?)] = []

    mutating func put(_ key: StoreKey, _ json: JSONValue) {
      revision += 1
      let object = StoredObject(
        key: key, json: json.object ?? JSONObject(),
        createRevision: view[key]?.createRevision ?? revision, modRevision: revision)
      _ = view.put(object)
      log.append((key, object))
    }

    mutating func remove(_ key: StoreKey) {
      guard view[key] != nil else { return }
      revision += 1
      _ = view.remove(key)
      log.append((key, nil))
    }

    mutating func apply(_ transaction: ObjectTransaction) throws {
      guard !transaction.writes.isEmpty else { return }
      try view.apply(transaction, at: revision + 1)
      revision += 1
      for write in transaction.writes { log.append((write.key, view[write.key])) }
    }
  }

  private struct Replica {
    let reconciler: any Reconciler
    var view = ClusterView()
    /// The position in the log that each collection has reached.
    var seen: [KeyCollection: Int] = [:]
    var queue: [WorkKey] = []

    mutating func advance(_ collection: KeyCollection, by count: Int, of store: ModelStore) {
      let from = seen[collection] ?? 0
      let end = min(store.log.count, from + count)
      for entry in store.log[from..<end] where entry.key.collection == collection {
        let old = entry.object.map { view.put($0) } ?? view.remove(entry.key)
        for key in reconciler.affectedKeys(old: old, new: entry.object, in: view)
        where !queue.contains(key) { queue.append(key) }
      }
      seen[collection] = end
    }
  }

  private struct World {
    var store = ModelStore()
    var replicas: [Replica]
    var random: PRNG
    var context: PlanContext
    let registry = ObjectRegistry(writer: "tester")
    var uids = 0

    init(seed: UInt64) {
      replicas = (0..<2).flatMap { _ in
        [Replica(reconciler: PodDispatcher()), Replica(reconciler: PodStatusReconciler())]
      }
      random = PRNG(seed: seed)
      context = PlanContext(now: NodeScenario.start, random: PRNG(seed: seed))
      for node in ["n0", "n1"] { store.put(.heartbeat(node), [:]) }
    }

    private func key(_ index: Int) -> ObjectKey {
      ObjectKey(.pod, namespace: "default", name: "p\(index)")
    }

    /// Applies a random change by a user, a node or the clock.
    mutating func applyRandomChange() throws {
      let pod = key(random.randomBelow(3))
      let node = "n\(random.randomBelow(2))"
      switch random.randomBelow(8) {
      case 0, 1:
        guard store.view[pod] == nil else { return }
        uids += 1
        store.put(
          .object(pod),
          podObject(
            pod.name, node: random.randomBelow(4) == 0 ? nil : node,
            meta: ["uid": .string("u\(uids)")]))
      case 2:
        // Binds a pod that was created without a node.
        guard let object = store.view[pod], object.pod?.node == "" else { return }
        try commit(WriteStep([.bind(pod: object, node: node)]), in: store.view, byUser: true)
      case 3:
        guard let object = store.view[pod] else { return }
        let grace: Int64? = random.randomBelow(3) == 0 ? 0 : nil
        try commit(
          WriteStep([.delete(object, DeleteOptions(gracePeriodSeconds: grace))]), in: store.view,
          byUser: true)
      case 4:
        let heartbeat = StoreKey.heartbeat(node)
        if store.view[heartbeat] == nil {
          store.put(heartbeat, [:])
        } else {
          store.remove(heartbeat)
        }
      default: report(node)
      }
    }

    /// Changes one of the node's pods, and writes the node's report.
    private mutating func report(_ node: String) {
      let uids = store.view.entries(ofNode: node).compactMap { entry -> String? in
        switch entry.key {
        case .desiredPod(_, let uid), .actualPod(_, let uid): uid
        case .object, .grant, .actualNode, .heartbeat, .candidate, .policy, .balancer, .allocation,
          .actualProxy, .actualBalancer, .desiredIngress, .actualIngress,
          .desiredVolume, .actualVolume,
          .record, .drain:
          nil
        }
      }
      guard !uids.isEmpty else { return }
      let uid = uids[random.randomBelow(uids.count)]
      let actual = StoreKey.actualPod(node: node, uid: uid)
      guard let desired = store.view[.desiredPod(node: node, uid: uid)] else {
        return store.remove(actual)
      }
      let hasEnded = store.view[actual]?.pod?.isTerminal == true
      let ends = desired.meta.isBeingDeleted || hasEnded
      store.put(
        actual,
        podReport(
          ends ? "Succeeded" : "Running", ready: ends ? "False" : "True",
          revision: desired.modRevision, running: !ends))
    }

    /// Commits a step. Returns false if the store rejects it.
    @discardableResult
    mutating func commit(
      _ step: WriteStep, in view: ClusterView, byUser: Bool = false
    ) throws -> Bool {
      let before = store.view
      let transaction = try registry.transaction(for: step, in: view, context: &context)
      do {
        try store.apply(transaction)
      } catch is ClusterView.CompareFailure {
        return false
      }
      if !byUser { for write in transaction.writes { check(write, before) } }
      return true
    }

    /// Checks the invariants that every write must satisfy at the revision at which it is applied.
    private func check(_ write: ObjectTransaction.Write, _ before: ClusterView) {
      switch write.key {
      case .desiredPod(let node, let uid):
        let pod = before.object(uid: uid)
        if store.view[write.key] == nil {
          #expect(pod?.pod?.node != node, "a pod that is there was taken from its node")
        } else {
          #expect(pod?.pod?.node == node, "a node received another node's pod")
        }
      case .object(let key):
        guard store.view[key] == nil, let pod = before[key], let node = pod.pod?.node,
          !node.isEmpty, pod.meta.deletionGraceSeconds != nil
        else { return }
        let report = before[.actualPod(node: node, uid: pod.meta.uid)]
        let desired = before[.desiredPod(node: node, uid: pod.meta.uid)]
        #expect(pod.meta.isBeingDeleted, "a pod was removed that nobody deleted")
        #expect(report?.pod?.isTerminal == true, "a pod was removed that its node still runs")
        #expect(desired?.meta.isBeingDeleted == true, "a pod's node never heard of its deletion")
      case .grant, .actualPod, .actualNode, .heartbeat, .candidate, .policy, .balancer, .allocation,
        .actualProxy, .actualBalancer, .desiredIngress, .actualIngress,
        .desiredVolume, .actualVolume,
        .record, .drain:
        return
      }
    }

    /// Lets one replica receive some changes, or reconcile a key.
    mutating func stepReplica() throws {
      let index = random.randomBelow(replicas.count)
      let collections = replicas[index].reconciler.collections
      if random.randomBelow(2) == 0 {
        let collection = collections[random.randomBelow(collections.count)]
        replicas[index].advance(collection, by: 1 + random.randomBelow(6), of: store)
      } else if !replicas[index].queue.isEmpty {
        let key = replicas[index].queue.remove(at: random.randomBelow(replicas[index].queue.count))
        let view = replicas[index].view
        let plan = replicas[index].reconciler.reconcile(key, in: view, context: &context)
        // As in the real component, a key with a rejected step is requeued.
        for step in plan.steps where try !commit(step, in: view) {
          replicas[index].queue.append(key)
        }
      }
    }

    /// Syncs all replicas and runs them until their queues are empty.
    mutating func runUntilIdle() throws {
      for _ in 0..<2000 {
        var isDone = true
        for index in replicas.indices {
          for collection in replicas[index].reconciler.collections {
            replicas[index].advance(collection, by: .max / 2, of: store)
          }
          while let key = replicas[index].queue.popLast() {
            let view = replicas[index].view
            let plan = replicas[index].reconciler.reconcile(key, in: view, context: &context)
            for step in plan.steps { try commit(step, in: view) }
            if !plan.steps.isEmpty {
              replicas[index].queue.append(key)
              isDone = false
              break
            }
          }
        }
        if isDone { return }
      }
      Issue.record("the copies never come to rest")
    }
  }

  @Test(arguments: 0..<16) func `stale replicas never disrupt a pod, and eventually converge`(
    _ seed: Int
  ) throws {
    var world = World(seed: UInt64(seed))
    for _ in 0..<400 {
      if world.random.randomBelow(4) == 0 {
        try world.applyRandomChange()
      } else {
        try world.stepReplica()
      }
    }
    try world.runUntilIdle()
    var expected: Set<StoreKey> = []
    for pod in world.store.view.objects(.pod) {
      guard let node = pod.pod?.node, !node.isEmpty else { continue }
      let key = StoreKey.desiredPod(node: node, uid: pod.meta.uid)
      guard let desired = world.store.view[key] else {
        // The pod terminated before it was sent to its node.
        #expect(pod.pod?.isTerminal == true)
        continue
      }
      expected.insert(key)
      #expect(
        desired.json.inSerializedForm(of: .pod)
          == DesiredPodRecordBuilder(
            pod, on: pod.indexFields.node, previous: nil, in: ClusterView()
          ).value
          .inSerializedForm(
            of: .pod))
    }
    let reported = world.store.view.objects(in: .nodes).map(\.key).filter {
      if case .desiredPod = $0 { true } else { false }
    }
    #expect(Set(reported) == expected)
  }
}
