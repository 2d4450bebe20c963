import ControllerRuntimeCore
import JSON
import KubeClientCore

extension MarathonSnapshot {
  /// Returns the writes that make the objects match the apps, and advance the Marathon deployments.
  func reconcile() -> ReconcileResult {
    var step = ReconcileResult()
    guard corruption == nil else { return step }
    // An app is not changed until its deployment reaches the step that contains it.
    let waiting = Set(
      history.running.flatMap { $0.steps.dropFirst($0.stepsDone + 1).joined().map(\.app) })
    let writes = writesByApp().filter { !waiting.contains($0.key) }
    for (id, plan) in writes { step.plans[id.description] = plan }
    for var deployment in history.deployments {
      if deployment.phase == .running,
        deployment.currentActions.allSatisfy({ writes[$0.app] == nil && hasConverged($0.app) })
      {
        deployment.stepsDone = min(deployment.stepsDone + 1, deployment.steps.count)
        if deployment.stepsDone == deployment.steps.count { deployment.phase = .succeeded }
      }
      step.plans[deployment.id] = statusWrites(deployment)
    }
    for deployment in history.obsolete {
      step.plans[deployment.id] = [.delete(deployment.objectReference)]
    }
    return step
  }

  private func writesByApp() -> [PathID: [APIWrite]] {
    var writes: [PathID: [APIWrite]] = [:]
    for (id, workload) in workloads {
      for object in workload.objects {
        if let stored = storedObject(object), object.isApplied(to: stored) || stored.appID != id {
          continue
        }
        writes[id, default: []].append(object.write)
      }
    }
    for collection in [WatchedCollection.workloads, .services, .claims] {
      for object in cache.objects(of: collection) where !object.isBeingDeleted {
        let address = collection.objectReference(of: object.name)
        guard let id = object.appID, !isNeeded(address, by: id) else { continue }
        writes[id, default: []].append(.delete(address))
      }
    }
    // Delete the tasks that the user asked to kill. They may survive the scale-down, because a
    // ReplicaSet deletes unready pods first.
    for name in history.running.flatMap(\.kills) {
      guard let task = cache.object(of: .taskPods, named: name).flatMap(AppTask.init),
        task.state != .killing, hasScaledDown(task.app)
      else { continue }
      writes[task.app, default: []].append(.delete(task.objectReference))
    }
    return writes
  }

  /// Returns whether an object is still needed. A claim is retained as long as its app, so that a
  /// bad update can be rolled back with the data.
  private func isNeeded(_ address: APIObjectReference, by id: PathID) -> Bool {
    guard let workload = workloads[id] else { return false }
    return address.kind == "PersistentVolumeClaim"
      || workload.objects.contains { $0.objectReference == address }
  }

  private func hasScaledDown(_ id: PathID) -> Bool {
    let instances = tree.apps[id]?.definition.instances ?? 0
    return tasks[id, default: []].count { $0.state != .killing } <= instances
  }

  /// Returns whether the app has exactly its desired tasks, and all of them are ready.
  private func hasConverged(_ id: PathID) -> Bool {
    let tasks = tasks[id, default: []]
    guard let app = tree.apps[id] else { return tasks.isEmpty }
    return tasks.count == app.definition.instances
      && tasks.allSatisfy { $0.isReady && $0.version == app.taskVersion }
  }
}
