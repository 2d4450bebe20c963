import Base
import JSON
import Objects
import ReconcilerKit

@testable import Reconcilers

/// A simulated cluster with two 4-CPU nodes and running reconcilers, for testing `keelson why`.
struct WhyScene {
  var world: World
  /// The reconcilers that have a leader. A test that removes one must not run the reconcilers
  /// afterwards.
  var elected: Set<String>

  init() {
    let kinds: [Kind] = [.namespace, .pod, .configMap, .replicaSet, .deployment, .job]
    let reconcilers: [any Reconciler] =
      StorageScene.reconcilers + [
        DeploymentReconciler(), ReplicaSetReconciler(), JobReconciler(), EndpointSliceReconciler(),
        QuotaReconciler(kinds: kinds), NamespaceReconciler(kinds: kinds),
        GarbageCollector(kinds: kinds),
      ]
    (world, elected) = (World(reconcilers), Set(reconcilers.map(\.name) + ["node-lifecycle"]))
    world.runUntilIdle(nodes: false)
    for name in ["n1", "n2"] {
      let node = nodeObject(name, labels: ["kubernetes.io/hostname": .string(name)])
      world.create(node)
      world.edit(ObjectKey(.node, name: name), ["spec", "taints"], nil)
      world.edit(ObjectKey(.node, name: name), ["status"], node["status"])
    }
  }

  /// Creates the objects, runs the reconcilers and marks every scheduled pod as ready.
  mutating func run(_ objects: JSONValue...) {
    for object in objects { world.create(object) }
    runUntilIdle()
    for pod in world.store.objects(.pod) where pod.pod?.node != "" && pod.pod?.phase == .pending {
      world.setReady(pod, true)
    }
    runUntilIdle()
  }

  /// Runs the reconcilers until they are idle. Stops after 30 rejections, because a reconciler
  /// retries rejected pods indefinitely.
  private mutating func runUntilIdle() {
    let rejectionsMax = world.rejections.count + 30
    while world.rejections.count < rejectionsMax, world.stepReconcilers() {}
  }

  /// Sets the pod's phase and the status of its container `c`, which is not ready.
  mutating func report(_ pod: String, phase: String, _ container: JSONValue) {
    let status: JSONValue = [
      "phase": .string(phase), "containerStatuses": [container.setting(["name"], "c")],
    ]
    world.edit(StorageScene.key(.pod, pod), ["status"], status)
  }

  func explain(_ kind: Kind, _ name: String, clockSkew seconds: Int64 = 0) -> StatusExplanation {
    guard let object = world.store[StorageScene.key(kind, name)] else {
      return StatusExplanation("there is no \(name)")
    }
    return ObjectStatusExplainer(
      world.store, elected: elected, now: world.now.adding(seconds: seconds)
    )
    .explain(object)
  }

  func why(_ kind: Kind, _ name: String) -> String { explain(kind, name).sentence }

  /// The name of the most recently created pod.
  var newestPod: String {
    world.store.objects(.pod).max { $0.createRevision < $1.createRevision }?.meta.name ?? ""
  }

  static func workload(
    _ kind: Kind = .deployment, _ name: String, replicas: Int64 = 1, cpu: JSONValue = "100m"
  ) -> JSONValue {
    let labels: JSONValue = ["app": .string(name)]
    let pod = podObject(name, requests: ["cpu": cpu])["spec"] ?? .null
    let template: JSONValue = ["metadata": ["labels": labels], "spec": pod]
    let spec: JSONValue =
      kind == .job
      ? ["template": template.setting(["spec", "restartPolicy"], "Never"), "backoffLimit": 0]
      : ["template": template, "replicas": .number(replicas), "selector": ["matchLabels": labels]]
    return StorageScene.manifest(kind, name, ["spec": spec])
  }
}
