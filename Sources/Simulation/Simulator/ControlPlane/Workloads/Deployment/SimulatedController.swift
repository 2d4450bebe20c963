import Base
import ControllerRuntimeCore
import JSON
import KubeClientCore
import Objects
import ReconcilerKit
import Schemas

/// Runs an add-on's controller as a reconciler, with one store transaction for each API request.
///
/// Unlike in a real cluster, every write fails if its target object has changed, and the controller
/// keeps no state between reconciliations.
struct SimulatedController<Base: Controller & Sendable>: Reconciler {
  let name: String
  let electsLeader = true
  let collections: [KeyCollection]
  private let controller: Base
  /// The objects that are created before the controller starts, so that its first lists have them.
  private let initialObjects: [ObjectKey]

  init(_ controller: Base, name: String, initialObjects: [ObjectKey]) {
    (self.controller, self.name, self.initialObjects) = (controller, name, initialObjects)
    let builtIn = controller.collections.map(\.storeKind).filter { !$0.isCustom }
    collections =
      (builtIn + [.customResourceDefinition]).map(KeyCollection.objects) + [.customObjects]
  }

  func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView) -> [WorkKey] {
    guard (new ?? old)?.objectKey?.kind != .customResourceDefinition else { return [] }
    return controller.keysToReconcile(old: old, new: new, in: ControllerCache(view))
  }

  func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext) -> ReconcilePlan
  {
    // A real controller starts only after it has listed all its collections.
    let hasKinds = controller.collections.allSatisfy {
      view.types.storedKind(apiVersion: $0.apiVersion, name: $0.kind) != nil
    }
    guard hasKinds, initialObjects.allSatisfy({ view[$0] != nil }) else {
      return ReconcilePlan(requeueAfter: .milliseconds(100))
    }
    var (controller, visible) = (controller, view)
    if context.plantedBug.is(.podsBeforeWeights), case .key(.object(let key)) = key,
      key.kind != .service
    {
      for service in view.objects(.service) { _ = visible.remove(service.key) }
    }
    let step = controller.reconcile(key, in: ControllerCache(visible), now: context.now)
    let writes = step.plans.sorted { $0.key < $1.key }.flatMap(\.value)
    // Delay some requests at random, because a real controller sends the requests of different keys
    // concurrently, in any order.
    if !writes.isEmpty, context.random.oneIn(3) {
      return ReconcilePlan(requeueAfter: .milliseconds(100))
    }
    let wait = step.wakeTime.map {
      Duration.milliseconds($0.milliseconds - context.now.milliseconds)
    }
    return ReconcilePlan(
      writes.compactMap { writeIntent(for: $0, in: view) }.map { WriteStep([$0]) },
      requeueAfter: wait)
  }

  private func writeIntent(for write: APIWrite, in view: ClusterView) -> WriteIntent? {
    // The path ends with `namespaces/<namespace>/<plural>[/<name>[/status]]`.
    let parts = Array(write.path.split(byte: "/").map(String.init).drop { $0 != "namespaces" })
    guard let collection = controller.collections.first(where: { $0.storeKind.plural == parts[2] }),
      let kind = view.types.storedKind(apiVersion: collection.apiVersion, name: collection.kind)
    else { return nil }
    let body = write.body.object ?? JSONObject()
    if write.method == "POST" { return .create(kind, body) }
    guard let old = view[ObjectKey(kind, namespace: parts[1], name: parts[3])] else { return nil }
    switch write.method {
    case "PUT": return .updateStatus(from: old, to: body)
    case "DELETE": return .delete(old, DeleteOptions())
    default:
      return JSONValue.object(old.json).merging(write.body).object.map {
        .update(from: old, to: $0)
      }
    }
  }
}
