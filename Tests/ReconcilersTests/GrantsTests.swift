import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

@Suite struct `Grants of ConfigMaps and Secrets` {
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

  @Test func `volumes, pull secrets and later ephemeral containers are granted`() {
    var story = NodeStory([Dispatcher()])
    let spec: JSONValue = [
      "imagePullSecrets": [["name": "pull"]],
      "volumes": [["name": "v", "projected": ["sources": [["configMap": ["name": "files"]]]]]],
    ]
    story.put(podObject("p", node: "n1", spec: spec))
    story.settle()
    #expect(story.committed.count == 1)
    let expected = ["/registry/configmaps/default/files", "/registry/secrets/default/pull"]
    #expect(granted(story.view) == expected)
    let debugger: JSONValue = [["name": "d", "envFrom": [["secretRef": ["name": "db"]]]]]
    story.put(podObject("p", node: "n1", spec: spec.replacing("ephemeralContainers", debugger)))
    story.settle()
    #expect(story.view[secret]?.json["pods"] == ["uid-p"])
  }

  @Test func `more sources than a Txn holds are all granted and taken back`() {
    var story = NodeStory([Dispatcher()])
    let secrets = (0..<140).map { ["name": .string("s\($0)")] as JSONValue }
    story.put(podObject("p", node: "n1", spec: ["imagePullSecrets": .array(secrets)]))
    story.settle()
    #expect(granted(story.view).count == 140)
    #expect(story.committed.allSatisfy { $0.intents.count + $0.guards.count <= 128 })
    story.remove(.object(podKey("p")))
    story.settle()
    #expect(granted(story.view).isEmpty)
  }

  @Test(arguments: [ObjectKey(.node, name: "n1"), ObjectKey(.namespace, name: "default")])
  func `pods do not contend for the root certificates, which stay granted`(until: ObjectKey) throws
  {
    var story = NodeStory([Dispatcher()])
    story.put(nodeObject("n1"))
    for name in ["p", "q"] { story.put(podObject(name, node: "n1", spec: usesRoots)) }
    let fromOneView = ["uid-p", "uid-q"].flatMap {
      story.plan(Dispatcher(), .key(.desiredPod(node: "n1", uid: $0))).steps
    }
    for step in fromOneView { try story.apply(step) }
    let first = try #require(story.view[roots])
    story.put(podObject("r", node: "n1", spec: usesRoots))
    story.settle()
    for name in ["p", "q", "r"] { story.remove(.object(podKey(name))) }
    story.settle()
    #expect(story.view[roots] == first)
    story.remove(.object(until))
    story.settle()
    #expect(story.view[roots] == nil)
  }

  /// The last release left grants that name only the newest pod, and told no Services.
  @Test func `an older dispatcher's grants are mended, and its desired values stay`() {
    var story = NodeStory([Dispatcher()])
    let spec = usesRoots.replacing("imagePullSecrets", [["name": "db"]])
    let pod = podObject("p", node: "n1", spec: spec)
    let place = StoreKey.desiredPod(node: "n1", uid: "uid-p")
    let unused = StoreKey.grant(node: "n1", key: "/registry/secrets/default/unused")
    let byHand = StoreKey.grant(node: "n1", key: "/registry/secrets/default/by-hand")
    story.put(pod)
    story.put(place, pod.replacing("status", nil))
    story.put([
      "kind": "Service", "metadata": ["namespace": "default", "name": "kubernetes"],
      "spec": ["clusterIP": "10.96.0.1"],
    ])
    for grant in [secret, unused] { story.put(grant, ["pods": ["gone"]]) }
    story.put(byHand, [:])
    let told = story.view[place]
    story.settle()
    #expect(story.view[place] == told)
    #expect(story.view[secret]?.json["pods"] == ["uid-p"])
    #expect(story.view[roots] != nil && story.view[byHand] != nil && story.view[unused] == nil)
  }

  @Test func `a copy that has not seen the newest pod cannot take its grant back`() throws {
    var story = NodeStory([Dispatcher()])
    story.put(secret, ["pods": ["gone"]])
    let late = try #require(story.plan(Dispatcher(), .key(secret)).steps.first)
    story.put(podObject("p", node: "n1", spec: ["imagePullSecrets": [["name": "db"]]]))
    try story.apply(story.plan(Dispatcher(), .key(.desiredPod(node: "n1", uid: "uid-p"))).steps[0])
    #expect(throws: ClusterView.Refusal.self) { try story.apply(late) }
  }
}
