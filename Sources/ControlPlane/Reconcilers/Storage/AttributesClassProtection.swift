public import Objects
public import ReconcilerKit

/// Removes the finalizer of a deleted VolumeAttributesClass once no volume or claim refers to it.
public struct AttributesClassProtection: Reconciler {
  public let name = "volumeattributesclass-protection"
  public let collections: [KeyCollection] = .collections([
    .persistentVolume, .persistentVolumeClaim, .volumeAttributesClass,
  ])

  static let finalizer = "kubernetes.io/vac-protection"

  public init() {}

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    view.objects(.volumeAttributesClass).filter(\.meta.isBeingDeleted).map { .key($0.key) }
  }

  public func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext)
    -> ReconcilePlan
  {
    guard case .key(let key) = key, let object = view[key], object.meta.isBeingDeleted else {
      return .nothing
    }
    let isUsed = [Kind.persistentVolume, .persistentVolumeClaim].contains { kind in
      view.contains(kind) { user in
        // A PersistentVolume has the same field in its spec, so this type is used for both.
        let claim = CoreV1.PersistentVolumeClaim(user)
        return [
          claim.spec.volumeAttributesClassName, claim.status.currentVolumeAttributesClassName,
          claim.status.modifyVolumeStatus?.targetVolumeAttributesClassName,
        ].contains(object.meta.name)
      }
    }
    return isUsed
      ? .nothing : StorageProtection.planFinalizerRemoval(object, named: Self.finalizer, in: view)
  }
}
