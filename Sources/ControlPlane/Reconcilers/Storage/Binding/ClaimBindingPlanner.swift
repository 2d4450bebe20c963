import Base
import JSON
import Objects
import ReconcilerKit

/// Decides the next write for one claim.
struct ClaimBindingPlanner {
  let claim: VolumeClaim
  let view: ClusterView
  let context: PlanContext

  var plan: ReconcilePlan {
    // All volumes and classes that existed before the claim must be in the cache.
    let createRevision = claim.object.createRevision
    guard view.syncedRevision >= createRevision else { return .waiting(for: createRevision) }
    guard !claim.volumeName.isEmpty else { return planVolumeSearch() }
    guard let volume = PersistentVolume(view[claim.volumeKey]) else {
      return planLostStatus(
        "ClaimLost", "Bound claim has lost its PersistentVolume. Data on the volume is lost!")
    }
    if volume.isReserved(for: claim) { return planBinding(to: volume) }
    if volume.isFree {
      guard !claim.wasBound, let mismatch = volume.mismatchMessage(with: claim) else {
        return planBinding(to: volume)
      }
      return planWarningEvent(
        "VolumeMismatch", "Cannot bind to requested volume \"\(volume.name)\": \(mismatch)")
    }
    guard claim.wasBound else {
      return planWarningEvent(
        "FailedBinding", "volume \"\(volume.name)\" already bound to a different claim.")
    }
    return planLostStatus(
      "ClaimMisbound", "Two claims are bound to the same volume, this one is bound incorrectly")
  }

  // MARK: - Without a volume

  private func planVolumeSearch() -> ReconcilePlan {
    guard !claim.wasBound else {
      return planLostStatus(
        "ClaimLost",
        "Bound claim has lost reference to PersistentVolume. Data on the volume is lost!")
    }
    guard !claim.meta.isBeingDeleted else { return .nothing }
    if let reserved = claim.reservedVolume(in: view) { return planBinding(to: reserved) }
    if canBindFreeVolumes, let best = bestFit { return planBinding(to: best) }
    return PendingClaimPlanner(claim: claim, view: view).plan
  }

  /// Returns whether this claim is waiting for a volume and can be bound to this free one.
  func isBindable(given volume: PersistentVolume) -> Bool {
    !claim.wasBound && !claim.meta.isBeingDeleted && canBindFreeVolumes
      && !claim.matchingVolumes(among: [volume]).isEmpty
  }

  /// Whether the binder may choose a volume. For WaitForFirstConsumer the scheduler chooses, unless
  /// provisioning was rejected.
  private var canBindFreeVolumes: Bool {
    claim.storageClass(in: view)?.waitsForConsumer != true
      || claim.selectedNode != nil && !LocalVolumeRequest.isInProgress(for: claim, in: view)
  }

  /// The best matching volume. Ties are broken by a hash of the claim's key, so that concurrent
  /// claims do not all choose the same volume.
  private var bestFit: PersistentVolume? {
    let hash = Int(CRC32C.checksum(claim.object.keyBytes))
    if let index = context.index as? FreeVolumeIndex, !context.plantedBug.is(.volumeBoundTwice) {
      return index.bestFit(for: claim, hash: hash, in: view)
    }
    let matches = claim.matchingVolumes(among: candidates)
    guard let first = matches.first else { return nil }
    let tiedCount = matches.count { $0.fitRank == first.fitRank }
    return matches[hash % tiedCount]
  }

  private var candidates: [PersistentVolume] {
    if context.plantedBug.is(.volumeBoundTwice) {
      return view.objects(.persistentVolume).compactMap(PersistentVolume.init)
    }
    return PersistentVolume.unreservedVolumes(in: view)
  }

  // MARK: - With a volume

  private func planBinding(to volume: PersistentVolume) -> ReconcilePlan {
    let references = [volume.reserveIntent(for: claim), bindClaimIntent(volume)].compactMap(\.self)
    let phases = [
      volume.phaseUpdateIntent(to: "Bound", at: context.now), statusUpdateIntent(with: volume),
    ]
    let intents = references.isEmpty ? phases.compactMap(\.self) : references
    guard intents.isEmpty else {
      return ReconcilePlan([
        WriteStep(intents, guards: [.unchanged(claim.object), .unchanged(volume.object)])
      ])
    }
    guard claim.needsExpansion, volume.provisioner != LocalProvisioner.identity else {
      return .nothing
    }
    let message = "waiting for an external controller to expand this PVC"
    return .recordingEvents([.normal(claim.object, "ExternalExpanding", message)], in: view)
  }

  private func bindClaimIntent(_ volume: PersistentVolume) -> WriteIntent? {
    guard !claim.wasBound else { return nil }
    var updated = CoreV1.PersistentVolumeClaim(claim.object)
    updated.metadata.annotations[VolumeClaim.completedAnnotation] = "yes"
    if claim.volumeName.isEmpty {
      updated.metadata.annotations[PersistentVolume.boundByControllerAnnotation] = "yes"
      updated.spec.volumeName = volume.name
    }
    return .update(from: claim.object, to: updated.json)
  }

  /// Returns the status update. The capacity is copied only once, and is later updated by the
  /// resizer.
  private func statusUpdateIntent(with volume: PersistentVolume) -> WriteIntent? {
    var updated = CoreV1.PersistentVolumeClaim(claim.object)
    updated.status.phase = "Bound"
    updated.status.accessModes = volume.spec.accessModes
    if claim.phase != "Bound" {
      updated.status.capacity = volume.spec.capacity
      updated.status.currentVolumeAttributesClassName = volume.spec.volumeAttributesClassName
    }
    return updated.status == claim.status
      ? nil : .updateStatus(from: claim.object, to: updated.json)
  }

  private func planLostStatus(_ reason: String, _ message: String) -> ReconcilePlan {
    guard claim.wasBound, claim.phase != "Lost" else { return .nothing }
    var updated = CoreV1.PersistentVolumeClaim(claim.object)
    updated.status.phase = "Lost"
    (updated.status.accessModes, updated.status.capacity) = ([], .empty)
    return .singleWrite(
      .updateStatus(from: claim.object, to: updated.json),
      guards: claim.volumeName.isEmpty ? [] : [.unchangedOrAbsent(claim.volumeKey, in: view)],
      event: .warning(claim.object, reason, message))
  }

  private func planWarningEvent(_ reason: String, _ message: String) -> ReconcilePlan {
    .recordingEvents([.warning(claim.object, reason, message)], in: view)
  }
}
