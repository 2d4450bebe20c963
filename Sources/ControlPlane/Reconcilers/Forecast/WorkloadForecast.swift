import Base
import JSON
public import Objects
import ReconcilerKit

/// The predicted changes to the pods of one workload, or to a pod without an owner.
public struct WorkloadForecast: Sendable {
  public let key: ObjectKey
  /// The existing pods that are deleted, or whose containers are restarted with another image.
  public private(set) var stopped: [String] = []
  /// The number of pods that start, including the replacements of stopped ones.
  public private(set) var startedCount = 0
  /// The number of new pods that stay Pending, by reason.
  public private(set) var pending: [String: Int] = [:]
  /// Whether a Pending pod is waiting for a component that the forecast does not simulate, such as
  /// an external provisioner.
  private(set) var dependsOnOthers = false

  static func makeForecasts(
    from initial: ClusterView, to final: ClusterView, check: PodStartFailurePredictor
  )
    -> [WorkloadForecast]
  {
    var workloads: [ObjectKey: WorkloadForecast] = [:]
    func updateWorkloadForecast(
      _ pod: StoredObject, in view: ClusterView, _ body: (inout Self) -> Void
    ) {
      if let key = view.topLevelOwnerKey(of: pod) { body(&workloads[key, default: Self(key: key)]) }
    }
    for pod in initial.objects(.pod) where !pod.meta.isBeingDeleted && final[pod.key] !== pod {
      let after = final.object(uid: pod.meta.uid).flatMap { $0.meta.isBeingDeleted ? nil : $0 }
      guard after.map(images) != images(of: pod) else { continue }
      updateWorkloadForecast(pod, in: initial) {
        $0.stopped.append(pod.meta.name)
        if after != nil { $0.startedCount += 1 }
      }
    }
    for pod in final.objects(.pod) where !pod.meta.isBeingDeleted && initial[pod.key] !== pod {
      let before = initial.object(uid: pod.meta.uid)?.pod?.phase
      if pod.pod?.phase == .running, before ?? .pending == .pending {
        updateWorkloadForecast(pod, in: final) { $0.startedCount += 1 }
      } else if before == nil {
        updateWorkloadForecast(pod, in: final) { $0.addPendingPod(pod, in: final, check) }
      }
    }
    return workloads.values.sorted { StoreKey.object($0.key).bytes < StoreKey.object($1.key).bytes }
  }

  private static func images(of pod: StoredObject) -> [String] {
    CoreV1.Pod(pod).spec.containers.map(\.image)
  }

  private mutating func addPendingPod(
    _ pod: StoredObject, in view: ClusterView, _ check: PodStartFailurePredictor
  ) {
    let node = pod.pod?.node ?? ""
    guard node.isEmpty else {
      let reason = check.startFailureReason(for: pod, in: view) ?? "node \(node) is not ready"
      return pending[reason, default: 0] += 1
    }
    let claims = pod.claimKeys.compactMap { VolumeClaim(view[$0]) }.filter { !$0.wasBound }
    let isProvisioned = claims.contains {
      $0.meta.annotations[PendingClaimPlanner.provisionerAnnotation] != nil && !$0.isLocal(in: view)
    }
    let reason = CoreV1.Pod(pod).status.conditions["PodScheduled"]?.message
    guard !isProvisioned, reason != nil || !claims.isEmpty else { return dependsOnOthers = true }
    pending[reason ?? "a PersistentVolumeClaim gets no volume", default: 0] += 1
  }
}

extension ClusterView {
  /// Returns the object's topmost controller, or the object itself.
  func topLevelOwnerKey(of object: StoredObject) -> ObjectKey? {
    let chain = sequence(first: object) { $0.meta.controller.flatMap { self.object(uid: $0.uid) } }
    // The length is limited, because owner references can form a cycle.
    return Array(chain.prefix(8)).last?.objectKey
  }
}
