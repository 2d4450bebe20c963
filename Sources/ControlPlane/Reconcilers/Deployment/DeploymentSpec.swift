import JSON
import Objects

/// What a Deployment asks for (apps/v1 DeploymentSpec), read once for a plan.
struct DeploymentSpec {
  let replicas: Int64
  let minReadySeconds: Int64
  let selector: LabelSelector
  let rawSelector: MetaV1.LabelSelector
  let template: CoreV1.PodTemplateSpec
  let isPaused: Bool
  /// Nil keeps every ReplicaSet.
  let revisionHistoryLimit: Int64?
  /// Nil: no rollout is ever late.
  let progressDeadlineSeconds: Int64?
  /// Pods beyond `replicas` during a rolling update; 0 for the strategy Recreate.
  let maxSurge: Int64
  /// Pods that may be missing during a rolling update; 0 for the strategy Recreate.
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
      ? Self.resolveFenceposts(
        surge: rolling?.maxSurge, unavailable: rolling?.maxUnavailable, of: replicas)
      : (0, 0)
  }

  /// Pods of all its ReplicaSets together, never more.
  var podsMax: Int64 { replicas + maxSurge }
  /// Available pods, never fewer by a rollout's doing.
  var availableMin: Int64 { replicas - maxUnavailable }

  /// Kubernetes takes the largest 32-bit number as none.
  private static func nilIfUnlimited(_ count: Int64?) -> Int64? {
    count == Int64(Int32.max) ? nil : count
  }

  /// The surge rounded up, the unavailable ones down; when both come to nothing, one pod may be
  /// unavailable, else no rollout would end (deploymentutil.ResolveFenceposts).
  private static func resolveFenceposts(
    surge: IntOrString?, unavailable: IntOrString?, of replicas: Int64
  ) -> (surge: Int64, unavailable: Int64) {
    let quarter = IntOrString.string("25%")
    func resolved(_ value: IntOrString?, _ rounding: IntOrString.Rounding) -> Int64 {
      let scaled =
        (value ?? quarter).scaled(of: replicas, rounding: rounding)
        ?? quarter.scaled(of: replicas, rounding: rounding) ?? 0
      return max(0, min(scaled, Int64(Int32.max)))
    }
    let surge = resolved(surge, .up)
    var unavailable = resolved(unavailable, .down)
    if surge == 0 && unavailable == 0 { unavailable = 1 }
    return (surge, min(unavailable, replicas))
  }
}
