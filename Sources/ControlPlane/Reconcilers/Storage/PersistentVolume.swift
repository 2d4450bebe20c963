import Base
import JSON
import Objects
import ReconcilerKit

/// A PersistentVolume, as the reconcilers of storage and the scheduler read it.
struct PersistentVolume {
  let object: StoredObject
  let name: String
  let spec: CoreV1.PersistentVolumeSpec
  let capacity: Quantity
  /// Nil if every node can reach the volume.
  private let nodes: [NodeTerm]?

  /// Marks a claim or a volume whose partner the cluster chose, and not a user.
  static let boundByControllerAnnotation = "pv.kubernetes.io/bound-by-controller"
  static let provisionerAnnotation = "pv.kubernetes.io/provisioned-by"

  /// Returns nil for an object of another kind.
  init?(_ object: StoredObject?) {
    guard let object, let key = object.objectKey, key.kind == .persistentVolume else { return nil }
    self.object = object
    name = key.name
    spec = CoreV1.PersistentVolume(object).spec
    capacity = spec.capacity["storage"] ?? .zero
    nodes = spec.nodeAffinity?.required?.nodeSelectorTerms.map(NodeTerm.init)
  }

  /// Returns the volumes that any claim may take.
  static func free(in view: ClusterView) -> [PersistentVolume] {
    view.members(of: .freeVolumes).compactMap(PersistentVolume.init)
  }

  var meta: ObjectMeta { object.meta }
  var phase: String { CoreV1.PersistentVolume(object).status.phase }
  var className: String { meta.annotations[StorageClass.betaAnnotation] ?? spec.storageClassName }
  var reclaimPolicy: String { spec.persistentVolumeReclaimPolicy }
  var provisioner: String? { meta.annotations[Self.provisionerAnnotation] }
  var isFree: Bool { spec.claimRef == nil }
  var claimKey: ObjectKey? { spec.claimRef.flatMap(ObjectKey.init(claim:)) }
  /// Empty if the volume is free, or is reserved for any claim of a given name.
  var claimUID: String { spec.claimRef?.uid ?? "" }
  private var accessModes: [String] { spec.accessModes }

  /// A claim gets the least that will do: the fewest access modes, and of those the least room.
  var fitRank: (Int, Quantity) { (accessModes.count, capacity) }

  func isReachable(from node: ObjectMeta) -> Bool { nodes?.contains { $0.matches(node) } ?? true }

  /// A reference with another uid is to an earlier claim of that name, whose data this is.
  func isReserved(for claim: VolumeClaim) -> Bool {
    claimKey == claim.key && (claimUID.isEmpty || claimUID == claim.meta.uid)
  }

  /// Returns the claim that the volume is reserved for, if that still exists.
  func claim(in view: ClusterView) -> VolumeClaim? {
    claimKey.flatMap { VolumeClaim(view[$0]) }.flatMap { isReserved(for: $0) ? $0 : nil }
  }

  /// Makes a step depend on the claim being, or not being, as the view has it.
  func claimGuards(in view: ClusterView) -> [Guard] {
    claimKey.map { [.unchangedOrAbsent($0, in: view)] } ?? []
  }

  /// Says in Kubernetes' words why the volume is not what the claim asks for.
  func mismatch(with claim: VolumeClaim, ignoringClass: Bool = false) -> String? {
    if meta.isBeingDeleted { return "the volume is marked for deletion \"\(name)\"" }
    if capacity < claim.request { return "requested PV is too small" }
    if !ignoringClass, className != claim.className ?? "" {
      return "storageClassName does not match"
    }
    if spec.volumeAttributesClassName ?? "" != claim.spec.volumeAttributesClassName ?? "" {
      return "volumeAttributesClassName does not match"
    }
    if spec.volumeMode != claim.spec.volumeMode { return "incompatible volumeMode" }
    return claim.accessModes.allSatisfy(accessModes.contains) ? nil : "incompatible accessMode"
  }

  // MARK: - Writes

  /// Returns the write that makes the volume the claim's; nil if it is that already.
  func reservation(for claim: VolumeClaim) -> Intent? {
    guard isFree || claimUID != claim.meta.uid else { return nil }
    var updated = CoreV1.PersistentVolume(object)
    updated.spec.claimRef = claim.reference
    if isFree { updated.metadata.annotations[Self.boundByControllerAnnotation] = "yes" }
    return .update(from: object, to: updated.json)
  }

  /// Returns the write that puts the volume into a phase; nil if it is in it.
  func transition(to phase: String, message: String? = nil, at now: WallTime) -> Intent? {
    guard phase != self.phase else { return nil }
    var updated = CoreV1.PersistentVolume(object)
    updated.status.phase = phase
    updated.status.message = message ?? ""
    updated.status.lastPhaseTransitionTime = now
    return .updateStatus(from: object, to: updated.json)
  }
}
