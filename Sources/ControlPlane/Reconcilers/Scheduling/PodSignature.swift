import JSON
import Objects

/// All that bears on where a pod may go. Pods with equal applicants get the same answer.
struct PodSignature: Hashable {
  let requirements: PodRequirements
  let podClass: PodClass
  let siblings: Siblings?
  let priority: Int64
  /// False under `preemptionPolicy: Never`.
  let mayPreempt: Bool
  /// The name of its profile.
  let scheduler: String
  let images: [String]

  /// The node on which room is being made for it.
  let nominatedNode: String?
  /// Claims belong to one pod, so this is the uid of a pod that has any.
  let claimOwnerUID: String?

  init(_ pod: StoredObject) {
    let (assigned, spec) = (AssignedPod(pod), CoreV1.Pod(pod).spec)
    (requirements, podClass, siblings) = (
      assigned.requirements, assigned.podClass, assigned.siblings
    )
    priority = assigned.priority
    mayPreempt = spec.preemptionPolicy != "Never"
    scheduler = pod.schedulerName
    images = (spec.initContainers + spec.containers).map(\.image).filter { !$0.isEmpty }

    nominatedNode = pod.nominatedNode
    claimOwnerUID = pod.hasClaims ? pod.meta.uid : nil
  }
}

extension StoredObject {
  var schedulerName: String {
    pod.flatMap { $0.scheduler.isEmpty ? nil : $0.scheduler } ?? Scheduler.schedulerName
  }

  /// Whether the pod has PersistentVolumeClaims or ResourceClaims.
  var hasClaims: Bool { pod.map { !$0.claims.isEmpty || !$0.resourceClaims.isEmpty } ?? false }

  var nominatedNode: String? {
    let name = CoreV1.Pod(self).status.nominatedNodeName
    return name.isEmpty ? nil : name
  }

  /// Names a namespaced object in messages: `default/web`.
  var qualifiedName: String { "\(objectKey?.namespace ?? "")/\(objectKey?.name ?? "")" }
}
