import Base
import JSON
import Objects
import ReconcilerKit

/// Plans the next write for a local volume that has a PersistentVolume.
struct LocalVolumeSyncPlanner {
  let volume: PersistentVolume
  let location: LocalVolumeID
  let operation: NodeVolumeOperation
  let view: ClusterView
  let now: WallTime

  var plan: ReconcilePlan {
    // Another finalizer may retain the object long after this provisioner is done.
    if volume.meta.isBeingDeleted, !hasFinalizer { return .nothing }
    if operation.desired?.deletesData == true { return planDeletion() }
    let claim = volume.reservingClaim(in: view)
    if let claim, claim.volumeName == volume.name {
      return planOwnerUpdate(of: claim) ?? planSizeSync(for: claim)
    }
    // Keep the volume while a claim that was bound to it exists, regardless of the volume's
    // `claimRef`.
    let referencingClaims = view.members(of: .claims(referencing: volume.name)).compactMap(
      VolumeClaim.init)
    if referencingClaims.contains(where: \.wasBound) { return planSizeSync(for: nil) }
    // The claim is checked directly, because the phase can be written by any client.
    let hasLostClaim = !volume.claimUID.isEmpty && claim?.volumeName.isEmpty != true
    if volume.reclaimPolicy == "Delete", !volume.claimUID.isEmpty,
      volume.meta.isBeingDeleted || hasLostClaim && volume.phase == "Released"
    {
      let owner = volume.meta.annotations[VolumeRecoveryConstants.ownerAnnotation]
      let isFinal = volume.meta.annotations[LocalProvisioner.skipRecoveryAnnotation] == "true"
      let desired = (isFinal ? nil : volume.claimKey).map {
        DesiredVolumeState.softDelete(
          claim: VolumeRecoveryConstants.identifier(ofClaim: $0, owner: owner))
      }
      return planGuardedWrites([
        operation.desiredStateIntent(desired ?? .delete), .delete(volume.object),
      ])
    }
    return volume.meta.isBeingDeleted
      ? planGuardedWrites([finalizerRemoval]) : planSizeSync(for: nil)
  }

  private var hasFinalizer: Bool { volume.meta.finalizers.contains(LocalProvisioner.finalizer) }
  private var finalizerRemoval: WriteIntent {
    .removingFinalizer(volume.object, named: LocalProvisioner.finalizer)
  }

  /// Waits for the node to delete the data, unless the Node was deleted. The entry remains in case
  /// that node returns.
  private func planDeletion() -> ReconcilePlan {
    let node = location.nodeKey
    guard hasFinalizer else { return .nothing }
    if operation.outcome == .deleted { return planGuardedWrites([finalizerRemoval]) }
    if view[node] == nil {
      return .singleWrite(finalizerRemoval, guards: [.absent(.object(node))])
    }
    guard case .failed(let cause)? = operation.outcome else { return .nothing }
    return .recordingEvents([.warning(volume.object, "VolumeFailedDelete", cause)], in: view)
  }

  /// The namespace may no longer exist when the volume is deleted, so the volume records its UID.
  private func planOwnerUpdate(of claim: VolumeClaim) -> ReconcilePlan? {
    guard let owner = claim.volumeOwnerUID(in: view),
      owner != volume.meta.annotations[VolumeRecoveryConstants.ownerAnnotation]
    else { return nil }
    var updated = CoreV1.PersistentVolume(volume.object)
    updated.metadata.annotations[VolumeRecoveryConstants.ownerAnnotation] = owner
    let guards = [
      StepPrecondition.unchanged(claim.object), .unchangedOrAbsent(claim.namespaceKey, in: view),
    ]
    return .singleWrite(.update(from: volume.object, to: updated.json), guards: guards)
  }

  private func planSizeSync(for claim: VolumeClaim?) -> ReconcilePlan {
    let expandingClaim = claim?.needsExpansion == true ? claim : nil
    let capacity = max(volume.capacity, expandingClaim?.request ?? .zero)
    let desired = DesiredVolumeState.retain(bytes: max(capacity.value, 1))
    guard operation.desired == desired else {
      guard let expandingClaim else {
        return planGuardedWrites([operation.desiredStateIntent(desired)])
      }
      let text = "External resizer is resizing volume \(volume.name)"
      return planGuardedWrites(
        [
          operation.desiredStateIntent(desired),
          expandingClaim.resizeStatusIntent(condition: "Resizing", at: now),
        ], event: .normal(expandingClaim.object, "Resizing", text))
    }
    switch operation.outcome {
    case .ready: return expandingClaim.map { planExpansionCompletion($0, to: capacity) } ?? .nothing
    case .awaitsRestart: return expandingClaim.map(planResizePendingCondition) ?? .nothing
    case .failed(let cause), .expansionRefused(let cause, _):
      let reason = expandingClaim == nil ? "VolumeConditionAbnormal" : "VolumeResizeFailed"
      return .recordingEvents([.warning(claim?.object ?? volume.object, reason, cause)], in: view)
    case .deleted, nil: return .nothing
    }
  }

  // MARK: - Expansion

  private func planExpansionCompletion(_ claim: VolumeClaim, to capacity: Quantity) -> ReconcilePlan
  {
    var updated = CoreV1.PersistentVolume(volume.object)
    updated.spec.capacity["storage"] = capacity
    let text =
      "MountVolume.NodeExpandVolume succeeded for volume \"\(volume.name)\" \(location.node)"
    return planGuardedWrites(
      [
        .update(from: volume.object, to: updated.json),
        claim.resizeStatusIntent(capacity: capacity, at: now),
      ],
      event: .normal(claim.object, "FileSystemResizeSuccessful", text))
  }

  private func planResizePendingCondition(_ claim: VolumeClaim) -> ReconcilePlan {
    let type = "FileSystemResizePending"
    guard claim.status.conditions[type] == nil else { return .nothing }
    let text =
      "Waiting for user to (re-)start a pod to finish file system resize of volume on node."
    return planGuardedWrites(
      [claim.resizeStatusIntent(condition: type, message: text, at: now)],
      event: .normal(
        claim.object, "FileSystemResizeRequired", "Require file system resize of volume on node"))
  }

  private func planGuardedWrites(_ intents: [WriteIntent], event: PlannedEvent? = nil)
    -> ReconcilePlan
  {
    let guards = [.unchanged(volume.object)] + volume.claimPreconditions(in: view)
    return ReconcilePlan([WriteStep(intents, guards: guards, event: event)])
  }
}
