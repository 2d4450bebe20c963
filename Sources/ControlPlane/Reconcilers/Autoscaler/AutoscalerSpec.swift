import JSON
import Objects

typealias Autoscaler = AutoscalingV2.HorizontalPodAutoscaler

/// The spec of a HorizontalPodAutoscaler (autoscaling/v2), except for its target.
struct AutoscalerSpec {
  let minReplicas: Int64
  let maxReplicas: Int64
  let metrics: [AutoscalingV2.MetricSpec]
  /// Whether `behavior` is set. Without it, Kubernetes applies legacy rules, not the defaults of
  /// `behavior`.
  let hasBehavior: Bool
  let up: ScalingRules
  let down: ScalingRules

  /// Returns nil if `minReplicas` is greater than `maxReplicas`.
  init?(_ autoscaler: StoredObject, _ settings: AutoscalerSettings) {
    let spec = Autoscaler(autoscaler).spec
    minReplicas = max(1, spec.minReplicas ?? 1)
    maxReplicas = spec.maxReplicas
    guard minReplicas <= maxReplicas else { return nil }
    metrics = spec.metrics
    hasBehavior = spec.behavior != nil
    up = ScalingRules(spec.behavior?.scaleUp, window: .zero, tolerance: settings.tolerance)
    down = ScalingRules(
      spec.behavior?.scaleDown, window: settings.downscaleStabilization,
      tolerance: settings.tolerance)
  }

  /// Whether the ratio of usage to target is within the tolerance around 1.
  func isWithinTolerance(_ ratio: Double) -> Bool {
    1 - down.tolerance <= ratio && ratio <= 1 + up.tolerance
  }
}

/// The scaling behavior for one direction.
struct ScalingRules {
  let window: Duration
  let tolerance: Double
  private let policies: [AutoscalingV2.HPAScalingPolicy]
  private let selection: String

  enum Direction { case up, down }

  /// `window` and `tolerance` are the defaults for values that the rules omit.
  init(_ rules: AutoscalingV2.HPAScalingRules?, window: Duration, tolerance: Double) {
    self.window = rules?.stabilizationWindowSeconds?.asCount.map(Duration.seconds) ?? window
    self.tolerance = rules?.tolerance.map { Double($0.nanoValue) / 1e9 } ?? tolerance
    policies = rules?.policies ?? []
    selection = rules?.selectPolicy ?? "Max"
  }

  /// Returns how many replicas the policies allow to be added or removed now. `replicasAgo` returns
  /// the replica count a given duration ago.
  func allowedReplicaChange(
    _ direction: Direction, from current: Int64, replicasAgo: (Duration) -> Int64
  ) -> Int64 {
    let allowedChanges = policies.map { policy in
      let start = replicasAgo(.seconds(max(0, policy.periodSeconds)))
      let value = max(0, policy.value)
      let change = policy.type == "Percent" ? (start * value + 99) / 100 : value
      let spent = direction == .up ? current - start : start - current
      return max(0, change - spent)
    }
    switch selection {
    case "Disabled": return 0
    case "Min": return allowedChanges.min() ?? 0
    default: return allowedChanges.max() ?? 0
    }
  }
}
