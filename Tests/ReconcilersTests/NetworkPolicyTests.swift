import Base
import JSON
import NetworkModel
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

@Suite struct `The NetworkPolicy reconciler` {
  private let pod = ObjectKey(.pod, namespace: "x", name: "a")
  private let policy = ObjectKey(.networkPolicy, namespace: "x", name: "p")

  private func object(_ key: ObjectKey, _ spec: JSONValue = [:]) -> JSONValue {
    [
      "apiVersion": .string(key.kind.apiVersion), "kind": .string(key.kind.name),
      "metadata": ["name": .string(key.name), "namespace": .string(key.namespace)], "spec": spec,
    ]
  }

  private func settledKeys(_ world: inout World) -> [String] {
    world.runUntilIdle(nodes: false)
    return world.store.objects(in: .network).map {
      $0.key.bytes.dropFirst(NetworkPolicyKey.prefix.count).text
    }
  }

  @Test func `a namespace's labels are published to the nodes before its first policy`() {
    for seed in 1...10 as ClosedRange<UInt64> {
      var world = World([NetworkPolicyReconciler()], seed: seed)
      world.create(object(ObjectKey(.namespace, name: "x")))
      world.runUntilIdle(nodes: false)
      world.check = { view, _ in
        #expect(view.objects(in: .network).isEmpty || view[.policy(.namespace("x"))] != nil)
      }
      for number in 0..<20 {
        let key = ObjectKey(.networkPolicy, namespace: "x", name: "p\(number)")
        world.create(object(key, ["podSelector": [:]]))
      }
      #expect(settledKeys(&world).count == 21)
      #expect(world.conflictCount == 0)
    }
  }

  @Test func `pods are published to nodes only while a policy exists, also if it is recreated`() {
    for seed in 1...60 as ClosedRange<UInt64> {
      var world = World([NetworkPolicyReconciler()], seed: seed)
      world.create(object(ObjectKey(.namespace, name: "x")))
      world.create(object(pod, ["containers": [["name": "main", "image": "none"]]]))
      #expect(settledKeys(&world) == [])
      world.create(object(policy, ["podSelector": [:]]))
      #expect(settledKeys(&world) == ["namespaces/x", "policies/x/p"])
      world.delete(policy)
      world.edit(pod, ["status", "podIP"], "10.0.0.1")
      world.create(object(policy, ["podSelector": [:]]))
      #expect(settledKeys(&world) == ["namespaces/x", "pods/x/a", "policies/x/p"], "seed \(seed)")
      world.edit(pod, ["status", "phase"], "Succeeded")
      #expect(settledKeys(&world) == ["namespaces/x", "policies/x/p"])
      world.delete(policy)
      #expect(settledKeys(&world) == [])
    }
  }
}
