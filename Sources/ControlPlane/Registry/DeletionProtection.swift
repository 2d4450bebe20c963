import Base
public import Objects
public import ReconcilerKit
import Schemas

/// Rejects the deletion of an object that has the annotation `keelson.dev/protected`, and of its
/// namespace or CustomResourceDefinition.
public enum DeletionProtection {
  public static let annotation = "keelson.dev/protected"

  /// Returns the collections whose objects are deleted together with this one. The cache must
  /// contain them for the check to be complete.
  public static func dependentCollections(of key: ObjectKey, in view: ClusterView)
    -> [(kind: Kind, namespace: String?)]
  {
    switch key.kind {
    case .namespace:
      (Kind.all + view.types.customKinds).filter(\.isNamespaced).map { ($0, key.name) }
    case .customResourceDefinition:
      (view.types[definition: key.name]?.storageKind).map { [($0, nil)] } ?? []
    default: []
    }
  }

  static func checkDeletionAllowed(_ object: StoredObject, at key: ObjectKey, in view: ClusterView)
    throws(WriteRejection)
  {
    guard !object.meta.isBeingDeleted else { return }
    let advice = "protected from deletion; remove its annotation \(annotation) first"
    if isProtected(object) { throw .forbidden(key.kind, name: key.name, reason: "it is \(advice)") }
    for (kind, namespace) in dependentCollections(of: key, in: view) {
      guard let found = view.objects(kind, in: namespace).first(where: isProtected) else {
        continue
      }
      let location = namespace == nil && kind.isNamespaced ? " in \(found.meta.namespace)" : ""
      throw .forbidden(
        key.kind, name: key.name,
        reason: "this would delete \(kind.plural)/\(found.meta.name)\(location), which is \(advice)"
      )
    }
  }

  /// Any value but `false` protects, so that a misspelled `true` does not lose data.
  public static func isProtected(_ object: StoredObject) -> Bool {
    object.meta.annotations[annotation] ?? "false" != "false" && !object.meta.isBeingDeleted
  }
}
