import Base
import JSON
import Objects
import ReconcilerKit

/// Decides the next write for one claim.
struct ClaimBinding {
  let claim: VolumeClaim
  let view: ClusterView
  let context: PlanContext

  var plan: Plan {
    // All volumes and classes that existed before the claim must be in the view.
    let createRevision = claim.object.createRevision
    guard view.syncedRevision >= createRevision else { return .waiting(for: createRevision) }
    guard !claim.volumeName.isEmpty else { return search() }
    guard let volume = PersistentVolume(view[claim.volumeKey]) else {
      return markLost(
        "ClaimLost", "Bound claim has lost its PersistentVolume. Data on the volume is lost!")
    }
    if volume.isReserved(for: claim) { return bind(to: volume) }
    if volume.isFree {
      guard !claim.wasBound, let mismatch = volume.mismatch(with: claim) else {
        return bind(to: volume)
      }
      return warn(
        "VolumeMismatch", "Cannot bind to requested volume \"\(volume.name)\": \(mismatch)")
    }
    guard claim.wasBound else {
      return warn("FailedBinding", "volume \"\(volume.name)\" already bound to a different claim.")
    }
    return markLost(
      "ClaimMisbound", "Two claims are bound to the same volume, this one is bound incorrectly")
  }

  // MARK: - Without a volume

  private func search() -> Plan {
    guard !claim.wasBound else {
      return markLost(
        "ClaimLost",
        "Bound claim has lost reference to PersistentVolume. Data on the volume is lost!")
    }
    guard !claim.meta.isBeingDeleted else { return .nothing }
    if let reserved = claim.reservedVolume(in: view) { return bind(to: reserved) }
    if canBindFreeVolumes, let best = bestFit { return bind(to: best) }
    return PendingClaim(claim: claim, view: view).plan
  }

  /// Returns whether this unbound claim's plan would bind it, now that this volume is free.
  func isBindable(given volume: PersistentVolume) -> Bool {
    !claim.wasBound && !claim.meta.isBeingDeleted && canBindFreeVolumes
      && !claim.matches(among: [volume]).isEmpty
  }

  /// Whether the binder may choose a volume. For WaitForFirstConsumer the scheduler chooses, unless
  /// provisioning was rejected.
  private var canBindFreeVolumes: Bool {
    claim.storageClass(in: view)?.waitsForConsumer != true
      || claim.selectedNode != nil && !VolumeRequest.isInProgress(for: claim, in: view)
  }

  /// The best matching volume. Ties are broken by a hash of the claim's key, so that concurrent
  /// claims do not all choose the same volume.
  private var bestFit: PersistentVolume? {
    let hash = Int(CRC32C.checksum(claim.object.keyBytes))
    if let exact = exactFit(startingAt: hash) { return exact }
    let matches = claim.matches(among: candidates)
    guard let first = matches.first else { return nil }
    let tiedCount = matches.count { $0.fitRank == first.fitRank }
    return matches[hash % tiedCount]
  }

  /// Returns a volume that offers exactly what the claim requests, if a short search finds one. No
  /// volume can fit better, so the others need not be compared.
  private func exactFit(startingAt offset: Int) -> PersistentVolume? {
    if context.plantedBug.is(.volumeBoundTwice) { return nil }
    let exactRank = (Set(claim.accessModes).count, claim.request)
    return view.sample(32, of: .freeVolumes, startingAt: offset).lazy
      .compactMap(PersistentVolume.init)
      .first { $0.fitRank == exactRank && !claim.matches(among: [$0]).isEmpty }
  }

  private var candidates: [PersistentVolume] {
    if context.plantedBug.is(.volumeBoundTwice) {
      return view.objects(.persistentVolume).compactMap(PersistentVolume.init)
    }
    return PersistentVolume.free(in: view)
  }

  // MARK: - With a volume

  private func bind(to volume: PersistentVolume) -> Plan {
    let references = [volume.reservation(for: claim), bindingUpdate(volume)].compactMap(\.self)
    let phases = [volume.transition(to: "Bound", at: context.now), status(with: volume)]
    let intents = references.isEmpty ? phases.compactMap(\.self) : references
    guard intents.isEmpty else {
      return Plan([Step(intents, guards: [.unchanged(claim.object), .unchanged(volume.object)])])
    }
    guard claim.needsExpansion, volume.provisioner != LocalProvisioner.identity else {
      return .nothing
    }
    let event = PlannedEvent(
      regarding: claim.object, reason: "ExternalExpanding",
      message: "waiting for an external controller to expand this PVC")
    return .recording([event], in: view)
  }

  private func bindingUpdate(_ volume: PersistentVolume) -> Intent? {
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
  private func status(with volume: PersistentVolume) -> Intent? {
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

  private func markLost(_ reason: String, _ message: String) -> Plan {
    guard claim.wasBound, claim.phase != "Lost" else { return .nothing }
    var updated = CoreV1.PersistentVolumeClaim(claim.object)
    (updated.status.phase, updated.status.accessModes, updated.status.capacity) = (
      "Lost", [], .empty
    )
    return Plan([
      Step(
        [.updateStatus(from: claim.object, to: updated.json)],
        guards: claim.volumeName.isEmpty ? [] : [.unchangedOrAbsent(claim.volumeKey, in: view)],
        event: .warning(claim.object, reason, message))
    ])
  }

  private func warn(_ reason: String, _ message: String) -> Plan {
    .recording([.warning(claim.object, reason, message)], in: view)
  }
}
