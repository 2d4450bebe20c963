import JSON
import Objects
import ReconcilerKit

/// Tracks the cached claims and volumes, and the choices of the current plan.
struct VolumeBindingTracker {
  private let view: ClusterView
  private lazy var free = PersistentVolume.unreservedVolumes(in: view)
  /// For each node, the bytes of the local volumes that are requested but not created yet.
  private lazy var pendingLocalBytes: [String: Int64] = Self.pendingLocalBytes(in: view)
  /// The cached capacity of each StorageClass that uses an external provisioner.
  private var capacities: [String: StorageCapacity] = [:]
  private var chosen: [ObjectKey: VolumeFilter.ClaimState] = [:]
  private var claimsInUse: Set<ObjectKey> = []

  init(_ view: ClusterView) {
    self.view = view
  }

  /// Returns whether a volume of the pod is already tied to a node. Such a pod cannot go elsewhere,
  /// so it must be scheduled before pods that could take its capacity.
  static func hasNodeBoundVolume(_ pod: StoredObject, in view: ClusterView) -> Bool {
    pod.claimKeys.contains {
      VolumeClaim(view[$0])?.selectedNode != nil
        || !view.members(of: .volumes(referencing: $0)).isEmpty
    }
  }

  /// Returns nil for a pod without claims.
  mutating func makeVolumeFilter(for pod: StoredObject) throws(UnschedulableError) -> VolumeFilter?
  {
    var filter = VolumeFilter()
    for key in pod.claimKeys {
      let claim = try requireUsableClaim(key, of: pod)
      filter.claimStates.append((claim, try claimState(of: claim)))
      if claim.isReadWriteOncePod { filter.conflictingPods.formUnion(consumerPodKeys(of: claim)) }
    }
    guard !filter.claimStates.isEmpty else { return nil }
    filter.limits = VolumeLimits(for: pod, in: view)
    return filter
  }

  private func requireUsableClaim(_ key: ObjectKey, of pod: StoredObject) throws(UnschedulableError)
    -> VolumeClaim
  {
    let title = "persistentvolumeclaim \"\(key.name)\""
    guard let claim = VolumeClaim(view[key]) else {
      throw UnschedulableError(
        message: EphemeralVolume.isEphemeralClaim(key, of: pod)
          ? "waiting for ephemeral volume controller to create the \(title)" : "\(title) not found")
    }
    if claim.phase == "Lost" {
      throw UnschedulableError(
        message: "\(title) bound to non-existent persistentvolume \"\(claim.volumeName)\"")
    }
    if claim.meta.isBeingDeleted { throw UnschedulableError(message: "\(title) is being deleted") }
    if let reason = claim.ownershipError(forPod: pod) { throw UnschedulableError(message: reason) }
    return claim
  }

  private mutating func claimState(of claim: VolumeClaim) throws(UnschedulableError)
    -> VolumeFilter.ClaimState
  {
    if claim.isReadWriteOncePod, claimsInUse.contains(claim.key) { return .impossible(.claimInUse) }
    if let choice = chosen[claim.key] { return choice }
    if claim.wasBound, let volume = PersistentVolume(view[claim.volumeKey]) {
      return claim.phase == "Bound" ? .bound(volume) : .binding(volume)
    }
    if claim.volumeName.isEmpty, let volume = claim.reservedVolume(in: view) {
      return .binding(volume)
    }
    // The cache may have the bound claim before it has the new volume.
    if let node = claim.selectedNode { return .provisioning(node: node) }
    if claim.wasBound { return .impossible(.volumeMissing) }
    guard claim.volumeName.isEmpty, let storage = claim.storageClass(in: view),
      storage.waitsForConsumer
    else { throw UnschedulableError(message: "pod has unbound immediate PersistentVolumeClaims") }
    return .unbound(claim.matchingVolumes(among: free), storage, capacity(of: storage))
  }

  private mutating func capacity(of storage: StorageClass) -> StorageCapacity {
    if storage.provisioner == LocalProvisioner.identity {
      return .local(pending: pendingLocalBytes)
    }
    let name = storage.object.meta.name
    let capacity = capacities[name] ?? StorageCapacity(of: storage, in: view)
    capacities[name] = capacity
    return capacity
  }

  private static func pendingLocalBytes(in view: ClusterView) -> [String: Int64] {
    view.members(of: .unboundClaims).compactMap(VolumeClaim.init).reduce(into: [:]) { sums, claim in
      guard let node = claim.selectedNode, claim.isLocal(in: view) else { return }
      sums[node] = saturatingSum(sums[node] ?? 0, claim.request.value)
    }
  }

  private func consumerPodKeys(of claim: VolumeClaim) -> [StoreKey] {
    view.members(of: .users(ofClaim: claim.key))
      .filter { $0.pod?.node.isEmpty == false && $0.pod?.isTerminal == false }.map(\.key)
  }

  /// Records that the filter's pod is placed on a node, and returns the steps that bind or
  /// provision its volumes there.
  mutating func reserveVolumes(_ filter: VolumeFilter, on node: NodeState) -> [WriteStep] {
    claimsInUse.formUnion(filter.claimStates.map(\.claim.key))
    return (filter.chooseVolumes(on: node) ?? []).map { claim, volume in
      let guards: [StepPrecondition] = [.unchanged(claim.object), .unchanged(node.object)]
      if let volume, let reservation = volume.reserveIntent(for: claim) {
        chosen[claim.key] = .binding(volume)
        free.removeAll { $0.name == volume.name }
        return WriteStep([reservation], guards: guards)
      }
      chosen[claim.key] = .provisioning(node: node.name)
      if claim.isLocal(in: view) {
        pendingLocalBytes[node.name] = saturatingSum(
          pendingLocalBytes[node.name] ?? 0, claim.request.value)
      }
      var updated = CoreV1.PersistentVolumeClaim(claim.object)
      updated.metadata.annotations[VolumeClaim.selectedNodeAnnotation] = node.name
      return WriteStep([.update(from: claim.object, to: updated.json)], guards: guards)
    }
  }
}
