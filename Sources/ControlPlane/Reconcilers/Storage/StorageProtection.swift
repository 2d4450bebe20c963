public import Objects
public import ReconcilerKit

/// Lets claims and volumes go once nothing uses them (kube-controller-manager's pvc-protection and
/// pv-protection controllers): admission gives each a finalizer, and this takes it off again.
///
///     claim: marked --> no pod on a node that has not ended names it --> finalizer off: gone
///     volume: marked --> not bound to a claim --> finalizer off: gone
///
/// No node starts a pod whose claim is on its way out, so that none can come to use it meanwhile.
public struct StorageProtection: Reconciler {
  public let name = "storage-protection"
  public let electsLeader = true
  public let collections: [Collection] = [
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

  /// A pod that has stopped and only waits for its own claim to go must not hold that claim.
  private static func uses(_ pod: StoredObject, _ claim: StoredObject) -> Bool {
    let awaitsClaim =
      pod.meta.deletionGraceSeconds == 0 && claim.meta.controller?.uid == pod.meta.uid
    return pod.pod?.node.isEmpty == false && pod.pod?.isTerminal == false && !awaitsClaim
  }

  public func reconcile(
    _ key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> Plan {
    guard case .key(.object(let key)) = key, let object = view[key], object.meta.isBeingDeleted
    else { return .nothing }
    switch key.kind {
    case .persistentVolumeClaim:
      let isUsed =
        view.members(of: .users(ofClaim: key)).contains { Self.uses($0, object) }
        || !view.unreadableObjects(.pod, in: key.namespace).isEmpty
      return isUsed ? .nothing : Self.removeFinalizer(object, named: Self.claimFinalizer, in: view)
    case .persistentVolume:
      // The phase follows the binding by one write.
      let volume = PersistentVolume(object)
      let isBound =
        volume?.phase == "Bound" || volume?.claim(in: view)?.volumeName == key.name
        || volume?.claimKey.map { view.isUnreadable(.object($0)) } == true
      return isBound
        ? .nothing : Self.removeFinalizer(object, named: Self.volumeFinalizer, in: view)
    default: return .nothing
    }
  }

  /// Only a view that has heard of everything up to the object's mark can say that nobody uses it.
  static func removeFinalizer(
    _ object: StoredObject, named finalizer: String, in view: ClusterView
  ) -> Plan {
    guard object.meta.finalizers.contains(finalizer) else { return .nothing }
    guard view.syncedRevision >= object.modRevision else {
      return .waiting(for: object.modRevision)
    }
    return Plan([Step([.removingFinalizer(object, named: finalizer)])])
  }
}
