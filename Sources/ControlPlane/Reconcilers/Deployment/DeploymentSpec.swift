import JSON
import Objects

/// A Deployment's spec (apps/v1 DeploymentSpec), parsed once per plan.
struct DeploymentSpec {
  let replicas: Int64
  let minReadySeconds: Int64
  let selector: LabelSelector
  let rawSelector: MetaV1.LabelSelector
  let template: CoreV1.PodTemplateSpec
  let isPaused: Bool
  /// If nil, all old ReplicaSets are retained.
  let revisionHistoryLimit: Int64?
  /// If nil, a rollout never times out.
  let progressDeadlineSeconds: Int64?
  /// Pods beyond `replicas` during a rolling update; 0 for the strategy Recreate.
  let maxSurge: Int64
  /// Pods that may be unavailable during a rolling update; 0 for the strategy Recreate.
  let maxUnavailable: Int64
  let isRolling: Bool
  let options: RolloutOptions

  /// Returns nil for an invalid selector.
  init?(_ deployment: StoredObject) {
    guard let selector = LabelSelector(ofWorkload: deployment) else { return nil }
    let spec = AppsV1.Deployment(deployment).spec
    self.selector = selector
    rawSelector = spec.selector ?? .empty
    template = spec.template
    options = RolloutOptions(of: deployment)
    replicas = spec.replicas?.asCount ?? 1
    minReadySeconds = max(0, spec.minReadySeconds)
    isPaused = spec.paused
    revisionHistoryLimit = Self.nilIfUnlimited(spec.revisionHistoryLimit?.asCount)
    progressDeadlineSeconds = Self.nilIfUnlimited(spec.progressDeadlineSeconds?.asCount)
    isRolling = spec.strategy.type != "Recreate"
    let rolling = spec.strategy.rollingUpdate
    (maxSurge, maxUnavailable) =
      isRolling
      ? Self.resolveSurgeAndUnavailable(
        surge: rolling?.maxSurge, unavailable: rolling?.maxUnavailable, of: replicas)
      : (0, 0)
  }

  var podsMax: Int64 { replicas + maxSurge }
  var availableMin: Int64 { replicas - maxUnavailable }

  /// Kubernetes treats the largest 32-bit integer as no limit.
  private static func nilIfUnlimited(_ count: Int64?) -> Int64? {
    count == Int64(Int32.max) ? nil : count
  }

  /// Rounds the surge up and the unavailable count down. If both are 0, one pod may be unavailable,
  /// so that the rollout can progress (deploymentutil.ResolveFenceposts).
  private static func resolveSurgeAndUnavailable(
    surge: IntOrString?, unavailable: IntOrString?, of replicas: Int64
  ) -> (surge: Int64, unavailable: Int64) {
    let quarter = IntOrString.string("25%")
    func scaledReplicaCount(_ value: IntOrString?, _ rounding: IntOrString.Rounding) -> Int64 {
      let scaled =
        (value ?? quarter).resolvedValue(of: replicas, rounding: rounding)
        ?? quarter.resolvedValue(of: replicas, rounding: rounding) ?? 0
      return max(0, min(scaled, Int64(Int32.max)))
    }
    let surge = scaledReplicaCount(surge, .up)
    var unavailable = scaledReplicaCount(unavailable, .down)
    if surge == 0 && unavailable == 0 { unavailable = 1 }
    return (surge, min(unavailable, replicas))
  }
}
