public import Objects
public import ReconcilerKit

/// Allows claims and volumes to be deleted once they are unused, by removing the finalizer that
/// admission adds (kube-controller-manager's pvc-protection and pv-protection controllers).
///
///     claim:  terminating --> no scheduled, non-terminal pod uses it --> finalizer removed
///     volume: terminating --> not bound to a claim --> finalizer removed
///
/// Nodes do not start pods whose claim is terminating, so no new user can appear in the meantime.
public struct StorageProtection: Reconciler {
  public let name = "storage-protection"
  public let collections: [KeyCollection] = [
    .objects(.persistentVolume), .objects(.persistentVolumeClaim), .objects(.pod),
  ]

  static let claimFinalizer = "kubernetes.io/pvc-protection"
  static let volumeFinalizer = "kubernetes.io/pv-protection"

  public init() {}

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    guard let object = new ?? old, let key = object.objectKey else { return [] }
    switch key.kind {
    case .persistentVolumeClaim, .persistentVolume:
      return ([object] + view.members(of: .volumes(referencing: key))).filter(\.meta.isBeingDeleted)
        .map { .key($0.key) }
    case .pod:
      return (old?.claimKeys ?? []).filter { view[$0]?.meta.isBeingDeleted == true }
        .map(WorkKey.object)
    default: return []
    }
  }

  /// Whether a pod uses a claim. A stopped pod that only waits for the deletion of its own claim
  /// does not.
  private static func podUsesClaim(_ pod: StoredObject, _ claim: StoredObject) -> Bool {
    let awaitsClaim =
      pod.meta.deletionGraceSeconds == 0 && claim.meta.controller?.uid == pod.meta.uid
    return pod.pod?.node.isEmpty == false && pod.pod?.isTerminal == false && !awaitsClaim
  }

  public func reconcile(
    _ key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> ReconcilePlan {
    guard case .key(.object(let key)) = key, let object = view[key], object.meta.isBeingDeleted
    else { return .nothing }
    switch key.kind {
    case .persistentVolumeClaim:
      let isUsed =
        view.members(of: .users(ofClaim: key)).contains { Self.podUsesClaim($0, object) }
        || !view.unreadableObjects(.pod, in: key.namespace).isEmpty
      return isUsed
        ? .nothing : Self.planFinalizerRemoval(object, named: Self.claimFinalizer, in: view)
    case .persistentVolume:
      // Check the claim too, because the volume's phase is only updated in the write after the
      // binding.
      let volume = PersistentVolume(object)
      let isBound =
        volume?.phase == "Bound" || volume?.reservingClaim(in: view)?.volumeName == key.name
        || volume?.claimKey.map { view.isUnreadable(.object($0)) } == true
      return isBound
        ? .nothing : Self.planFinalizerRemoval(object, named: Self.volumeFinalizer, in: view)
    default: return .nothing
    }
  }

  /// Removes a finalizer once the cache has reached the object's deletion. Before that, a user of
  /// the object may be missing from the cache.
  static func planFinalizerRemoval(
    _ object: StoredObject, named finalizer: String, in view: ClusterView
  ) -> ReconcilePlan {
    guard object.meta.finalizers.contains(finalizer) else { return .nothing }
    guard view.syncedRevision >= object.modRevision else {
      return .waiting(for: object.modRevision)
    }
    return .singleWrite(.removingFinalizer(object, named: finalizer))
  }
}
