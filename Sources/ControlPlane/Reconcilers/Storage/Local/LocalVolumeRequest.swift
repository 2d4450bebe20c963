import JSON
import Objects
import ReconcilerKit

/// A claim's request for a new local volume.
struct LocalVolumeRequest {
  let claim: VolumeClaim
  let storage: StorageClass
  /// Whether the volume should be a plain directory, without a size limit.
  var isUnlimited = false
  /// The `VolumeRecoveryConstants.ownerUID` of the claim's namespace.
  var owner: String?

  /// The annotation of a PersistentVolume with the reason why it is a plain directory.
  static let unlimitedAnnotation = "keelson.dev/size-not-enforced"
  /// A smaller file system would consist mostly of its journal.
  private static let capacityMin = Quantity(16 << 20, format: .binarySI)
  private static let hostLabel = "kubernetes.io/hostname"

  var capacity: Quantity { max(claim.request, Self.capacityMin) }

  /// The desired state that creates the volume, either empty or from a deleted one.
  var desiredState: DesiredVolumeState {
    guard let source = claim.meta.annotations[VolumeRecoveryConstants.annotation] else {
      return .create(bytes: isUnlimited ? DesiredVolumeState.unlimitedBytes : capacity.value)
    }
    return .recover(
      bytes: capacity.value, from: source,
      claim: VolumeRecoveryConstants.identifier(ofClaim: claim.key, owner: owner))
  }

  /// The reason why a local volume cannot satisfy the PVC and its StorageClass.
  var rejectionReason: String? {
    if claim.selectedNode == nil {
      return "a local volume is created on its pod's node, so the StorageClass needs "
        + "volumeBindingMode: WaitForFirstConsumer"
    }
    return unsupportedFeature
  }

  /// The reason why a local volume cannot satisfy the PVC on any node.
  var unsupportedFeature: String? {
    if claim.accessModes.contains(where: { $0 != "ReadWriteOnce" && $0 != "ReadWriteOncePod" }) {
      return
        "a local volume is accessible from one node only; use ReadWriteOnce or ReadWriteOncePod, "
        + "or use NFS or a CSI driver"
    }
    if claim.spec.volumeMode == "Block" { return "volumeMode: Block is not supported" }
    if claim.spec.selector != nil { return "the PVC's spec.selector is not supported" }
    if claim.spec.dataSourceRef != nil { return "the PVC's spec.dataSourceRef is not supported" }
    if claim.spec.volumeAttributesClassName ?? "" != "" {
      return "the PVC's spec.volumeAttributesClassName is not supported"
    }
    if !storage.fields.parameters.isEmpty { return "StorageClass parameters are not supported" }
    return storage.fields.mountOptions.isEmpty ? nil : "StorageClass mountOptions are not supported"
  }

  /// Returns whether the claim's volume has been requested from a provisioner, which may still
  /// create it.
  static func isInProgress(for claim: VolumeClaim, in view: ClusterView) -> Bool {
    guard claim.selectedNode != nil, let storage = claim.storageClass(in: view) else {
      return false
    }
    return storage.provisioner != LocalProvisioner.identity
      || LocalVolumeRequest(claim: claim, storage: storage).rejectionReason == nil
  }

  func makeFailureEvent(_ cause: String) -> PlannedEvent {
    .warning(
      claim.object, "ProvisioningFailed",
      "failed to provision volume with StorageClass \"\(storage.object.meta.name)\": \(cause)")
  }

  /// Returns the PersistentVolume for the volume that a node has created at `path`.
  func makePersistentVolume(
    named name: String, at path: String, on node: ObjectMeta, unlimitedBecause reason: String?
  ) -> JSONObject {
    var volume = CoreV1.PersistentVolume.empty
    volume.metadata = MetaV1.ObjectMeta {
      ($0.name, $0.finalizers) = (name, [LocalProvisioner.finalizer])
      $0.annotations[PersistentVolume.provisionerAnnotation] = LocalProvisioner.identity
      $0.annotations[LocalProvisioner.nodeAnnotation] = node.name
      $0.annotations[Self.unlimitedAnnotation] = reason
      $0.annotations[VolumeRecoveryConstants.ownerAnnotation] = owner
    }
    volume.spec = CoreV1.PersistentVolumeSpec {
      $0.capacity["storage"] = capacity
      $0.local = .init { $0.path = path }
      ($0.accessModes, $0.claimRef) = (claim.accessModes, claim.reference)
      $0.persistentVolumeReclaimPolicy = storage.fields.reclaimPolicy ?? "Delete"
      $0.storageClassName = storage.object.meta.name
      $0.nodeAffinity = .init {
        $0.required = .init { $0.nodeSelectorTerms = [Self.nodeSelectorTerm(selecting: node)] }
      }
    }
    return volume.json
  }

  /// Returns the node selector term. Tools expect the hostname label, but it is only known to be
  /// unique if it equals the node's name.
  private static func nodeSelectorTerm(selecting node: ObjectMeta) -> CoreV1.NodeSelectorTerm {
    guard node.labels[hostLabel] == node.name else { return .init(nodeName: node.name) }
    return .init {
      $0.matchExpressions = [
        .init { ($0.key, $0.operator, $0.values) = (hostLabel, "In", [node.name]) }
      ]
    }
  }
}
