import Base
import JSON
import Objects
import ReconcilerKit
import Registry

extension ReconcilePlan {
  /// Creates a plan with one step, or with none for nil.
  init(_ step: WriteStep?, requeueAfter: Duration? = nil) {
    self.init(step.map { [$0] } ?? [], requeueAfter: requeueAfter)
  }

  /// Returns a plan that makes a single write.
  static func singleWrite(
    _ intent: WriteIntent, guards: [StepPrecondition] = [], event: PlannedEvent? = nil
  )
    -> ReconcilePlan
  {
    ReconcilePlan(WriteStep([intent], guards: guards, event: event))
  }

  /// Sets `requeueAfter`, unless it already has a shorter delay.
  mutating func requeue(within delay: Duration) { requeueAfter = min(requeueAfter ?? delay, delay) }

  /// Returns a plan that only records those of the Events that do not exist yet.
  static func recordingEvents(_ events: [PlannedEvent], in view: ClusterView) -> ReconcilePlan {
    ReconcilePlan(
      events.filter { $0.isUnrecorded(in: view) }.map {
        WriteStep([], guards: [.unchanged($0.regarding)], event: $0)
      })
  }
}

extension WriteStep {
  /// Returns the step that writes the status in `json`, or nil if the object is up to date.
  static func statusUpdate(of object: StoredObject, to json: JSONObject, event: PlannedEvent? = nil)
    -> WriteStep?
  {
    object.isEquivalent(to: json)
      ? nil : WriteStep([.updateStatus(from: object, to: json)], event: event)
  }
}

extension PlannedEvent {
  static func normal(_ object: StoredObject, _ reason: String, _ message: String) -> PlannedEvent {
    PlannedEvent(regarding: object, reason: reason, message: message)
  }

  static func warning(_ object: StoredObject, _ reason: String, _ message: String) -> PlannedEvent {
    PlannedEvent(regarding: object, type: .warning, reason: reason, message: message)
  }
}

extension StepPrecondition {
  static func unchangedOrAbsent(_ key: ObjectKey, in view: ClusterView) -> StepPrecondition {
    view[key].map(StepPrecondition.unchanged) ?? .absent(.object(key))
  }
}

extension WriteIntent {
  static func addingFinalizer(_ object: StoredObject, named finalizer: String) -> WriteIntent {
    var updated = AnyKind.Object(object)
    updated.metadata.finalizers.append(finalizer)
    return .update(from: object, to: updated.json)
  }

  /// Removing the last finalizer of a terminating object deletes the object.
  static func removingFinalizer(_ object: StoredObject, named finalizer: String) -> WriteIntent {
    var updated = AnyKind.Object(object)
    updated.metadata.finalizers.removeAll { $0 == finalizer }
    return .update(from: object, to: updated.json)
  }
}

extension ClusterView {
  /// Returns the object at a work key if it has this kind and is not being deleted.
  func activeObject(_ kind: Kind, at key: WorkKey) -> StoredObject? {
    guard case .key(.object(let key)) = key, key.kind == kind else { return nil }
    return self[key].flatMap { $0.meta.isBeingDeleted ? nil : $0 }
  }
}

extension StoredObject {
  /// Returns the object that this Event is about.
  func involvedObject(in view: ClusterView) -> StoredObject? {
    view.object(uid: CoreV1.Event(self).involvedObject.uid)
  }
}
