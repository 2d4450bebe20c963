import Base
import JSON
import ObjectRules
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

@Suite struct `The Ingress reconciler` {
  private let ingress = ObjectKey(.ingress, namespace: "shop", name: "web")
  private let own = ObjectKey(IngressClasses.kind, name: "own")

  private func object(_ key: ObjectKey, spec: JSONValue = [:]) -> JSONValue {
    [
      "apiVersion": .string(key.kind.apiVersion), "kind": .string(key.kind.name),
      "metadata": ["name": .string(key.name), "namespace": .string(key.namespace)], "spec": spec,
    ]
  }

  /// Creates two nodes with proxies, and an Ingress whose Service is missing.
  private func world(seed: UInt64 = 1) -> World {
    var world = World([IngressReconciler()], seed: seed)
    world.create(object(ObjectKey(.namespace, name: "shop")))
    for name in ["n1", "n2"] {
      let node = object(ObjectKey(.node, name: name))
      world.create(node.setting(["metadata", "labels"], ["name": .string(name)]))
      world.apply(WriteStep([.putMarker(.actualProxy(name))]))
    }
    world.create(object(own, spec: ["controller": "keelson.dev/ingress"]))
    let backend: JSONValue = ["service": ["name": "web", "port": ["number": 80]]]
    world.create(object(ingress, spec: ["ingressClassName": "own", "defaultBackend": backend]))
    return world
  }

  /// Runs the reconciler until it is idle, and returns the nodes that have the record.
  private func nodesWithRecord(_ world: inout World) -> [String] {
    world.runUntilIdle()
    return ["n1", "n2"].filter { world.store[.desiredIngress(node: $0, name: "shop.web")] != nil }
  }

  private func select(_ text: String, _ world: inout World) {
    world.edit(own, ["metadata", "annotations"], [IngressClasses.nodeSelector: .string(text)])
  }

  @Test func `nodes' copies of an Ingress follow class and node changes, even with stale caches`() {
    for seed in 1...20 as ClosedRange<UInt64> {
      var world = world(seed: seed)
      for selector in ["name=n1", "", "name=n2"] {
        world.run(steps: Int(seed))
        select(selector, &world)
      }
      #expect(nodesWithRecord(&world) == ["n2"])
      world.apply(WriteStep([.putMarker(.actualIngress("n2"))]))
      world.delete([ingress, own, ObjectKey(.node, name: "n2")][Int(seed % 3)])
      #expect(nodesWithRecord(&world) == [])
      #expect(world.store[.actualIngress("n2")] == nil)
    }
  }

  @Test func `an invalid node selector is reported once and does not move the Ingress`() {
    var world = world()
    world.runUntilIdle()
    select("name=n1", &world)
    world.runUntilIdle()
    let eventCount = world.store.objects(.event).count
    select("name in n2", &world)
    #expect(nodesWithRecord(&world) == ["n1"])
    #expect(world.store.objects(.event).count == eventCount + 1)
  }

  @Test func `an Ingress without a class is served only by the default class`() {
    var world = world()
    world.edit(ingress, ["spec", "ingressClassName"], nil)
    #expect(nodesWithRecord(&world) == [])
    world.edit(own, ["metadata", "annotations"], [IngressClasses.defaultClassAnnotation: "true"])
    #expect(nodesWithRecord(&world) == ["n1", "n2"])
  }

  @Test func `a status that another controller has written is preserved`() throws {
    var world = world()
    world.create(object(ObjectKey(own.kind, name: "other"), spec: ["controller": "a.test/other"]))
    world.runUntilIdle()
    world.edit(ingress, ["spec", "ingressClassName"], "other")
    let taken = try #require(world.store[ingress])
    var json = taken.json
    json["status"] = ["loadBalancer": ["ingress": [["ip": "192.0.2.7"]]]]
    world.apply(WriteStep([.updateStatus(from: taken, to: json)]))
    #expect(nodesWithRecord(&world) == [])
    #expect(world.store[ingress]?.json["status"] == json["status"])
  }
}
