import Base
import JSON
import Objects
import ReconcilerKit

/// A PersistentVolume, with the fields that the storage reconcilers and the scheduler need.
struct PersistentVolume {
  let object: StoredObject
  let name: String
  let spec: CoreV1.PersistentVolumeSpec
  let capacity: Quantity
  /// Nil if every node can reach the volume.
  private let nodes: [ParsedNodeSelectorTerm]?

  /// Marks a claim or volume whose binding was chosen by the controller, not by a user.
  static let boundByControllerAnnotation = "pv.kubernetes.io/bound-by-controller"
  static let provisionerAnnotation = "pv.kubernetes.io/provisioned-by"

  init?(_ object: StoredObject?) {
    guard let object, let key = object.objectKey, key.kind == .persistentVolume else { return nil }
    self.object = object
    name = key.name
    spec = CoreV1.PersistentVolume(object).spec
    capacity = spec.capacity["storage"] ?? .zero
    nodes = spec.nodeAffinity?.required?.nodeSelectorTerms.map(ParsedNodeSelectorTerm.init)
  }

  static func unreservedVolumes(in view: ClusterView) -> [PersistentVolume] {
    view.members(of: .freeVolumes).compactMap(PersistentVolume.init)
  }

  var meta: ObjectMeta { object.meta }
  var phase: String { CoreV1.PersistentVolume(object).status.phase }
  var className: String { meta.annotations[StorageClass.betaAnnotation] ?? spec.storageClassName }
  var reclaimPolicy: String { spec.persistentVolumeReclaimPolicy }
  var provisioner: String? { meta.annotations[Self.provisionerAnnotation] }
  var isFree: Bool { spec.claimRef == nil }
  var claimKey: ObjectKey? { spec.claimRef.flatMap(ObjectKey.init(claim:)) }
  /// The uid in `claimRef`. Empty if the volume is free, or is reserved by claim name only.
  var claimUID: String { spec.claimRef?.uid ?? "" }
  private var accessModes: [String] { spec.accessModes }

  /// The sort key for the best fit: the fewest access modes, then the smallest capacity.
  var fitRank: (Int, Quantity) { (accessModes.count, capacity) }

  func isReachable(from node: ObjectMeta) -> Bool { nodes?.contains { $0.matches(node) } ?? true }

  /// A reference with another uid belongs to an earlier claim of that name.
  func isReserved(for claim: VolumeClaim) -> Bool {
    claimKey == claim.key && (claimUID.isEmpty || claimUID == claim.meta.uid)
  }

  /// Returns the claim that the volume is reserved for, if that still exists.
  func reservingClaim(in view: ClusterView) -> VolumeClaim? {
    claimKey.flatMap { VolumeClaim(view[$0]) }.flatMap { isReserved(for: $0) ? $0 : nil }
  }

  func claimPreconditions(in view: ClusterView) -> [StepPrecondition] {
    claimKey.map { [.unchangedOrAbsent($0, in: view)] } ?? []
  }

  /// Returns Kubernetes' message for why the volume does not satisfy the claim, or nil if it does.
  func mismatchMessage(with claim: VolumeClaim, ignoringClass: Bool = false) -> String? {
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

  func reserveIntent(for claim: VolumeClaim) -> WriteIntent? {
    guard isFree || claimUID != claim.meta.uid else { return nil }
    var updated = CoreV1.PersistentVolume(object)
    updated.spec.claimRef = claim.reference
    if isFree { updated.metadata.annotations[Self.boundByControllerAnnotation] = "yes" }
    return .update(from: object, to: updated.json)
  }

  func phaseUpdateIntent(to phase: String, message: String? = nil, at now: WallTime) -> WriteIntent?
  {
    guard phase != self.phase else { return nil }
    var updated = CoreV1.PersistentVolume(object)
    updated.status.phase = phase
    updated.status.message = message ?? ""
    updated.status.lastPhaseTransitionTime = now
    return .updateStatus(from: object, to: updated.json)
  }
}
