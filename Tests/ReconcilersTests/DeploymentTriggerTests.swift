import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

@Suite struct `Pod changes that affect a Deployment` {
  private let reconciler = DeploymentReconciler()
  private let key = ObjectKey(.deployment, namespace: "default", name: "web")

  private func plan(in view: ClusterView, at now: WallTime) -> ReconcilePlan {
    var context = PlanContext(now: now, random: PRNG(seed: 1))
    return reconciler.reconcile(.object(key), in: view, context: &context)
  }

  @Test(arguments: ["RollingUpdate", "Recreate"], 1...3)
  func `a pod change that queues no key does not change the plan`(strategy: String, seed: Int) {
    var world = World([reconciler, ReplicaSetReconciler()], seed: UInt64(seed))
    let template: JSONValue = [
      "metadata": ["labels": ["app": "web"]],
      "spec": ["containers": [["name": "c", "image": "a:1"]]],
    ]
    let spec: JSONValue = [
      "replicas": 3, "selector": ["matchLabels": ["app": "web"]], "template": template,
      "strategy": ["type": .string(strategy)],
    ]
    world.create(["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "default"]])
    world.create([
      "apiVersion": "apps/v1", "kind": "Deployment",
      "metadata": ["name": "web", "namespace": "default"], "spec": spec,
    ])
    var (previous, skipped) = (world.store, 0)
    let now = world.now
    world.check = { view, revision in
      defer { previous = view }
      guard let pod = view.objects(.pod).first(where: { $0.modRevision == revision }),
        reconciler.affectedKeys(old: previous[pod.key], new: pod, in: view).isEmpty
      else { return }
      skipped += 1
      let (before, after) = (plan(in: previous, at: now), plan(in: view, at: now))
      // Only the preconditions on unready pods may differ.
      #expect(before.steps.map(\.intents) == after.steps.map(\.intents))
    }
    world.runUntilIdle()
    world.edit(key, ["spec", "template", "metadata", "annotations"], ["version": "2"])
    world.runUntilIdle()
    #expect(skipped >= 9)
  }
}
