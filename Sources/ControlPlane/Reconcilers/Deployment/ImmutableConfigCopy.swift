import Base
import JSON
import Objects
import ReconcilerKit

/// An immutable copy of a ConfigMap or Secret, which a Deployment owns and its pods read.
struct ImmutableConfigCopy {
  let object: StoredObject
  let source: PinnedConfigCopies.SourceReference
  /// Incremented with each change of the source, so the highest version has the source's last known
  /// data. It is stored on the copy, because a rollback would revert it on the Deployment.
  let version: Int64

  private static let sourceAnnotation = "keelson.dev/copy-of"
  static let versionAnnotation = "keelson.dev/copy-version"

  /// Returns a Deployment's copies, sorted by version.
  static func ownedCopies(of deployment: StoredObject, in view: ClusterView)
    -> [ImmutableConfigCopy]
  {
    let copies = PinnedConfigCopies.kinds.flatMap { kind in
      view.controlledObjects(kind, by: deployment).compactMap {
        object -> Self? in
        let annotations = object.meta.annotations
        guard !object.meta.isBeingDeleted, let name = annotations[sourceAnnotation],
          let version = annotations[versionAnnotation].flatMap({ Int32($0) })
        else { return nil }
        return Self(object: object, source: .init(kind: kind, name: name), version: Int64(version))
      }
    }
    return copies.sorted { $0.version < $1.version }
  }

  static func isCopy(_ object: StoredObject, of source: PinnedConfigCopies.SourceReference) -> Bool
  {
    !object.meta.isBeingDeleted && object.meta.annotations[sourceAnnotation] == source.name
  }

  var name: String { object.meta.name }

  func hasSameData(of original: StoredObject) -> Bool {
    let (copy, original) = (CoreV1.ConfigMap(object), CoreV1.ConfigMap(original))
    return copy.data == original.data && copy.binaryData == original.binaryData
  }

  /// Returns a new copy. It has neither the labels nor the type of the original, so that tools that
  /// select by them, such as `kubectl apply --prune`, ignore it.
  static func makeCopyJSON(
    of original: StoredObject, named name: String, version: Int64, owner: OwnerReference
  ) -> JSONObject {
    // A Secret has the same fields as a ConfigMap, so this type is used for both.
    let source = CoreV1.ConfigMap(original)
    var copy = CoreV1.ConfigMap.empty
    copy.metadata.name = name
    copy.metadata.namespace = original.meta.namespace
    copy.metadata.ownerReferences = [owner.view]
    copy.metadata.annotations[sourceAnnotation] = original.meta.name
    copy.metadata.annotations[versionAnnotation] = String(version)
    (copy.immutable, copy.data, copy.binaryData) = (true, source.data, source.binaryData)
    return copy.json
  }
}
