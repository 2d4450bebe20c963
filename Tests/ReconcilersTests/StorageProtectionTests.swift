import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

@Suite struct `Deletion protection of claims and volumes` {
  private let data = ObjectKey(.persistentVolumeClaim, namespace: "default", name: "data")

  private func world(_ more: any Reconciler...) -> World {
    var world = World([NamespaceReconciler(), StorageProtection()] + more)
    world.runUntilIdle()
    world.create([
      "apiVersion": "v1", "kind": "PersistentVolumeClaim",
      "metadata": ["name": "data", "namespace": "default"],
      "spec": [
        "accessModes": ["ReadWriteOnce"], "resources": ["requests": ["storage": "1Gi"]],
      ],
    ])
    return world
  }

  private func pod(_ name: String) -> JSONValue {
    [
      "apiVersion": "v1", "kind": "Pod",
      "metadata": ["name": .string(name), "namespace": "default"],
      "spec": [
        "containers": [["name": "c", "image": "none"]],
        "volumes": [["name": "v", "persistentVolumeClaim": ["claimName": "data"]]],
      ],
    ]
  }

  @Test func `an unused claim is deleted immediately`() {
    var world = world()
    #expect(world.store[data]?.meta.finalizers == ["kubernetes.io/pvc-protection"])
    world.delete(data)
    world.runUntilIdle()
    #expect(world.store[data] == nil)
  }

  @Test(arguments: ["Succeeded", nil])
  func `a claim remains until its last pod finishes or is deleted`(
    _ end: String?
  ) throws {
    var world = world()
    let key = ObjectKey(.pod, namespace: "default", name: "p")
    world.create(pod("p"))
    world.runUntilIdle()
    world.delete(data)
    world.runUntilIdle()
    #expect(world.store[data]?.meta.isBeingDeleted == true)
    if let end {
      world.setReady(try #require(world.store[key]), false, phase: end)
    } else {
      world.delete(key)
    }
    world.runUntilIdle()
    #expect(world.store[data] == nil)
  }

  @Test func `a namespace that contains a claim can be deleted`() {
    var world = world()
    world.create(["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "w"]])
    world.create([
      "apiVersion": "v1", "kind": "PersistentVolumeClaim",
      "metadata": ["name": "data", "namespace": "w"],
      "spec": [
        "accessModes": ["ReadWriteOnce"], "resources": ["requests": ["storage": "1Gi"]],
      ],
    ])
    world.delete(ObjectKey(.namespace, name: "w"))
    world.runUntilIdle()
    #expect(world.store[ObjectKey(.namespace, name: "w")] == nil)
  }

  @Test func `a volume is deleted once it is not bound to a claim`() {
    var world = world()
    let key = ObjectKey(.persistentVolume, name: "disk")
    world.create([
      "apiVersion": "v1", "kind": "PersistentVolume", "metadata": ["name": "disk"],
      "spec": [
        "capacity": ["storage": "1Gi"], "accessModes": ["ReadWriteOnce"],
        "hostPath": ["path": "/srv/disk"],
      ],
    ])
    world.edit(key, ["status", "phase"], "Bound")
    world.delete(key)
    world.runUntilIdle()
    #expect(world.store[key]?.meta.isBeingDeleted == true)
    world.edit(key, ["status", "phase"], "Released")
    world.runUntilIdle()
    #expect(world.store[key] == nil)
  }
}
