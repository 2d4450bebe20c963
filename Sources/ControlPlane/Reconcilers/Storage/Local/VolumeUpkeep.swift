import Base
import JSON
import Objects
import ReconcilerKit

/// Decides the next write for a local volume that has its PersistentVolume.
struct VolumeUpkeep {
  let volume: PersistentVolume
  let place: VolumePlace
  let operation: VolumeOperation
  let view: ClusterView
  let now: WallTime

  var plan: Plan {
    // Another's finalizer may hold the object long after all is done here.
    if volume.meta.isBeingDeleted, !isHeld { return .nothing }
    if operation.order?.deletesData == true { return awaitDeletion() }
    let claim = volume.claim(in: view)
    if let claim, claim.volumeName == volume.name {
      return recordOwner(of: claim) ?? keep(for: claim)
    }
    // A claim that has been bound to the volume keeps it, whatever has become of the `claimRef`.
    let holders = view.members(of: .claims(naming: volume.name)).compactMap(VolumeClaim.init)
    if holders.contains(where: \.wasBound) { return keep(for: nil) }
    // The claim itself is asked, because anybody may write a phase.
    let hasLostClaim = !volume.claimUID.isEmpty && claim?.volumeName.isEmpty != true
    if volume.reclaimPolicy == "Delete", !volume.claimUID.isEmpty,
      volume.meta.isBeingDeleted || hasLostClaim && volume.phase == "Released"
    {
      let owner = volume.meta.annotations[VolumeRecovery.ownerAnnotation]
      let order = volume.claimKey.map {
        VolumeOrder.softDelete(claim: VolumeRecovery.identifier(ofClaim: $0, owner: owner))
      }
      return write([operation.give(order ?? .delete), .delete(volume.object, DeleteOptions())])
    }
    return volume.meta.isBeingDeleted ? write([letGo]) : keep(for: nil)
  }

  private var isHeld: Bool { volume.meta.finalizers.contains(LocalProvisioner.finalizer) }
  private var letGo: Intent { .free(volume.object, of: LocalProvisioner.finalizer) }

  /// Nobody waits for a node that was deleted. Its order stays, in case it comes back.
  private func awaitDeletion() -> Plan {
    let node = place.nodeKey
    guard isHeld else { return .nothing }
    if operation.outcome == .deleted { return write([letGo]) }
    if view[node] == nil { return Plan([Step([letGo], guards: [.absent(.object(node))])]) }
    guard case .failed(let cause)? = operation.outcome else { return .nothing }
    return .telling([.warning(volume.object, "VolumeFailedDelete", cause)], in: view)
  }

  /// The namespace may no longer exist when the volume is deleted, so the volume records its UID.
  private func recordOwner(of claim: VolumeClaim) -> Plan? {
    guard let owner = claim.volumeOwner(in: view),
      owner != volume.meta.annotations[VolumeRecovery.ownerAnnotation]
    else { return nil }
    var updated = CoreV1.PersistentVolume(volume.object)
    updated.metadata.annotations[VolumeRecovery.ownerAnnotation] = owner
    let guards = [Guard.unchanged(claim.object), .asSeen(claim.namespaceKey, in: view)]
    return Plan([Step([.update(from: volume.object, to: updated.json)], guards: guards)])
  }

  private func keep(for claim: VolumeClaim?) -> Plan {
    let growing = claim?.wantsToGrow == true ? claim : nil
    let capacity = max(volume.capacity, growing?.request ?? .zero)
    let order = VolumeOrder.keep(bytes: max(capacity.value, 1))
    guard operation.order == order else {
      guard let growing else { return write([operation.give(order)]) }
      let text = "External resizer is resizing volume \(volume.name)"
      return write(
        [operation.give(order), growing.resizeStatus(condition: "Resizing", at: now)],
        event: EventNote(regarding: growing.object, reason: "Resizing", message: text))
    }
    switch operation.outcome {
    case .ready: return growing.map { grown($0, to: capacity) } ?? .nothing
    case .awaitsRestart: return growing.map(awaitRestart) ?? .nothing
    case .failed(let cause):
      let reason = growing == nil ? "VolumeConditionAbnormal" : "VolumeResizeFailed"
      return .telling([.warning(claim?.object ?? volume.object, reason, cause)], in: view)
    case .deleted, nil: return .nothing
    }
  }

  // MARK: - Growth

  private func grown(_ claim: VolumeClaim, to capacity: Quantity) -> Plan {
    var updated = CoreV1.PersistentVolume(volume.object)
    updated.spec.capacity["storage"] = capacity
    let text =
      "MountVolume.NodeExpandVolume succeeded for volume \"\(volume.name)\" \(place.node)"
    return write(
      [
        .update(from: volume.object, to: updated.json),
        claim.resizeStatus(capacity: capacity, at: now),
      ],
      event: EventNote(regarding: claim.object, reason: "FileSystemResizeSuccessful", message: text)
    )
  }

  private func awaitRestart(_ claim: VolumeClaim) -> Plan {
    let type = "FileSystemResizePending"
    guard claim.status.conditions[type] == nil else { return .nothing }
    let text =
      "Waiting for user to (re-)start a pod to finish file system resize of volume on node."
    return write(
      [claim.resizeStatus(condition: type, message: text, at: now)],
      event: EventNote(
        regarding: claim.object, reason: "FileSystemResizeRequired",
        message: "Require file system resize of volume on node"))
  }

  private func write(_ intents: [Intent], event: EventNote? = nil) -> Plan {
    let guards = [.unchanged(volume.object)] + volume.claimGuards(in: view)
    return Plan([Step(intents, guards: guards, event: event)])
  }
}
