import JSON
import ObjectRules
import Objects
import ReconcilerKit

/// Handles a claim without a matching volume: sets the default class, passes it to its provisioner,
/// or reports what it is waiting for.
struct PendingClaimPlanner {
  let claim: VolumeClaim
  let view: ClusterView

  /// The annotation by which provisioners recognize their claims.
  static let provisionerAnnotation = "volume.kubernetes.io/storage-provisioner"
  private static let betaProvisionerAnnotation = "volume.beta.kubernetes.io/storage-provisioner"

  var plan: ReconcilePlan {
    var updated = CoreV1.PersistentVolumeClaim(claim.object)
    if claim.className == nil, let name = DefaultStorageClass.name(in: view) {
      updated.spec.storageClassName = name
      return .singleWrite(.update(from: claim.object, to: updated.json))
    }
    guard let name = claim.className, !name.isEmpty else {
      return planNormalEvent(
        "FailedBinding",
        "no persistent volumes available for this claim and no storage class is set")
    }
    guard let storage = claim.storageClass(in: view) else {
      return planFailureEvent("storageclass.storage.k8s.io \"\(name)\" not found")
    }
    if storage.waitsForConsumer, claim.selectedNode == nil {
      return planNormalEvent(
        "WaitForFirstConsumer", "waiting for first consumer to be created before binding")
    }
    let provisioner = storage.provisioner
    guard storage.provisions else {
      return planFailureEvent("no volume plugin matched name: \(provisioner)")
    }
    guard claim.meta.annotations[Self.provisionerAnnotation] == provisioner else {
      updated.metadata.annotations[Self.betaProvisionerAnnotation] = provisioner
      updated.metadata.annotations[Self.provisionerAnnotation] = provisioner
      return .singleWrite(.update(from: claim.object, to: updated.json))
    }
    guard provisioner == LocalProvisioner.identity else {
      let message = """
        Waiting for a volume to be created either by the external provisioner '\(provisioner)' or \
        manually by the system administrator. If volume creation is delayed, please verify that \
        the provisioner is running and correctly registered.
        """
      return planNormalEvent("ExternalProvisioning", message)
    }
    let request = LocalVolumeRequest(claim: claim, storage: storage)
    return .recordingEvents(
      request.rejectionReason.map { [request.makeFailureEvent($0)] } ?? [], in: view)
  }

  private func planNormalEvent(_ reason: String, _ message: String) -> ReconcilePlan {
    .recordingEvents([PlannedEvent.normal(claim.object, reason, message)], in: view)
  }

  private func planFailureEvent(_ message: String) -> ReconcilePlan {
    .recordingEvents([.warning(claim.object, "ProvisioningFailed", message)], in: view)
  }
}
