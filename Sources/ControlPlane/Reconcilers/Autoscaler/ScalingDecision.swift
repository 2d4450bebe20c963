import Base
import JSON
import Objects
import ReconcilerKit

/// One scaling decision of an autoscaler. Reasons and messages match those of Kubernetes.
///
///     proposal per metric --> maximum --> stabilization --> rate limits and bounds --> replicas
struct ScalingDecision {
  let spec: AutoscalerSpec
  let settings: AutoscalerSettings
  let target: ScaleTarget
  var history: ScalingHistory
  var statusBuilder: AutoscalerStatusBuilder

  private typealias Size = (replicas: Int64, reason: String)

  private var current: Int64 { target.replicas }

  /// Whether metrics are needed. A target outside the replica bounds is scaled regardless of usage.
  var needsUsage: Bool { (spec.minReplicas...spec.maxReplicas).contains(current) }

  mutating func planScalingSteps(by usage: PodMetricsResponse.Outcome, in view: ClusterView)
    -> [WriteStep]
  {
    statusBuilder.setCondition(
      .ableToScale, true, "SucceededGetScale",
      "the HPA controller was able to get the target's current scale")
    statusBuilder.status.currentReplicas = current
    statusBuilder.status.json["currentMetrics"] = .null
    guard
      let size = needsUsage
        ? computeDesiredReplicas(by: usage, in: view) : replicasClampedToBounds()
    else {
      return statusBuilder.statusAndEventSteps(in: view)
    }
    statusBuilder.status.desiredReplicas = size.replicas
    guard size.replicas != current else { return statusBuilder.statusAndEventSteps(in: view) }
    history.record(change: size.replicas - current, at: statusBuilder.now)
    statusBuilder.status.lastScaleTime = statusBuilder.now
    statusBuilder.setCondition(
      .ableToScale, true, "SucceededRescale",
      "the HPA controller was able to update the target scale to \(size.replicas)")
    return statusBuilder.rescaleSteps(
      scaling: target, to: size.replicas, because: size.reason, in: view)
  }

  private mutating func replicasClampedToBounds() -> Size {
    guard current > 0 else {
      statusBuilder.setCondition(
        .scalingActive, false, "ScalingDisabled",
        "scaling is disabled since the replica count of the target is zero")
      return (0, "")
    }
    return current > spec.maxReplicas
      ? (spec.maxReplicas, "Current number of replicas above Spec.MaxReplicas")
      : (spec.minReplicas, "Current number of replicas below Spec.MinReplicas")
  }

  /// Returns the desired replica count, or nil if the metrics allow no decision.
  private mutating func computeDesiredReplicas(
    by usage: PodMetricsResponse.Outcome, in view: ClusterView
  ) -> Size? {
    let pods = target.pods(in: view)
    guard checkSingleAutoscaler(among: target.autoscalersSelectingAny(of: pods, in: view)) else {
      return nil
    }
    let calculator = ReplicaCalculator(
      spec: spec, settings: settings, current: current, pods: pods, podMetrics: usage,
      now: statusBuilder.now)
    guard let proposal = highestProposal(of: calculator, in: view) else { return nil }
    statusBuilder.setCondition(
      .scalingActive, true, "ValidMetricFound",
      "the HPA was able to successfully calculate a replica count from \(proposal.title)")
    let replicas = applyScalingLimits(applyStabilization(proposal.replicas))
    return (
      replicas, replicas > current ? "\(proposal.title) above target" : "All metrics below target"
    )
  }

  private mutating func checkSingleAutoscaler(among autoscalers: [StoredObject]) -> Bool {
    guard autoscalers.count > 1 else { return true }
    let names = autoscalers.map { "\($0.meta.namespace)/\($0.meta.name)" }.joined(separator: " ")
    let message = "pods by selector \(target.selector) are controlled by multiple HPAs: [\(names)]"
    statusBuilder.setCondition(.scalingActive, false, "AmbiguousSelector", message)
    statusBuilder.warnings += ["AmbiguousSelector", "FailedComputeMetricsReplicas"].map {
      AutoscalerFailure($0, message)
    }
    return false
  }

