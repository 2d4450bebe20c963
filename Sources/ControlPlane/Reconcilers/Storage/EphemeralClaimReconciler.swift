import Base
import JSON
public import Objects
public import ReconcilerKit

/// Creates a claim for each `ephemeral` volume of a pod. The pod owns the claim, so it is deleted
/// with the pod.
public struct EphemeralClaimReconciler: Reconciler {
  public let name = "ephemeral-volume"
  public let eventSource = "ephemeral_volume"
  public let collections: [KeyCollection] = [
    .objects(.event), .objects(.persistentVolumeClaim), .objects(.pod),
  ]

  public init() {}

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    guard let key = (new ?? old)?.objectKey else { return [] }
    if key.kind == .persistentVolumeClaim, new == nil {
      return view.members(of: .users(ofClaim: key)).map { .key($0.key) }
    }
    return new?.pod?.claims.isEmpty == false ? [.object(key)] : []
  }

  public func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext)
    -> ReconcilePlan
  {
    guard case .key(let key) = key, let pod = view[key] else { return .nothing }
    return ReconcilePlan(
      Self.volumesWithoutClaims(of: pod, in: view).map {
        WriteStep([.create(.persistentVolumeClaim, $0.makeClaim(for: pod))], guards: [.exists(pod)])
      })
  }

  public func reportRejection(
    _ rejection: WriteRejection, of key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> ReconcilePlan {
    guard case .key(let key) = key, let pod = view[key],
      let volume = Self.volumesWithoutClaims(of: pod, in: view).first
    else { return .nothing }
    let text = "ephemeral volume \(volume.name): create PVC \(volume.claim.name): "
    return .recordingEvents([.warning(pod, "FailedBinding", text + rejection.message)], in: view)
  }

  private static func volumesWithoutClaims(of pod: StoredObject, in view: ClusterView)
    -> [EphemeralVolume]
  {
    let namespace = view[ObjectKey(.namespace, name: pod.meta.namespace)]
    guard pod.pod?.isTerminal == false, !pod.meta.isBeingDeleted,
      namespace?.meta.isBeingDeleted != true
    else { return [] }
    return EphemeralVolume.ephemeralVolumes(of: pod).filter { view[$0.claim] == nil }
  }
}

/// A pod volume that has a template for its own claim.
struct EphemeralVolume {
  let name: String
  let claim: ObjectKey
  private let template: CoreV1.PersistentVolumeClaimTemplate

  static func ephemeralVolumes(of pod: StoredObject) -> [EphemeralVolume] {
    CoreV1.Pod(pod).spec.volumes.compactMap { volume in
      guard let source = volume.ephemeral,
        let claim = PodConfigSources.key(
          .persistentVolumeClaim, "\(pod.meta.name)-\(volume.name)", in: pod.meta.namespace)
      else { return nil }
      return EphemeralVolume(
        name: volume.name, claim: claim, template: source.volumeClaimTemplate ?? .empty)
    }
  }

  /// Whether a claim has the name of one of the pod's ephemeral volumes.
  static func isEphemeralClaim(_ key: ObjectKey, of pod: StoredObject) -> Bool {
    guard let name = key.name.removingPrefix("\(pod.meta.name)-") else { return false }
    return CoreV1.Pod(pod).spec.volumes.contains { $0.name == name && $0.ephemeral != nil }
  }

  fileprivate func makeClaim(for pod: StoredObject) -> JSONObject {
    var created = CoreV1.PersistentVolumeClaim.empty
    created.metadata = MetaV1.ObjectMeta {
      ($0.name, $0.namespace) = (claim.name, claim.namespace)
      ($0.labels, $0.annotations) = (template.metadata.labels, template.metadata.annotations)
      $0.ownerReferences = pod.controllerReferences
    }
    created.spec = template.spec
    return created.json
  }
}
