import JSON
import Objects
import ReconcilerKit
import Registry
import Schemas

/// Computes how many pods a disruption budget expects, and how many of them must stay healthy.
struct BudgetPodCounts {
  private(set) var expected: Int64 = 0
  private(set) var desired: Int64 = 0
  /// Whether the budget needs its controllers' replica counts, but some pods have no controller.
  private(set) var hasUnmanagedPods = false

  struct UnknownScaleError: Error {
    let message: String
    /// A cache that has not reached this revision may not have received the controller yet.
    let revision: Int64
  }

  init(spec: PolicyV1.PodDisruptionBudgetSpec, pods: [StoredObject], in view: ClusterView)
    throws(UnknownScaleError)
  {
    // A value that is neither a number nor a percentage protects every pod.
    if let maxUnavailable = spec.maxUnavailable {
      try sumExpectedReplicas(of: pods, in: view)
      desired = max(
        0, expected - max(0, maxUnavailable.resolvedValue(of: expected, rounding: .up) ?? 0))
    } else if case .int(let minAvailable) = spec.minAvailable, minAvailable >= 0 {
      (expected, desired) = (Int64(pods.count), Int64(minAvailable))
    } else if let minAvailable = spec.minAvailable {
      try sumExpectedReplicas(of: pods, in: view)
      desired = max(0, minAvailable.resolvedValue(of: expected, rounding: .up) ?? expected)
    }
  }

  private mutating func sumExpectedReplicas(of pods: [StoredObject], in view: ClusterView)
    throws(UnknownScaleError)
  {
    var counted: Set<StoreKey> = []
    for pod in pods {
      guard var owner = try Self.controller(of: pod, for: pod, in: view) else {
        hasUnmanagedPods = true
        continue
      }
      // Use the Deployment's replica count, because its ReplicaSets exceed it during a rollout.
      if owner.meta.controller?.kind == Kind.deployment.name {
        owner = try Self.controller(of: owner, for: pod, in: view) ?? owner
      }
      guard counted.insert(owner.key).inserted else { continue }
      do {
        expected = min(
          expected + (try WorkloadScale(of: owner, in: view).replicas), Int64(Int32.max))
      } catch {
        throw UnknownScaleError(message: error.message, revision: 0)
      }
    }
  }

  private static func controller(
    of object: StoredObject, for pod: StoredObject, in view: ClusterView
  ) throws(UnknownScaleError) -> StoredObject? {
    guard let reference = object.meta.controller else { return nil }
    let kind = view.types.storedKind(apiVersion: reference.apiVersion, name: reference.kind)
    if let kind, !WorkloadScale.kinds.contains(kind), kind.custom?.version.scale == nil {
      throw UnknownScaleError(
        message: "\(kind.qualifiedPlural) does not implement the scale subresource", revision: 0)
    }
    guard let owner = view.object(uid: reference.uid), owner.objectKey?.kind == kind else {
      throw UnknownScaleError(
        message: "found no controllers for pod \"\(pod.meta.name)\"", revision: object.modRevision)
    }
    return owner
  }
}
