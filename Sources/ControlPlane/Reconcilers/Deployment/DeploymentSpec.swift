import JSON
import Objects

/// What a Deployment asks for (apps/v1 DeploymentSpec), read once for a plan.
struct DeploymentSpec {
  let replicas: Int64
  let minReadySeconds: Int64
  let selector: LabelSelector
  let matchers: MetaV1.LabelSelector
  let template: CoreV1.PodTemplateSpec
  let isPaused: Bool
  /// Nil keeps every ReplicaSet.
  let historyMax: Int64?
  /// Nil: no rollout is ever late.
  let progressDeadlineSeconds: Int64?
  /// Pods beyond `replicas` during a rolling update; 0 for the strategy Recreate.
  let surgeMax: Int64
  /// Pods that may be missing during a rolling update; 0 for the strategy Recreate.
  let unavailableMax: Int64
  let isRolling: Bool
  let wishes: RolloutOptions

  /// Returns nil for an invalid selector.
  init?(_ deployment: StoredObject) {
    guard let selector = LabelSelector(ofWorkload: deployment) else { return nil }
    let spec = AppsV1.Deployment(deployment).spec
    self.selector = selector
    matchers = spec.selector ?? .empty
    template = spec.template
    wishes = RolloutOptions(of: deployment)
    replicas = spec.replicas?.asCount ?? 1
    minReadySeconds = max(0, spec.minReadySeconds)
    isPaused = spec.paused
    historyMax = Self.bounded(spec.revisionHistoryLimit?.asCount)
    progressDeadlineSeconds = Self.bounded(spec.progressDeadlineSeconds?.asCount)
    isRolling = spec.strategy.type != "Recreate"
    let rolling = spec.strategy.rollingUpdate
    (surgeMax, unavailableMax) =
      isRolling
      ? Self.fenceposts(
        surge: rolling?.maxSurge, unavailable: rolling?.maxUnavailable, of: replicas)
      : (0, 0)
  }

  /// Pods of all its ReplicaSets together, never more.
  var podsMax: Int64 { replicas + surgeMax }
  /// Available pods, never fewer by a rollout's doing.
  var availableMin: Int64 { replicas - unavailableMax }

  /// Kubernetes takes the largest 32-bit number as none.
  private static func bounded(_ count: Int64?) -> Int64? { count == Int64(Int32.max) ? nil : count }

  /// The surge rounded up, the unavailable ones down; when both come to nothing, one pod may be
  /// unavailable, else no rollout would end (deploymentutil.ResolveFenceposts).
  private static func fenceposts(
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
