import ControllerRuntimeCore
import JSON
import KubeClientCore
import Objects
import ReconcilerKit
import Testing

@testable import DeliveryCore

@Suite struct `The work keys of the rollout controller` {
  private var cache = ControllerCache()

  init() {
    for collection in WatchedCollection.ofRollouts { cache.apply(.listed([]), to: collection) }
    for name in ["api", "web"] {
      let labels: JSONValue = ["app": .string(name)]
      let spec: JSONValue = ["template": ["metadata": ["labels": labels]]]
      let owner: JSONValue = ["name": .string(name), "uid": .string(name), "controller": true]
      _ = put(.deployments, name, ["metadata": ["uid": .string(name)], "spec": spec])
      _ = put(
        .replicaSets, name + "-1",
        ["metadata": ["labels": labels, "ownerReferences": [owner]], "spec": spec])
      _ = put(.services, name, ["spec": ["selector": labels]])
    }
  }

  /// Merges the fields into an object, and returns the keys of that change.
  private mutating func put(_ collection: WatchedCollection, _ name: String, _ fields: JSONValue)
    -> Set<WorkKey>
  {
    let old =
      cache.object(of: collection, named: name, in: "a")
      ?? collection.objectReference(of: name, in: "a").makeObject()
    let changes = cache.apply(.changed(old.merging(fields)), to: collection)
    return Set(
      changes.flatMap { RolloutController().keysToReconcile(old: $0.old, new: $0.new, in: cache) })
  }

  @Test mutating func `an object change queues only the work keys of its own application`() {
    let web = Set(
      [Kind.deployment, .service].map { WorkKey.object(ObjectKey($0, namespace: "a", name: "web")) }
    )
    let change: JSONValue = ["metadata": ["annotations": ["changed": "yes"]]]
    let keys = [
      put(.deployments, "web", change), put(.replicaSets, "web-1", change),
      put(.services, "web", change), put(.rollouts, "web", change),
    ]
    #expect(keys == [web, web, web, web])
  }
}
