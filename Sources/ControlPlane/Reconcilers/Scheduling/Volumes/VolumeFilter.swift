import Base
import Objects
import ReconcilerKit

/// The filter for the nodes on which a pod's claims can have their volumes.
struct VolumeFilter {
  var claimStates: [(claim: VolumeClaim, need: ClaimState)] = []
  /// The pods that use a ReadWriteOncePod claim of this pod, which must wait until they terminate.
  var conflictingPods: Set<StoreKey> = []
  var limits: VolumeLimits?
  /// Whether a node must be able to reserve the space of new local volumes. Otherwise it creates
  /// plain directories.
  var requiresLocalSpace = false

  enum ClaimState {
    case bound(PersistentVolume)
    /// The volume is reserved for the claim, but the binder has not completed the binding.
    case binding(PersistentVolume)
    case provisioning(node: String)
    /// The claim waits for its first consumer. It can bind one of these volumes, or provision a new
    /// one.
    case unbound([PersistentVolume], StorageClass, StorageCapacity)
    case impossible(FilterFailure)
  }

  /// The maximum number of claims that a bind checks, because a transaction has at most 128
  /// compares. `PodDispatcher` later checks all claims.
  private static let preconditionsMax = 100

  /// Whether all claims are bound, so that the pod can be bound.
  var isReady: Bool { claimStates.allSatisfy { if case .bound = $0.need { true } else { false } } }

  var volumes: [PersistentVolume] {
    claimStates.compactMap { _, claimState in
      switch claimState {
      case .bound(let volume), .binding(let volume): volume
      case .provisioning, .unbound, .impossible: nil
      }
    }
  }

  var mayCreateLocalVolume: Bool {
    claimStates.contains {
      if case .unbound(_, _, let capacity) = $0.need { capacity.isLocal } else { false }
    }
  }

  var preconditions: [StepPrecondition] {
    claimStates.prefix(Self.preconditionsMax).map { .unchanged($0.claim.object) }
  }

  func rejectionReason(by node: NodeState) -> FilterFailure? {
    guard conflictingPods.isEmpty else { return .claimInUse }
    for (_, claimState) in claimStates {
      switch claimState {
      case .bound(let volume), .binding(let volume):
        if !volume.isReachable(from: node.meta) { return .volumeAffinity }
        if !volume.isInZone(of: node.meta) { return .volumeZone }
      case .provisioning(let name): if name != node.name { return .noVolume }
      case .impossible(let failure): return failure
      case .unbound: break
      }
    }
    guard let choices = chooseVolumes(on: node) else { return .noVolume }
    if limits?.areExceeded(on: node) == true { return .volumeLimit }
    let new = choices.filter { $0.volume == nil }.map(\.claim.key)
    return hasSpace(forClaims: new, on: node) ? nil : .noStorage
  }

  private func hasSpace(forClaims keys: [ObjectKey], on node: NodeState) -> Bool {
    var localBytes: Int64 = 0
    for case (let claim, .unbound(_, _, let capacity)) in claimStates where keys.contains(claim.key)
    {
      var bytes = claim.request.value
      if capacity.isLocal {
        guard requiresLocalSpace else { continue }
        localBytes = saturatingSum(localBytes, bytes)
        bytes = localBytes
      }
      if !capacity.hasCapacity(for: bytes, on: node) { return false }
    }
    return true
  }

  /// Returns the volume that each unbound claim would get on a node, with nil for a new volume.
  /// Returns nil if any claim would get none.
  func chooseVolumes(on node: NodeState) -> [(claim: VolumeClaim, volume: PersistentVolume?)]? {
    var choices: [(claim: VolumeClaim, volume: PersistentVolume?)] = []
    for case (let claim, .unbound(let volumes, let storage, _)) in claimStates {
      let volume = volumes.first { volume in
        volume.isReachable(from: node.meta) && !choices.contains { $0.volume?.name == volume.name }
      }
      guard volume != nil || storage.canProvision(on: node.meta) else { return nil }
      choices.append((claim, volume))
    }
    return choices
  }
}

extension PersistentVolume {
  /// Each current label, paired with its deprecated equivalent.
  private static let zoneLabels = ["zone", "region"].map {
    ["topology.kubernetes.io/\($0)", "failure-domain.beta.kubernetes.io/\($0)"]
  }

  /// The VolumeZone filter. A volume's label lists its zones, separated by `__`. A node without
  /// zone and region labels is assumed to be in a single-zone cluster.
  fileprivate func isInZone(of node: ObjectMeta) -> Bool {
    let labels = meta.labels
    guard !labels.isEmpty, Self.zoneLabels.joined().contains(where: { node.labels[$0] != nil })
    else { return true }
    return Self.zoneLabels.allSatisfy { names in
      guard let listed = labels[names[0]] ?? labels[names[1]] else { return true }
      guard let own = node.labels[names[0]] ?? node.labels[names[1]] else { return false }
      return listed.split(byte: "_").contains(own[...])
    }
  }
}
