import Base
import JSON
import Objects
import ReconcilerKit

/// Maintains one pod with a stable name and stable claims for each ordinal of a StatefulSet.
///
/// An ordinal never runs twice, because its pod has one key in the store and is never force-deleted
/// here. The key is released only after the node has reported the pod's termination, or an
/// administrator has confirmed that the node is down.
struct StatefulSetReconciler: RevisionedSetController {
  let name = "statefulset"
  let kind = Kind.statefulSet
  let watches: [Kind] = [.event, .persistentVolumeClaim]

  /// Most claims have no owner, so their set is found by their name, `<template>-<set>-<ordinal>`.
  /// Any dash may be the one that ends the template's name.
  func owners(
    watching old: StoredObject?, _ new: StoredObject?, in view: ClusterView
  ) -> [StoredObject] {
    guard let claim = new ?? old, claim.objectKey?.kind == .persistentVolumeClaim,
      old?.meta.owners != new?.meta.owners || old?.meta.uid != new?.meta.uid,
      let stem = OrdinalName(claim.meta.name)?.stem
    else { return [] }
    return stem.indices.filter { stem[$0] == "-" }.compactMap { dash in
      view[claim.keyInSameNamespace(kind, String(stem[dash...].dropFirst()))]
    }
  }

  func canOwn(_ pod: StoredObject, to set: StoredObject) -> Bool {
    OrdinalName(pod.meta.name)?.stem == set.meta.name
  }

  func planPodChanges(
    for set: WorkloadSetSnapshot, in view: ClusterView, context: inout PlanContext
  ) -> WorkloadSetPlan {
    let members = StatefulSetPods(set)
    var rollout = StatefulSetRollout(members, in: view)
    if context.plantedBug.is(.ordinalOutOfOrder) { rollout.isOrdered = false }
    return rollout.planPodChanges()
  }

  func status(ofTerminating set: StoredObject, pods: [StoredObject], now: WallTime) -> JSONObject? {
    let minReadySeconds = max(0, AppsV1.StatefulSet(set).spec.minReadySeconds)
    let counts = PodCounts(of: pods, minReadySeconds: minReadySeconds, now: now)
    var status = AppsV1.StatefulSet(set).status
    status.replicas = Int64(pods.count)
    status.availableReplicas = Int64(counts.available)
    status.readyReplicas = Int64(counts.ready)
    status.currentReplicas = min(status.currentReplicas, Int64(counts.active))
    status.updatedReplicas = min(status.updatedReplicas, Int64(counts.active))
    return status.json
  }

  func rejectionEvent(of rejection: WriteRejection, for set: StoredObject) -> PlannedEvent {
    var event = PodControl(of: set).rejectionEvent(rejection)
    switch rejection {
    case .invalid(let kind, let name, _), .forbidden(let kind, let name, _),
      .alreadyExists(let kind, let name), .beingDeleted(let kind, let name):
      let noun = kind == .persistentVolumeClaim ? "Claim" : kind.name
      event.message =
        "create \(noun) \(name) in StatefulSet \(set.meta.name) failed error: \(rejection.message)"
    default: break
    }
    return event
  }
}
