import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

@Suite struct `Explanations for a user with limited permissions` {
  private var scene = WhyScene()

  private static func inOwnNamespace(_: Kind, _ namespace: String?) -> Bool { namespace != nil }

  private func explain(
    _ kind: Kind, _ name: String, mayList: (Kind, String?) -> Bool
  ) throws -> StatusExplanation {
    let subject = try #require(scene.world.store[StorageScene.key(kind, name)])
    let evidence = try ExplanationInputs(about: subject, in: scene.world.store, mayList: mayList)
    return ObjectStatusExplainer(
      evidence.view, elected: scene.elected, isPartial: evidence.isPartial, now: scene.world.now
    ).explain(subject)
  }

  @Test mutating func `an explanation reveals nothing from another namespace`() throws {
    scene.run(
      ["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "batch"]],
      WhyScene.workload(.deployment, "report", replicas: 2, cpu: "3")
        .setting(["metadata", "namespace"], "batch"))
    scene.run(podObject("p", requests: ["cpu": "2"]))
    let complete = try explain(.pod, "p") { _, _ in true }
    #expect(complete == scene.explain(.pod, "p") && complete.sentence.contains("batch/report"))
    let partial = try explain(.pod, "p", mayList: Self.inOwnNamespace)
    #expect(partial.sentence.contains("2 Insufficient cpu"))
    #expect(!partial.sentence.contains("report") && partial.details.isEmpty)
  }

  @Test mutating func `a node that the user may not read is not reported as missing`() throws {
    scene.run(WhyScene.workload(.deployment, "web", replicas: 2))
    let partial = try explain(.deployment, "web", mayList: Self.inOwnNamespace)
    #expect(partial.sentence == "deployment/web has 2 of 2 pods available.")
  }

  @Test mutating func `explaining an Ingress or ConfigMap reads only its namespace`() throws {
    let backend: JSONValue = ["service": ["name": "web", "port": ["number": 80]]]
    let metadata: JSONValue = ["name": "shop", "namespace": "default"]
    scene.run(
      ["apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata],
      [
        "apiVersion": "networking.k8s.io/v1", "kind": "Ingress", "metadata": metadata,
        "spec": ["defaultBackend": backend],
      ])
    let ingress = try explain(.ingress, "shop", mayList: Self.inOwnNamespace)
    #expect(ingress.sentence.hasPrefix("ingress/shop is not served"))
    let configMap = try explain(.configMap, "shop", mayList: Self.inOwnNamespace)
    #expect(configMap.sentence.hasPrefix("configmap/shop exists"))
  }

  @Test mutating func `an explanation is rejected if missing permissions would make it wrong`() {
    scene.run(WhyScene.workload(.deployment, "web"))
    let missing = #expect(throws: ExplanationInputs.MissingPermission.self) {
      try explain(.deployment, "web") { kind, _ in kind != .replicaSet }
    }
    #expect(missing?.kind == .replicaSet)
  }
}
