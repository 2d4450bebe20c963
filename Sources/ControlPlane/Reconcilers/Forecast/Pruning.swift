import Base
import JSON
public import Objects
public import ReconcilerKit

extension ClusterView {
  /// Returns the objects that an apply of `applied` with pruning deletes: those that match the
  /// selector, were applied earlier, and are cluster-scoped or in a namespace of `applied`.
  public func prunedObjects(matching selector: LabelSelector, keeping applied: Set<ObjectKey>)
    -> [ObjectKey]
  {
    let namespaces = Set(applied.map(\.namespace) + [""])
    return objects(in: .registry).compactMap { object in
      guard let key = object.objectKey, namespaces.contains(key.namespace), !applied.contains(key),
        selector.matches(object.meta.labels), object.meta.controller == nil, object.wasApplied
      else { return nil }
      return key
    }
  }
}

extension StoredObject {
  fileprivate var wasApplied: Bool {
    ["kubectl.kubernetes.io/last-applied-configuration", "meta.helm.sh/release-name"].contains {
      meta.annotations[$0] != nil
    } || AnyKind.Object(self).metadata.managedFields.contains { $0.operation == "Apply" }
  }
}
