import AdmissionControl
import CustomSchemas
import JSON
import Objects

/// What the registry does for custom objects beside what it does for all.
extension ObjectRegistry {
  /// Returns the intent with a kind that carries its definition, and makes the Txn compare that
  /// definition. So no object is written under a schema that was replaced, and none is created once
  /// its definition is being deleted.
  static func defined(
    _ intent: Intent, in view: ClusterView, into transaction: inout ObjectTransaction
  ) throws(Rejection) -> Intent {
    func rely(on kind: Kind?) {
      guard let definition = kind?.custom?.definition.object else { return }
      transaction.expect(definition.key, modRevision: definition.modRevision)
    }
    func typed(_ object: StoredObject) -> StoredObject {
      let typed = view.types.typed(object)
      rely(on: typed.objectKey?.kind)
      return typed
    }
    switch intent {
    case .create(let kind, let json):
      guard kind.custom?.definition.object.meta.isBeingDeleted != true else {
        let name = json["metadata"]?["name"]?.string ?? ""
        throw .forbidden(kind, name: name, reason: CustomDefinition.refusalWhileTerminating)
      }
      rely(on: kind)
      return intent
    case .update(let old, let json): return .update(from: typed(old), to: json)
    case .updateStatus(let old, let json): return .updateStatus(from: typed(old), to: json)
    case .delete(let old, let options): return .delete(typed(old), options)
    case .updateSubresource, .bind, .put, .mark, .putRecord, .remove: return intent
    }
  }

  /// Writes an object that an update has left as it was, if it is stored in an outdated version or
  /// without its defaults. That is how users migrate their storage.
  static func migrate(
    _ old: StoredObject, in view: ClusterView, into transaction: inout ObjectTransaction
  ) {
    guard let key = old.objectKey, let custom = key.kind.custom, let stored = view[key]?.json else {
      return
    }
    let isCurrent = stored["apiVersion"]?.string == custom.storageAPIVersion
    guard !isCurrent || custom.read(stored) != stored else { return }
    transaction.expect(old.key, modRevision: old.modRevision)
    transaction.put(key, custom.version.normalized(old.json))
  }
}

extension APITypes {
  /// Returns a custom object of a view with the kind of its own version. Any other object, and one
  /// whose definition is gone, is returned as it is.
  func typed(_ object: StoredObject) -> StoredObject {
    guard let kind = object.objectKey?.kind, kind.isCustom, kind.custom == nil,
      let own = self[kind]?.kind(of: object.json), own.isNamespaced == kind.isNamespaced
    else { return object }
    var json = object.json
    json["apiVersion"] = .string(own.apiVersion)
    return object.seen(as: own, json)
  }
}

extension CustomDefinition {
  public static let refusalWhileTerminating =
    "create not allowed while custom resource definition is terminating"
}

extension CustomVersion {
  /// Returns what the schema and the scale subresource refuse of a changed object. A rule that is
  /// broken by what the update has left alone is only warned of.
  func errors(
    in object: JSONObject, replacing old: JSONObject, statusOnly: Bool = false,
    _ notes: inout AdmissionNotes
  ) -> [FieldError] {
    guard object.without("metadata") != old.without("metadata") else { return [] }
    let (errors, warnings) = version.schema.check(object, replacing: old, statusOnly: statusOnly)
    notes.warnings += warnings
    return errors + (version.scale?.errors(in: object) ?? [])
  }

  func errors(inNew object: JSONObject) -> [FieldError] {
    version.schema.check(object, replacing: nil).errors + (version.scale?.errors(in: object) ?? [])
  }
}
