import Base
import JSON
import Objects
import ReconcilerKit

/// One CSI volume on one node. The node's desired volume entry records the phase:
///
///     no entry --> attaching --> in use <--> releasing --> detaching --> no entry
///                      \---------------------------------------^
///
/// A volume is detached only after the node has confirmed that it is unmounted, or after an
/// administrator has deleted the Node or marked it as out of service. No timeout forces a detach.
struct NodeVolumeAttachment {
  let node: String
  let users: [ConsumerPod]
  let phase: Phase?
  private let id: CSIVolumeID
  private let name: String
  private let operation: NodeVolumeOperation
  /// Whether the driver has an attach step.
  private let requiresAttach: Bool
  private let view: ClusterView

  /// The desired volume field that keeps `requiresAttach` in case the CSIDriver is deleted.
  static let attachesField = "attaches"

  enum Phase: String {
    case attaching, inUse, releasing, detaching

    init?(_ desired: StoredObject?) {
      self.init(rawValue: desired?.json["phase"]?.string ?? "")
    }
  }

  /// A pod on the node that needs the volume.
  struct ConsumerPod {
    let pod: StoredObject
    let claim: VolumeClaim
    let volume: PersistentVolume

    /// The volume's new size, if the external-resizer has left the rest of a resize to the nodes.
    var expandedBytes: Int64? {
      claim.status.conditions["FileSystemResizePending"] != nil
        && volume.capacity > claim.status.capacity["storage"] ?? .zero ? volume.capacity.value : nil
    }
  }

  init(of id: CSIVolumeID, to node: String, users: [ConsumerPod], in view: ClusterView) {
    (self.id, self.node, self.users, self.view) = (id, node, users, view)
    name = id.attachmentName(node: node)
    operation = NodeVolumeOperation(node: node, name: name, view: view)
    phase = Phase(operation.entry)
    let driver = view[ObjectKey(.csiDriver, name: id.driver)].map { StorageV1.CSIDriver($0).spec }
    let required = driver?.attachRequired ?? true
    // Do not use the recorded value while attaching, because a pod can be created before the
    // CSIDriver that disables the attach step.
    let recorded = phase == .attaching ? nil : operation.entry?.json[Self.attachesField]?.bool
    requiresAttach = recorded ?? required
  }

  private var attachmentKey: ObjectKey { ObjectKey(.volumeAttachment, name: name) }
  private var attachment: StoredObject? { view[attachmentKey] }
  private var status: StorageV1.VolumeAttachmentStatus? {
    attachment.map { StorageV1.VolumeAttachment($0).status }
  }

  /// Whether the volume must not be attached to another node at the same time.
  var isExclusive: Bool {
    requiresAttach
      && users.contains { user in
        !user.volume.spec.accessModes.contains { $0 == "ReadWriteMany" || $0 == "ReadOnlyMany" }
      }
  }

  var isApplied: Bool {
    if case .ready? = operation.outcome { true } else { false }
  }

  var nextStep: WriteStep? {
    guard let user = users.first, phase != .detaching else { return stepTowardDetached }
    guard requiresAttach else { return allowMountStep(for: user) }
    guard let attachment else {
      let creation = WriteIntent.create(.volumeAttachment, newAttachment(of: user.volume))
      return WriteStep(
        (phase == nil ? [desiredVolumeIntent(.attaching, .release)] : []) + [creation])
    }
    guard status?.attached == true, !attachment.meta.isBeingDeleted else {
      return phase == nil ? WriteStep([desiredVolumeIntent(.attaching, .release)]) : nil
    }
    var step = allowMountStep(for: user)
    step?.preconditions.append(.unchanged(attachment))
    if phase == .attaching {
      step?.event = PlannedEvent.normal(
        user.pod, "SuccessfulAttachVolume",
        "AttachVolume.Attach succeeded for volume \"\(user.volume.name)\"")
    }
    return step
  }

  private var stepTowardDetached: WriteStep? {
    switch phase {
    case nil: return nil
    case .inUse: return WriteStep([desiredVolumeIntent(.releasing, .release)])
    case .attaching: return WriteStep([desiredVolumeIntent(.detaching, .release)])
    case .releasing:
      if operation.outcome == .deleted {
        return WriteStep([desiredVolumeIntent(.detaching, .release)])
      }
      let key = ObjectKey(.node, name: node)
      guard view[key].map(PodGarbageCollector.isOutOfService) ?? !view.isUnreadable(.object(key))
      else { return nil }
      return WriteStep(
        [desiredVolumeIntent(.detaching, .release)], guards: [.unchangedOrAbsent(key, in: view)])
    case .detaching:
      guard let attachment else {
        return WriteStep(operation.removalIntents, guards: [.absent(.object(attachmentKey))])
      }
      return attachment.meta.isBeingDeleted ? nil : WriteStep([.delete(attachment)])
    }
  }

  /// Returns the write that lets the node mount the volume, or nil if the entry is up to date.
  private func allowMountStep(for user: ConsumerPod) -> WriteStep? {
    let desired = DesiredVolumeState.use(
      .init(
        accessMode: user.volume.spec.accessModes.first ?? "",
        publishContext: status?.attachmentMetadata.dictionary ?? [:],
        expandedBytes: user.expandedBytes))
    return desired == operation.desired ? nil : WriteStep([desiredVolumeIntent(.inUse, desired)])
  }

  private func desiredVolumeIntent(_ phase: Phase, _ desired: DesiredVolumeState) -> WriteIntent {
    var value = desired.json
    value["volume"] = .string(id.uniqueName)
    value["phase"] = .string(phase.rawValue)
    value[Self.attachesField] = .bool(requiresAttach)
    return .put(operation.desiredKey, value, from: operation.entry)
  }

  private func newAttachment(of volume: PersistentVolume) -> JSONObject {
    StorageV1.VolumeAttachment {
      $0.metadata.name = name
      ($0.spec.attacher, $0.spec.nodeName) = (id.driver, node)
      $0.spec.source.persistentVolumeName = volume.name
    }.json
  }

  // MARK: - Events

  var failures: [PlannedEvent] {
    if let error = status?.attachError?.message ?? status?.detachError?.message {
      let verb = status?.attachError == nil ? "DetachVolume.Detach" : "AttachVolume.Attach"
      return waitingPodWarnings("FailedAttachVolume") {
        "\(verb) failed for volume \"\($0)\" : \(error)"
      }
    }
    guard phase == .inUse, case .failed(let cause)? = operation.outcome else { return [] }
    return users.prefix(1).map { .warning($0.claim.object, "VolumeResizeFailed", cause) }
  }

  /// Returns a warning for each waiting pod. `message` receives the PersistentVolume's name.
  func waitingPodWarnings(_ reason: String, _ message: (String) -> String) -> [PlannedEvent] {
    users.map { .warning($0.pod, reason, message($0.volume.name)) }
  }
}
