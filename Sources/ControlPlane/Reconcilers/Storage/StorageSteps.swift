import JSON
import Objects
import ReconcilerKit
import Registry

extension ReconcilePlan {
  /// Returns a plan that only records those of the Events that do not exist yet.
  static func recording(_ events: [PlannedEvent], in view: ClusterView) -> ReconcilePlan {
    ReconcilePlan(
      events.filter { $0.isUnrecorded(in: view) }.map {
        Step([], guards: [.unchanged($0.regarding)], event: $0)
      })
  }
}

extension PlannedEvent {
  static func warning(_ object: StoredObject, _ reason: String, _ message: String) -> PlannedEvent {
    PlannedEvent(regarding: object, type: .warning, reason: reason, message: message)
  }
}

extension Guard {
  static func unchangedOrAbsent(_ key: ObjectKey, in view: ClusterView) -> Guard {
    view[key].map(Guard.unchanged) ?? .absent(.object(key))
  }
}

extension WriteIntent {
  /// A terminating object is deleted with its last finalizer.
  static func removingFinalizer(_ object: StoredObject, named finalizer: String) -> WriteIntent {
    var updated = AnyKind.Object(object)
    updated.metadata.finalizers.removeAll { $0 == finalizer }
    return .update(from: object, to: updated.json)
  }
}

extension StoredObject {
  func involvedObject(in view: ClusterView) -> StoredObject? {
    view.object(uid: CoreV1.Event(self).involvedObject.uid)
  }
}
