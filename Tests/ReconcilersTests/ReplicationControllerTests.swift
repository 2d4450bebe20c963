import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

/// The same decisions as in `The replicaset reconciler`, for ReplicationControllers.
@Suite struct `A ReplicationController` {
  @Test(arguments: [false, true])
  func `a ReplicationController adopts, creates, releases and deletes pods by selector`(
    restarts: Bool
  ) {
    var world = World([ReplicaSetReconciler.replicationControllers, ReplicaSetReconciler()])
    world.restartsAfterEachWrite = restarts
    let key = ObjectKey(.replicationController, namespace: "a", name: "web")
    let stray = ObjectKey(.pod, namespace: "a", name: "stray")
    let spec: JSONValue = ["containers": [["name": "c", "image": "i"]]]
    world.create(["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "a"]])
    world.create([
      "apiVersion": "v1", "kind": "Pod", "spec": spec,
      "metadata": ["name": "stray", "namespace": "a", "labels": ["app": "web"]],
    ])
    world.runUntilIdle()
    world.create([
      "apiVersion": "v1", "kind": "ReplicationController",
      "metadata": ["name": "web", "namespace": "a"],
      "spec": ["template": ["metadata": ["labels": ["app": "web"]], "spec": spec]],
    ])
    let rows: [(ObjectKey, path: [String], value: JSONValue, owned: Int64, free: Int)] = [
      (key, ["spec", "replicas"], 3, 3, 0), (stray, ["metadata", "labels", "app"], "x", 3, 1),
      (stray, ["metadata", "labels", "app"], "web", 3, 0), (key, ["spec", "replicas"], 1, 1, 0),
    ]
    for row in rows {
      world.edit(row.0, row.path, row.value)
      world.runUntilIdle()
      let owners = world.store.objects(.pod).map(\.meta.controller?.kind)
      #expect(owners.count { $0 == "ReplicationController" } == row.owned)
      #expect(owners.count { $0 == nil } == row.free)
      #expect(world.store[key]?.json["status"]?["availableReplicas"]?.int64 == row.owned)
    }
  }
}
