import JSON
import Objects

/// All that bears on where a pod may go. Pods with equal applicants get the same answer.
struct PodSignature: Hashable {
  let demands: PodDemands
  let cohort: Cohort
  let siblings: Siblings?
  let priority: Int64
  /// False under `preemptionPolicy: Never`.
  let mayPreempt: Bool
  /// The name of its profile.
  let scheduler: String
  let images: [String]
  let claimsDevices: Bool
  /// The node on which room is being made for it.
  let nominatedNode: String?
  /// Claims belong to one pod, so this is the uid of a pod that has any.
  let claimant: String?

  init(_ pod: StoredObject) {
    let (resident, json) = (AssignedPod(pod), pod.json)
    (demands, cohort, siblings) = (resident.demands, resident.cohort, resident.siblings)
    priority = resident.priority
    let spec = json["spec"]
    mayPreempt = spec?["preemptionPolicy"]?.string != "Never"
    scheduler = pod.schedulerName
    let containers = (spec?["initContainers"]?.array ?? []) + (spec?["containers"]?.array ?? [])
    images = containers.compactMap { $0["image"]?.string }
    claimsDevices = spec?["resourceClaims"]?.array?.isEmpty == false
    nominatedNode = pod.nominatedNode
    claimant = pod.pod?.claims.isEmpty == false ? pod.meta.uid : nil
  }
}

extension StoredObject {
  var schedulerName: String {
    pod.flatMap { $0.scheduler.isEmpty ? nil : $0.scheduler } ?? Scheduler.schedulerName
  }

  var nominatedNode: String? {
    json["status"]?["nominatedNodeName"]?.string.flatMap { $0.isEmpty ? nil : $0 }
  }

  /// Names a namespaced object in messages: `default/web`.
  var qualifiedName: String { "\(objectKey?.namespace ?? "")/\(objectKey?.name ?? "")" }
}
