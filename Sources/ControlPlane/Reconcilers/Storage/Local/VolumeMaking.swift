import Objects
import ReconcilerKit

/// Decides the next write for a local volume that has no PersistentVolume.
struct VolumeMaking {
  let place: VolumePlace
  let operation: VolumeOperation
  let view: ClusterView

  var plan: Plan {
    switch operation.order {
    case .keep: write(operation.withdrawal)
    case .delete, .softDelete, .deleteIfEmpty:
      operation.outcome == .deleted ? write(operation.withdrawal) : request.map(pursue) ?? .nothing
    case .make, .recover: request.map(pursue) ?? abandon()
    case nil: request.map(pursue) ?? .nothing
    case .use, .release: .nothing
    }
  }

  /// Nil if no claim wants this volume on this node.
  private var request: VolumeRequest? {
    guard let claim = VolumeClaim(view.object(uid: place.claimUID)),
      VolumePlace(of: claim.object) == place, view[place.volumeKey] == nil,
      claim.meta.annotations[PendingClaim.provisionerAnnotation] == LocalProvisioner.identity,
      claim.volumeName.isEmpty, !claim.meta.isBeingDeleted,
      let storage = claim.storageClass(in: view), storage.provisioner == LocalProvisioner.identity
    else { return nil }
    var request = VolumeRequest(claim: claim, storage: storage, owner: claim.volumeOwner(in: view))
    // A quota may arrive while the node works, and the result must match the order that it got.
    if case .make(let bytes) = operation.order {
      request.isUnlimited = bytes == VolumeOrder.unlimitedBytes
    } else if claim.meta.annotations[VolumeOrder.unlimitedAnnotation] == "true" {
      request.isUnlimited = [.resourceQuota, .limitRange].allSatisfy {
        view.count(of: $0, in: claim.key.namespace) == 0
      }
    }
    return request.refusal == nil ? request : nil
  }

  private func pursue(_ request: VolumeRequest) -> Plan {
    let claim = request.claim
    guard let node = view[place.nodeKey] else { return reschedule(request, because: "not found") }
    if operation.order?.deletesData == true || operation.order == .deleteIfEmpty { return .nothing }
    let bytes = request.capacity.value
    guard operation.order == request.order else {
      let note = EventNote(
        regarding: claim.object, reason: "Provisioning",
        message: "External provisioner is provisioning volume for claim "
          + "\"\(claim.key.namespace)/\(claim.key.name)\"")
      return write([operation.give(request.order)], event: note)
    }
    // Until the taint has followed the condition, the scheduler could choose this node again.
    let isTainted =
      node.node?.taints.contains { $0.key == "node.kubernetes.io/unreachable" } == true
    if node.node?.isReady != true, isTainted, view[.heartbeat(place.node)] == nil {
      return reschedule(request, because: "is not responding")
    }
    switch operation.outcome {
    case .ready(let path, let reason):
      let volume = request.volume(
        named: place.name, at: path, on: node.meta, unlimitedBecause: reason)
      return write(
        [.create(.persistentVolume, volume), operation.give(.keep(bytes: bytes))],
        event: success(claim, unlimitedBecause: request.isUnlimited ? nil : reason))
    case .failed(let cause): return .telling([request.failure(cause)], in: view)
    case .awaitsRestart, .deleted, nil: return .nothing
    }
  }

  private func success(_ claim: VolumeClaim, unlimitedBecause reason: String?) -> EventNote {
    let caveat = reason.map { " as a plain directory, whose size is not enforced: \($0)" }
    return EventNote(
      regarding: claim.object, type: caveat == nil ? .normal : .warning,
      reason: "ProvisioningSucceeded",
      message: "Successfully provisioned volume \(place.name)\(caveat ?? "")")
  }

  /// Without the annotation the scheduler chooses again. If it insists on a silent node, the claim
  /// waits behind the order to delete, so the two do not go round in circles.
  private func reschedule(_ request: VolumeRequest, because state: String) -> Plan {
    // No other node has the data.
    if case .recover = request.order {
      return .telling([request.failure("node \"\(place.node)\" \(state)")], in: view)
    }
    var updated = CoreV1.PersistentVolumeClaim(request.claim.object)
    updated.metadata.annotations[VolumeClaim.selectedNodeAnnotation] = nil
    var intents: [Intent] = [.update(from: request.claim.object, to: updated.json)]
    if case .make = operation.order { intents.append(operation.give(.deleteIfEmpty)) }
    return Plan([
      Step(
        intents, guards: [.asSeen(place.nodeKey, in: view), .absent(.object(place.volumeKey))],
        event: request.failure("node \"\(place.node)\" \(state)"))
    ])
  }

  /// Only a view that is as new as the order can say that its claim no longer wants it.
  private func abandon() -> Plan {
    guard view.unreadableObjects(.persistentVolumeClaim).isEmpty else { return .nothing }
    let ordered = operation.entry?.modRevision ?? 0
    return view.reached < ordered ? .waiting(for: ordered) : write([operation.give(.deleteIfEmpty)])
  }

  /// The step depends on the claim that its event is about, and on that claim's namespace.
  private func write(_ intents: [Intent], event: EventNote? = nil) -> Plan {
    let claim = VolumeClaim(event?.regarding).map {
      [Guard.unchanged($0.object), .asSeen($0.namespaceKey, in: view)]
    }
    let guards = (claim ?? []) + [.asSeen(place.volumeKey, in: view)]
    return Plan([Step(intents, guards: guards, event: event)])
  }
}