  private mutating func highestProposal(
    of calculator: ReplicaCalculator, in view: ClusterView
  ) -> ReplicaCalculator.ReplicaProposal? {
    var highest: ReplicaCalculator.ReplicaProposal?
    var statuses: [AutoscalingV2.MetricStatus] = []
    var failures: [(metric: AutoscalingV2.MetricSpec, failure: AutoscalerFailure)] = []
    for metric in spec.metrics {
      do {
        let proposal =
          if let custom = CustomMetric(metric, of: target.podMetricsRequest, in: view) {
            try calculator.proposeReplicas(for: custom)
          } else {
            try calculator.proposeReplicas(for: try ResourceMetric(metric))
          }
        if proposal.replicas > highest?.replicas ?? -1 { highest = proposal }
        statuses.append(proposal.status)
      } catch {
        failures.append((metric, error))
        statuses.append(.init { $0.type = "" })
      }
    }
    statusBuilder.status.currentMetrics = statuses
    statusBuilder.warnings += failures.map(\.failure)
    // The failed metric may be the one that needs the replicas, so the other metrics may only scale
    // up.
    guard let (metric, first) = failures.first, highest?.replicas ?? -1 < current else {
      return highest
    }
    statusBuilder.setCondition(
      .scalingActive, false, first.reason,
      "the HPA was unable to compute the replica count: \(first.message)")
    statusBuilder.warnings.append(
      AutoscalerFailure(
        "FailedComputeMetricsReplicas",
        "invalid metrics (\(failures.count) invalid out of \(statuses.count)), first error is: "
          + "failed to get \(Self.metricDescription(of: metric)) metric value: \(first.message)"))
    return nil
  }

  private static func metricDescription(of metric: AutoscalingV2.MetricSpec) -> String {
    if let name = metric.resource?.name { return "\(name) resource" }
    if let name = metric.containerResource?.container { return "\(name) container" }
    return metric.type.lowercased()
  }

  private mutating func applyStabilization(_ proposed: Int64) -> Int64 {
    let replicas = history.stabilizeRecommendation(
      proposed, from: current, by: spec, at: statusBuilder.now)
    let (reason, message) =
      if replicas == proposed {
        ("ReadyForNewScale", "recommended size matches current size")
      } else if replicas > proposed {
        (
          "ScaleDownStabilized",
          "recent recommendations were higher than current one, applying the highest recent "
            + "recommendation"
        )
      } else {
        (
          "ScaleUpStabilized",
          "recent recommendations were lower than current one, applying the lowest recent "
            + "recommendation"
        )
      }
    statusBuilder.setCondition(.ableToScale, true, reason, message)
    return replicas
  }

  private mutating func applyScalingLimits(_ desired: Int64) -> Int64 {
    let allowedRange = history.allowedReplicaRange(from: current, by: spec, at: statusBuilder.now)
      .clamped(to: spec.minReplicas...spec.maxReplicas)
    let replicas = min(max(desired, allowedRange.lowerBound), allowedRange.upperBound)
    guard replicas != desired else {
      statusBuilder.setCondition(
        .scalingLimited, false, "DesiredWithinRange",
        "the desired count is within the acceptable range")
      return replicas
    }
    let (reason, excess) =
      switch (desired > replicas, replicas) {
      case (true, spec.maxReplicas): ("TooManyReplicas", "more than the maximum replica count")
      case (true, _): ("ScaleUpLimit", "increasing faster than the maximum scale rate")
      case (false, spec.minReplicas): ("TooFewReplicas", "less than the minimum replica count")
      case (false, _): ("ScaleDownLimit", "decreasing faster than the maximum scale rate")
      }
    statusBuilder.setCondition(
      .scalingLimited, true, reason, "the desired replica count is \(excess)")
    return replicas
  }
}
