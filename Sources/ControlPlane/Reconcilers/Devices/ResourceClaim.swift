import Objects
import ReconcilerKit

/// A resource.k8s.io/v1 ResourceClaim, and the writes that allocate and release it.
struct ResourceClaim {
  let object: StoredObject

  /// Prevents the deletion of a claim until its devices are released.
  static let finalizer = "resource.kubernetes.io/delete-protection"
  private static let consumersMax = 256

  init(_ object: StoredObject) {
    self.object = object
  }

  /// Returns the claim for an entry of a pod's `resourceClaims`. Throws if the pod cannot use it.
  static func findUsableClaim(
    _ entry: PodResourceClaim, of pod: StoredObject, read: (ObjectKey) -> StoredObject?
  ) throws(UnschedulableError) -> ResourceClaim {
    guard let name = entry.claim else {
      throw UnschedulableError(
        message:
          "no ResourceClaim has been created from the template \"\(entry.template ?? "")\" yet")
    }
    guard
      let object = PodConfigSources.key(.resourceClaim, name, in: pod.meta.namespace).flatMap(read)
    else { throw UnschedulableError(message: "resourceclaim \"\(name)\" not found") }
    let claim = ResourceClaim(object)
    if let reason = claim.unusableReason(to: pod, as: entry) {
      throw UnschedulableError(message: "resourceclaim \"\(name)\" \(reason)")
    }
    return claim
  }

  private var view: ResourceV1.ResourceClaim { ResourceV1.ResourceClaim(object) }
  var devices: ResourceV1.DeviceClaim { view.spec.devices }
  var allocation: ResourceV1.AllocationResult? { view.status.allocation }
  var consumers: [ResourceV1.ResourceClaimConsumerReference] { view.status.reservedFor }
  var isProtected: Bool { object.meta.finalizers.contains(Self.finalizer) }

  func isReserved(for pod: StoredObject) -> Bool { consumers.contains { $0.uid == pod.meta.uid } }

  /// Returns the end of a sentence that explains why the pod cannot use the claim, or nil if it
  /// can.
  func unusableReason(to pod: StoredObject, as entry: PodResourceClaim) -> String? {
    if entry.isGenerated, object.meta.controller?.uid != pod.meta.uid {
      return "was not created for this pod"
    }
    if isReserved(for: pod) { return nil }
    if object.meta.isBeingDeleted { return "is being deleted" }
    return consumers.count < Self.consumersMax ? nil : "is used by \(Self.consumersMax) other pods"
  }

  /// Returns the write that reserves the claim for a pod, and allocates it if it has no devices
  /// yet.
  func reserveIntent(for pod: StoredObject, allocating result: ResourceV1.AllocationResult? = nil)
    -> WriteIntent
  {
    var updated = view
    updated.status.allocation = allocation ?? result
    updated.status.reservedFor.append(
      .init { ($0.resource, $0.name, $0.uid) = ("pods", pod.meta.name, pod.meta.uid) })
    return .updateStatus(from: object, to: updated.json)
  }

  /// Returns the write that removes a consumer from `reservedFor`.
  func releaseIntent(by uid: String) -> WriteIntent {
    .updateStatus(from: object, to: released(by: uid).json)
  }

  /// Returns the claim without a consumer. Removing the last consumer also deallocates the devices,
  /// unless another program allocated them.
  func released(by uid: String) -> ResourceV1.ResourceClaim {
    var updated = view
    updated.status.reservedFor.removeAll { $0.uid == uid }
    if updated.status.reservedFor.isEmpty, isProtected { updated.status = .empty }
    return updated
  }
}
