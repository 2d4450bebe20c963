import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

/// A StatefulSet or DaemonSet named `s` in a `World` of three nodes.
///
/// With seed 0, the controller is restarted after every write, and plans again from the store. With
/// seed 1, it watches the store through stale views. Both must converge to the same state.
struct SetWorld {
  static let seeds: Range<UInt64> = 0..<2

  var world: World
  let key: ObjectKey

  init(_ controller: any RevisionedSetController, spec: JSONValue = [:], seed: UInt64) {
    let kinds = [controller.kind, .controllerRevision, .persistentVolumeClaim, .pod]
    world = World([controller, GarbageCollector(kinds: kinds), StorageProtection()], seed: seed)
    world.restartsAfterEachWrite = seed == 0
    key = ObjectKey(controller.kind, namespace: "a", name: "s")
    world.create(["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "a"]])
    for name in ["0", "1", "2"] { add(node: name) }
    world.create(SetScene.manifest(key.kind, spec))
    runUntilIdle()
  }

  static func image(of pod: StoredObject) -> String {
    pod.json["spec"]?["containers"]?.array?.first?["image"]?.string ?? ""
  }

  var pods: [StoredObject] { Array(world.store.objects(.pod)) }
  var images: [String] { pods.map(Self.image) }
  var status: JSONValue? { world.store[key]?.json["status"] }

  func names(_ kind: Kind) -> [String] { world.store.objects(kind).map(\.meta.name) }

  mutating func add(node name: String) {
    world.create(SetScene.node(name))
    world.edit(ObjectKey(.node, name: name), ["spec", "taints"], [])
  }

  mutating func change(_ field: String, to value: JSONValue) {
    world.edit(key, ["spec", field], value)
    runUntilIdle()
  }

  /// Pods of the image `broken` never become ready.
  mutating func roll(to image: String) { change("template", to: SetScene.template(image)) }

  mutating func runUntilIdle() {
    for _ in 0..<10_000 where !(world.stepReconcilers() || stepNodes()) { return }
    Issue.record("the set does not come to rest")
  }

  private mutating func stepNodes() -> Bool {
    for pod in pods {
      if pod.meta.isBeingDeleted {
        world.apply(WriteStep([.delete(pod, DeleteOptions(gracePeriodSeconds: 0))]))
      } else if pod.pod?.node == "" {
        world.apply(WriteStep([.bind(pod: pod, node: pod.pod?.requirements.pinnedNode ?? "0")]))
      } else if pod.pod?.phase == .pending, Self.image(of: pod) != "broken" {
        world.setReady(pod, true)
      } else {
        continue
      }
      return true
    }
    return false
  }
}
