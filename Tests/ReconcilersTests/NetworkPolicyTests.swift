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

  @Test func `a node's synthetic pod follows its address, in any order of creation`() {
    let node = ObjectKey(.node, name: "n1")
    let key = StoreKey.policy(.pod(namespace: "kube-system", name: "node:n1"))
    for seed in 1...20 as ClosedRange<UInt64> {
      var world = World([NetworkPolicyReconciler()], seed: seed)
      world.create(object(ObjectKey(.namespace, name: "x")))
      let objects = [object(policy, ["podSelector": [:]]), nodeObject("n1")]
      for each in seed.isMultiple(of: 2) ? objects : objects.reversed() {
        world.create(each)
        if seed > 10 { world.runUntilIdle(nodes: false) }
      }
      for text in ["192.0.2.1", "192.0.2.2"] {
        world.edit(
          node, ["status", "addresses"], [["type": "InternalIP", "address": .string(text)]])
        world.runUntilIdle(nodes: false)
        let found = world.store[key].flatMap {
          PolicyPod(record: $0.json, namespace: "kube-system")
        }
        #expect(found == IPAddress(text).map { PolicyPod(nodeAt: [$0]) })
      }
      world.delete(node)
      #expect(settledKeys(&world) == ["namespaces/x", "policies/x/p"])
    }
  }

  @Test func `only a selector that requires the label of a host process selects nodes`() {
    func expression(_ operation: JSONValue, _ values: JSONValue) -> JSONValue {
      ["matchExpressions": [["key": "k8s-app", "operator": operation, "values": values]]]
    }
    let podSelectors: [(JSONValue, Bool)] = [
      (.null, false), ([:], false), (["matchLabels": ["k8s-app": "kube-dns"]], false),
      (expression("NotIn", ["kube-dns"]), false), (expression("In", ["keelson-monitor"]), true),
      (["matchLabels": ["k8s-app": "keelson-ingress"]], true),
    ]
    let namespaceSelectors: [(JSONValue, Bool)] = [
      (.null, false), ([:], true), (["matchLabels": ["name": "kube-system"]], true),
      (["matchLabels": ["name": "x"]], false),
    ]
    let (node, server) = (IPAddress(.v4, bits: 1), IPAddress(.v4, bits: 2))
    for (pods, selectsPod) in podSelectors {
      for (namespaces, selectsNamespace) in namespaceSelectors {
        let spec: JSONValue = [
          "ingress": [["from": [["podSelector": pods, "namespaceSelector": namespaces]]]]
        ]
        let decision = NetworkPolicyEvaluator(
          [NetworkPolicy(namespace: "x", name: "p", spec: spec)],
          namespaces: ["kube-system": ["name": "kube-system"]]
        ).evaluate(
          .ingress, from: .init(node, of: PolicyPod(nodeAt: [node])),
          to: .init(server, of: PolicyPod(namespace: "x", addresses: [server], labels: [:])), .tcp,
          port: 80)
        #expect((decision == .allowed(by: "p")) == (selectsPod && selectsNamespace), "\(spec)")
      }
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
