import JSON
import ObjectRules
public import Objects
public import ReconcilerKit

/// Creates the StorageClass `local-path` at startup and whenever it is deleted. Users' changes to
/// it are preserved.
public struct LocalStorageClassReconciler: Reconciler {
  public let name = "storageclass"
  public let collections: [KeyCollection] = [.objects(.storageClass)]

  private static let key = ObjectKey(.storageClass, name: DefaultStorageClass.builtIn)

  public init() {}

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    new == nil && old?.objectKey == Self.key ? [.everything] : []
  }

  public func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext)
    -> ReconcilePlan
  {
    guard view[Self.key] == nil else { return .nothing }
    var storage = StorageV1.StorageClass.empty
    storage.metadata.name = Self.key.name
    if DefaultStorageClass.name(in: view) == nil {
      storage.metadata.annotations[DefaultStorageClass.annotation] = "true"
    }
    storage.provisioner = LocalProvisioner.identity
    storage.volumeBindingMode = "WaitForFirstConsumer"
    storage.allowVolumeExpansion = true
    return .singleWrite(.create(.storageClass, storage.json))
  }
}
