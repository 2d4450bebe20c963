import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

@Suite struct `Mirror pods` {
  private var scenario = NodeScenario([
    PodDispatcher(), PodStatusReconciler(), MirrorPodReconciler(),
  ])

  init() {
    scenario.startAgent("n1")
    scenario.put(
      .object(ObjectKey(.node, name: "n1")),
      ["apiVersion": "v1", "kind": "Node", "metadata": ["name": "n1", "uid": "uid-n1"]])
  }

  private mutating func report(
    _ uid: String, name: String = "web-n1", container: JSONValue = ["name": "c", "image": "i"],
    more: [(String, JSONValue)] = []
  ) {
    var spec = JSONObject()
    spec["containers"] = [container]
    for (field, value) in more { spec[field] = value }
    var report = podReport("Running", ready: "True", running: true).object ?? JSONObject()
    report["staticPod"] = [
      "metadata": ["name": .string(name), "namespace": "default"], "spec": .object(spec),
    ]
    scenario.put(.actualPod(node: "n1", uid: uid), .object(report))
    scenario.runUntilIdle()
  }

  @Test
  mutating func `a mirror pod shows its static pod's status, never runs, and is recreated`()
    throws
  {
    report("static-a-1")
    let first = try #require(scenario.pod("web-n1"))
    #expect(first.pod?.isReady == true && first.pod?.node == "n1")
    #expect(scenario.view[.desiredPod(node: "n1", uid: first.meta.uid)] == nil)
    var deleted = first.json
    deleted.editMember("metadata") { $0["deletionTimestamp"] = "2023-11-14T22:13:20Z" }
    scenario.put(first.key, .object(deleted))
    scenario.runUntilIdle()
    let second = try #require(scenario.pod("web-n1"))
    #expect(second.meta.uid != first.meta.uid && second.pod?.isReady == true)
  }

  @Test
  mutating func `a changed static pod gets a new mirror pod once the old static pod is stopping`() {
    report("static-a-1")
    report("static-a-2")
    #expect(scenario.pod("web-n1").flatMap(MirrorPodReconciler.staticPodUID) == "static-a-1")
    scenario.put(.actualPod(node: "n1", uid: "static-a-1"), podReport("Running", running: true))
    scenario.runUntilIdle()
    #expect(scenario.pod("web-n1").flatMap(MirrorPodReconciler.staticPodUID) == "static-a-2")
  }

  @Test mutating func `no mirror pod is created if it would let the node read other objects`() {
    let reads: JSONValue = ["name": "c", "image": "i", "envFrom": [["secretRef": ["name": "s"]]]]
    report("static-a-1", container: reads)
    report("static-a-2", more: [("serviceAccountName", "admin")])
    report(
      "static-a-3",
      more: [("volumes", [["name": "v", "persistentVolumeClaim": ["claimName": "c"]]])])
    report("static-a-4", name: "web-n2")
    #expect(scenario.view.objects(.pod).isEmpty)
  }
}
