import JSON
import Objects
import ReconcilerKit

/// The limits of a Deployment's spec for each generation. A controller that has not observed the
/// newest generation may correctly act on an older one.
struct DeploymentBounds {
  struct PodCountLimits {
    /// spec.replicas + maxSurge
    var podsMax: Int64
    /// spec.replicas - maxUnavailable
    var availableMin: Int64
  }

  private var byGeneration: [Int64: PodCountLimits] = [:]
  private var observed: Int64 = 0

  mutating func record(_ deployment: StoredObject) {
    byGeneration[deployment.meta.generation] = Self.bounds(of: deployment)
    let seen = AppsV1.Deployment(deployment).status.observedGeneration
    guard seen > observed else { return }
    observed = seen
    byGeneration = byGeneration.filter { $0.key >= seen }
  }

  var podsMax: Int64 { byGeneration.values.map(\.podsMax).max() ?? .max }
  var availableMin: Int64 { byGeneration.values.map(\.availableMin).min() ?? 0 }

  private static func bounds(of deployment: StoredObject) -> PodCountLimits {
    let spec = AppsV1.Deployment(deployment).spec
    let replicas = spec.replicas ?? 1
    // With a rollout strategy annotation, availability depends on which versions receive traffic.
    // `TrafficWeightChecker` checks that instead.
    if deployment.meta.annotations[ReplicaOverride.strategyAnnotation] != nil {
      return PodCountLimits(podsMax: .max, availableMin: 0)
    }
    guard spec.strategy.type != "Recreate" else {
      return PodCountLimits(podsMax: replicas, availableMin: 0)
    }
    // The simulated user writes integers, not percentages.
    let rolling = spec.strategy.rollingUpdate
    let surge = rolling?.maxSurge?.json.int64 ?? 0
    let unavailable = rolling?.maxUnavailable?.json.int64 ?? 0
    return PodCountLimits(podsMax: replicas + surge, availableMin: replicas - unavailable)
  }
}

extension ClusterView {
  /// Returns the Deployment that owns a pod through its ReplicaSet, if both exist.
  func deployment(ofPod pod: StoredObject) -> StoredObject? {
    guard let set = replicaSet(ofPod: pod), let owner = set.meta.controller else { return nil }
    return object(uid: owner.uid).flatMap { $0.objectKey?.kind == .deployment ? $0 : nil }
  }

  func replicaSet(ofPod pod: StoredObject) -> StoredObject? {
    guard let owner = pod.meta.controller else { return nil }
    return object(uid: owner.uid).flatMap { $0.objectKey?.kind == .replicaSet ? $0 : nil }
  }

  /// Returns a ReplicaSet's active pods: neither terminated nor being deleted.
  func activePods(ofSet uid: String) -> [StoredObject] {
    objects(.pod, controlledBy: uid).filter(\.isActive)
  }

  func activePods(ofDeployment uid: String) -> [StoredObject] {
    objects(.replicaSet, controlledBy: uid).flatMap { activePods(ofSet: $0.meta.uid) }
  }

  func objects(_ kind: Kind, controlledBy uid: String) -> [StoredObject] {
    dependents(of: uid).filter { $0.meta.controller?.uid == uid && $0.objectKey?.kind == kind }
  }
}

extension StoredObject {
  var specReplicas: Int64? { AnyKind.Workload(self).spec.replicas }

  var isActive: Bool { !meta.isBeingDeleted && pod?.isTerminal == false }
  var isAvailable: Bool { isActive && pod?.isReady == true }
}
