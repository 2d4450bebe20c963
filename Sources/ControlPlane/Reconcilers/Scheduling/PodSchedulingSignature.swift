import JSON
import Objects

/// The properties of a pod that affect its placement. Pods with equal signatures get the same
/// result.
struct PodSchedulingSignature: Hashable {
  let requirements: PodRequirements
  let podClass: PodEquivalenceClass
  let spreadGroup: DefaultSpreadGroup?
  let priority: Int64
  /// False under `preemptionPolicy: Never`.
  let mayPreempt: Bool
  /// The pod's `spec.schedulerName`, which selects the scheduler profile.
  let scheduler: String
  let images: [String]

  /// The node on which pods are being preempted for this pod.
  let nominatedNode: String?
  /// The pod's uid if it has claims, because claims make each pod's placement unique.
  let claimOwnerUID: String?

  init(_ pod: StoredObject) {
    let (assigned, spec) = (AssignedPod(pod), CoreV1.Pod(pod).spec)
    requirements = assigned.requirements
    podClass = assigned.podClass
    spreadGroup = assigned.spreadGroup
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

  var hasClaims: Bool { pod.map { !$0.claims.isEmpty || !$0.resourceClaims.isEmpty } ?? false }

  var nominatedNode: String? {
    let name = CoreV1.Pod(self).status.nominatedNodeName
    return name.isEmpty ? nil : name
  }

  /// The object's name in messages, such as `default/web`.
  var qualifiedName: String { "\(objectKey?.namespace ?? "")/\(objectKey?.name ?? "")" }
}
