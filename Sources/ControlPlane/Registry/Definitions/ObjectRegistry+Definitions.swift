import JSON
import Objects
import ReconcilerKit
import Schemas

extension ObjectRegistry {
  /// Attaches the CRD to a custom object's write, and makes the Txn require the CRD to be
  /// unchanged. So no object is written with an outdated schema, or created while its CRD is being
  /// deleted.
  static func resolvingCRD(
    _ intent: WriteIntent, in view: ClusterView, into transaction: inout ObjectTransaction
  ) throws(WriteRejection) -> WriteIntent {
    func addDefinitionCompare(on kind: Kind?) {
      guard let definition = kind?.custom?.definition.object else { return }
      transaction.addCompare(definition.key, modRevision: definition.modRevision)
    }
    func typed(_ object: StoredObject) -> StoredObject {
      let typed = view.types.withVersionedKind(object)
      addDefinitionCompare(on: typed.objectKey?.kind)
      return typed
    }
    switch intent {
    case .create(let kind, let json):
      guard kind.custom?.definition.object.meta.isBeingDeleted != true else {
        let name = json["metadata"]?["name"]?.string ?? ""
        throw .forbidden(kind, name: name, reason: ParsedResourceDefinition.terminatingMessage)
      }
      addDefinitionCompare(on: kind)
      return intent
    case .update(let old, let json): return .update(from: typed(old), to: json)
    case .updateStatus(let old, let json): return .updateStatus(from: typed(old), to: json)
    case .delete(let old, let options): return .delete(typed(old), options)
    case .updateSubresource, .bind, .put, .putMarker, .putRecord, .remove: return intent
    }
  }

  /// Rewrites an object after a no-op update, if it is stored in an outdated version or without its
  /// defaults. Users migrate their storage this way.
  static func migrateStorageVersion(
    _ old: StoredObject, in view: ClusterView, into transaction: inout ObjectTransaction
  ) {
    guard let key = old.objectKey, let custom = key.kind.custom, let stored = view[key]?.json else {
      return
    }
    let isCurrent = stored["apiVersion"]?.string == custom.storageAPIVersion
    guard !isCurrent || custom.normalizedFromStorage(stored) != stored else { return }
    transaction.addCompare(old.key, modRevision: old.modRevision)
    transaction.put(key, custom.version.normalized(old.json))
  }
}
