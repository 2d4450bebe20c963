import ObjectRules
public import Objects
public import ReconcilerKit

/// Directs nodes to create, expand and delete volumes on their local disks. A volume's
/// `DesiredVolumeState` also records its lifecycle state:
///
///     a claim has a node --> create --> ready: the PersistentVolume is created --> retain
///     a claim refers to a deleted volume --> recover, which continues like create
///     create --> the claim or the node is deleted --> delete if empty
///     retain --> released with the policy Delete --> delete --> no volume, no entry
///     retain --> the PersistentVolume is removed otherwise --> no entry, and the data remains
public struct LocalProvisioner: Reconciler {
  public let name = "local-provisioner"
  public let eventSource = LocalProvisioner.identity
  public let collections: [KeyCollection] = [
    .objects(.event), .objects(.node), .objects(.persistentVolume),
    .objects(.persistentVolumeClaim), .objects(.storageClass), .objects(.resourceQuota),
    .objects(.limitRange), .objects(.namespace), .nodes,
  ]

  /// The provisioner name in StorageClasses.
  public static let identity = DefaultStorageClass.builtInProvisioner
  static let nodeAnnotation = "keelson.dev/node"
  /// If "true" on a PersistentVolume, its deletion frees the space at once, and cannot be undone.
  public static let skipRecoveryAnnotation = "keelson.dev/skip-recovery"
  /// Retains a PersistentVolume until its reclaim policy has been applied.
  static let finalizer = "keelson.dev/local-volume"

  public init() {}

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    var affected = [old, new].compactMap(\.self)
    if new == nil, case .heartbeat(let node)? = old?.key { affected += view.entries(ofNode: node) }
    if let key = affected.first?.objectKey {
      switch key.kind {
      case .persistentVolumeClaim:
        affected += affected.compactMap { VolumeClaim($0).flatMap { view[$0.volumeKey] } }
        affected += view.members(of: .volumes(referencing: key))
      case .namespace where Self.volumeOwnerUID(old) != Self.volumeOwnerUID(new):
        let claims = view.objects(.persistentVolumeClaim, in: key.name)
        affected += claims + claims.compactMap { VolumeClaim($0).flatMap { view[$0.volumeKey] } }
      case .storageClass: affected += view.members(of: .unboundClaims)
      case .node where new?.node?.isReady != true: affected += view.entries(ofNode: key.name)
      // Events expire, and a lasting failure must be reported again.
      case .event where new == nil: affected = old?.involvedObject(in: view).map { [$0] } ?? []
      default: break
      }
    }
    return affected.compactMap(LocalVolumeID.init(of:)).map { .key($0.desiredKey) }
  }

  private static func volumeOwnerUID(_ namespace: StoredObject?) -> String? {
    namespace.map { VolumeRecoveryConstants.ownerUID(ofNamespace: $0.meta) }
  }

  public func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext)
    -> ReconcilePlan
  {
    guard case .key(.desiredVolume(let node, let name)) = key,
      let location = LocalVolumeID(node: node, name: name)
    else { return .nothing }
    let operation = NodeVolumeOperation(node: node, name: name, view: view)
    guard let volume = PersistentVolume(view[location.volumeKey]),
      LocalVolumeID(of: volume.object) == location
    else { return LocalVolumeCreation(location: location, operation: operation, view: view).plan }
    return LocalVolumeSyncPlanner(
      volume: volume, location: location, operation: operation, view: view, now: context.now
    ).plan
  }
}
