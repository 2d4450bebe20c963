import JSON
import Objects
import ReconcilerKit
import Registry

extension Plan {
  /// Records those of the events that are not on record yet, and changes nothing else.
  static func telling(_ notes: [EventNote], in view: ClusterView) -> Plan {
    Plan(
      notes.filter { $0.isNews(in: view) }.map {
        Step([], guards: [.unchanged($0.regarding)], event: $0)
      })
  }
}

extension EventNote {
  static func warning(_ object: StoredObject, _ reason: String, _ message: String) -> EventNote {
    EventNote(regarding: object, type: .warning, reason: reason, message: message)
  }
}

extension Guard {
  /// The object must be as the view has it, or absent as it is there.
  static func asSeen(_ key: ObjectKey, in view: ClusterView) -> Guard {
    view[key].map(Guard.unchanged) ?? .absent(.object(key))
  }
}

extension Intent {
  /// Takes a finalizer off. An object that is being deleted goes with its last one.
  static func free(_ object: StoredObject, of finalizer: String) -> Intent {
    var updated = AnyKind.Object(object)
    updated.metadata.finalizers.removeAll { $0 == finalizer }
    return .update(from: object, to: updated.json)
  }
}

extension StoredObject {
  /// Returns the object that an Event is about, if that still exists.
  func subject(in view: ClusterView) -> StoredObject? {
    view.object(uid: CoreV1.Event(self).involvedObject.uid)
  }
}
