import Base
import JSON
import Objects
import ReconcilerKit

/// Plans the next write for a local volume that has a PersistentVolume.
struct LocalVolumeSync {
  let volume: PersistentVolume
  let location: LocalVolumeID
  let operation: VolumeOperation
  let view: ClusterView
  let now: WallTime

  var plan: Plan {
    // Another finalizer may retain the object long after this provisioner is done.
    if volume.meta.isBeingDeleted, !hasFinalizer { return .nothing }
    if operation.desired?.deletesData == true { return awaitDeletion() }
    let claim = volume.claim(in: view)
    if let claim, claim.volumeName == volume.name {
      return recordOwner(of: claim) ?? retain(for: claim)
    }
    // A claim that was bound to the volume retains it, regardless of the `claimRef`.
    let referencingClaims = view.members(of: .claims(referencing: volume.name)).compactMap(
      VolumeClaim.init)
    if referencingClaims.contains(where: \.wasBound) { return retain(for: nil) }
    // The claim is checked directly, because the phase can be written by any client.
    let hasLostClaim = !volume.claimUID.isEmpty && claim?.volumeName.isEmpty != true
    if volume.reclaimPolicy == "Delete", !volume.claimUID.isEmpty,
      volume.meta.isBeingDeleted || hasLostClaim && volume.phase == "Released"
    {
      let owner = volume.meta.annotations[VolumeRecovery.ownerAnnotation]
      let desired = volume.claimKey.map {
        DesiredVolumeState.softDelete(claim: VolumeRecovery.identifier(ofClaim: $0, owner: owner))
      }
      return write([
        operation.setDesired(desired ?? .delete), .delete(volume.object, DeleteOptions()),
      ])
    }
    return volume.meta.isBeingDeleted ? write([finalizerRemoval]) : retain(for: nil)
  }

  private var hasFinalizer: Bool { volume.meta.finalizers.contains(LocalProvisioner.finalizer) }
  private var finalizerRemoval: Intent {
    .removingFinalizer(volume.object, named: LocalProvisioner.finalizer)
  }

  /// Waits for the node to delete the data, unless the Node was deleted. The entry remains in case
  /// that node returns.
  private func awaitDeletion() -> Plan {
    let node = location.nodeKey
    guard hasFinalizer else { return .nothing }
    if operation.outcome == .deleted { return write([finalizerRemoval]) }
    if view[node] == nil {
      return Plan([Step([finalizerRemoval], guards: [.absent(.object(node))])])
    }
    guard case .failed(let cause)? = operation.outcome else { return .nothing }
    return .recording([.warning(volume.object, "VolumeFailedDelete", cause)], in: view)
  }

  /// The namespace may no longer exist when the volume is deleted, so the volume records its UID.
  private func recordOwner(of claim: VolumeClaim) -> Plan? {
    guard let owner = claim.volumeOwner(in: view),
      owner != volume.meta.annotations[VolumeRecovery.ownerAnnotation]
    else { return nil }
    var updated = CoreV1.PersistentVolume(volume.object)
    updated.metadata.annotations[VolumeRecovery.ownerAnnotation] = owner
    let guards = [Guard.unchanged(claim.object), .unchangedOrAbsent(claim.namespaceKey, in: view)]
    return Plan([Step([.update(from: volume.object, to: updated.json)], guards: guards)])
  }

  private func retain(for claim: VolumeClaim?) -> Plan {
    let expandingClaim = claim?.needsExpansion == true ? claim : nil
    let capacity = max(volume.capacity, expandingClaim?.request ?? .zero)
    let desired = DesiredVolumeState.retain(bytes: max(capacity.value, 1))
    guard operation.desired == desired else {
      guard let expandingClaim else { return write([operation.setDesired(desired)]) }
      let text = "External resizer is resizing volume \(volume.name)"
      return write(
        [
          operation.setDesired(desired),
          expandingClaim.resizeStatus(condition: "Resizing", at: now),
        ],
        event: PlannedEvent(regarding: expandingClaim.object, reason: "Resizing", message: text))
    }
    switch operation.outcome {
    case .ready: return expandingClaim.map { completeExpansion($0, to: capacity) } ?? .nothing
    case .awaitsRestart: return expandingClaim.map(awaitRestart) ?? .nothing
    case .failed(let cause):
      let reason = expandingClaim == nil ? "VolumeConditionAbnormal" : "VolumeResizeFailed"
      return .recording([.warning(claim?.object ?? volume.object, reason, cause)], in: view)
    case .deleted, nil: return .nothing
    }
  }

  // MARK: - Expansion

  private func completeExpansion(_ claim: VolumeClaim, to capacity: Quantity) -> Plan {
    var updated = CoreV1.PersistentVolume(volume.object)
    updated.spec.capacity["storage"] = capacity
    let text =
      "MountVolume.NodeExpandVolume succeeded for volume \"\(volume.name)\" \(location.node)"
    return write(
      [
        .update(from: volume.object, to: updated.json),
        claim.resizeStatus(capacity: capacity, at: now),
      ],
      event: PlannedEvent(
        regarding: claim.object, reason: "FileSystemResizeSuccessful", message: text)
    )
  }

  private func awaitRestart(_ claim: VolumeClaim) -> Plan {
    let type = "FileSystemResizePending"
    guard claim.status.conditions[type] == nil else { return .nothing }
    let text =
      "Waiting for user to (re-)start a pod to finish file system resize of volume on node."
    return write(
      [claim.resizeStatus(condition: type, message: text, at: now)],
      event: PlannedEvent(
        regarding: claim.object, reason: "FileSystemResizeRequired",
        message: "Require file system resize of volume on node"))
  }

  private func write(_ intents: [Intent], event: PlannedEvent? = nil) -> Plan {
    let guards = [.unchanged(volume.object)] + volume.claimGuards(in: view)
    return Plan([Step(intents, guards: guards, event: event)])
  }
}
