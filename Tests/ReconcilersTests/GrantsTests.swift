import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

@Suite struct `Read access of nodes to ConfigMaps and Secrets` {
  private let roots = StoreKey.grant(
    node: "n1", key: "/registry/configmaps/default/kube-root-ca.crt")
  private let secret = StoreKey.grant(node: "n1", key: "/registry/secrets/default/db")
  private let usesRoots: JSONValue = [
    "volumes": [["name": "v", "configMap": ["name": "kube-root-ca.crt"]]]
  ]

  private func podKey(_ name: String) -> ObjectKey {
    ObjectKey(.pod, namespace: "default", name: name)
  }

  private func granted(_ view: ClusterView) -> [String] {
    view.entries(ofNode: "n1").compactMap {
      if case .grant(_, let key) = $0.key { key.text } else { nil }
    }
  }

  @Test func `a node may read what its pod's volumes, pull secrets and ephemeral containers use`() {
    var scenario = NodeScenario([PodDispatcher()])
    let spec: JSONValue = [
      "imagePullSecrets": [["name": "pull"]],
      "volumes": [["name": "v", "projected": ["sources": [["configMap": ["name": "files"]]]]]],
    ]
    scenario.put(podObject("p", node: "n1", spec: spec))
    scenario.runUntilIdle()
    #expect(scenario.committed.count == 1)
    let expected = ["/registry/configmaps/default/files", "/registry/secrets/default/pull"]
    #expect(granted(scenario.view) == expected)
    let debugger: JSONValue = [["name": "d", "envFrom": [["secretRef": ["name": "db"]]]]]
    scenario.put(podObject("p", node: "n1", spec: spec.replacing("ephemeralContainers", debugger)))
    scenario.runUntilIdle()
    #expect(scenario.view[secret]?.json["pods"] == ["uid-p"])
  }

  @Test func `access to more objects than fit in one transaction is granted and revoked`() {
    var scenario = NodeScenario([PodDispatcher()])
    let secrets = (0..<140).map { ["name": .string("s\($0)")] as JSONValue }
    scenario.put(podObject("p", node: "n1", spec: ["imagePullSecrets": .array(secrets)]))
    scenario.runUntilIdle()
    #expect(granted(scenario.view).count == 140)
    #expect(scenario.committed.allSatisfy { $0.intents.count + $0.preconditions.count <= 128 })
    scenario.remove(.object(podKey("p")))
    scenario.runUntilIdle()
    #expect(granted(scenario.view).isEmpty)
  }

  @Test(arguments: [ObjectKey(.node, name: "n1"), ObjectKey(.namespace, name: "default")])
  func `access to kube-root-ca.crt is granted without conflicts and outlasts the pods`(
    until: ObjectKey
  )
    throws
  {
    var scenario = NodeScenario([PodDispatcher()])
    scenario.put(nodeObject("n1"))
    for name in ["p", "q"] { scenario.put(podObject(name, node: "n1", spec: usesRoots)) }
    let fromOneView = ["uid-p", "uid-q"].flatMap {
      scenario.plan(PodDispatcher(), .key(.desiredPod(node: "n1", uid: $0))).steps
    }
    for step in fromOneView { try scenario.apply(step) }
    let first = try #require(scenario.view[roots])
    scenario.put(podObject("r", node: "n1", spec: usesRoots))
    scenario.runUntilIdle()
    for name in ["p", "q", "r"] { scenario.remove(.object(podKey(name))) }
    scenario.runUntilIdle()
    #expect(scenario.view[roots] == first)
    scenario.remove(.object(until))
    scenario.runUntilIdle()
    #expect(scenario.view[roots] == nil)
  }

  /// The previous release left grants that list only the newest pod, and sent no Services.
  @Test func `access granted by an older release is corrected without rewriting the node's pods`() {
    var scenario = NodeScenario([PodDispatcher()])
    let spec = usesRoots.replacing("imagePullSecrets", [["name": "db"]])
    let pod = podObject("p", node: "n1", spec: spec)
    let desiredKey = StoreKey.desiredPod(node: "n1", uid: "uid-p")
    let unused = StoreKey.grant(node: "n1", key: "/registry/secrets/default/unused")
    let byHand = StoreKey.grant(node: "n1", key: "/registry/secrets/default/by-hand")
    scenario.put(pod)
    scenario.put(desiredKey, pod.replacing("status", nil))
    scenario.put([
      "kind": "Service", "metadata": ["namespace": "default", "name": "kubernetes"],
      "spec": ["clusterIP": "10.96.0.1"],
    ])
    for grant in [secret, unused] { scenario.put(grant, ["pods": ["gone"]]) }
    scenario.put(byHand, [:])
    let stored = scenario.view[desiredKey]
    scenario.runUntilIdle()
    #expect(scenario.view[desiredKey] == stored)
    #expect(scenario.view[secret]?.json["pods"] == ["uid-p"])
    #expect(
      scenario.view[roots] != nil && scenario.view[byHand] != nil && scenario.view[unused] == nil)
  }

  @Test func `a reconciler with a stale cache cannot revoke access that a new pod needs`() throws {
    var scenario = NodeScenario([PodDispatcher()])
    scenario.put(secret, ["pods": ["gone"]])
    let late = try #require(scenario.plan(PodDispatcher(), .key(secret)).steps.first)
    scenario.put(podObject("p", node: "n1", spec: ["imagePullSecrets": [["name": "db"]]]))
    try scenario.apply(
      scenario.plan(PodDispatcher(), .key(.desiredPod(node: "n1", uid: "uid-p"))).steps[0])
    #expect(throws: ClusterView.CompareFailure.self) { try scenario.apply(late) }
  }
}
