import Base
import JSON
import Objects
import ReconcilerKit

/// Computes the replica count at which a metric would meet its target: the number of pods times the
/// ratio of usage to target, rounded up. Pods with unknown usage always dampen a change
/// (Kubernetes' documentation, "Horizontal Pod Autoscaling", "Algorithm details").
struct ReplicaCalculator {
  let spec: AutoscalerSpec
  let settings: AutoscalerSettings
  let current: Int64
  let pods: [StoredObject]
  let podMetrics: PodMetricsResponse.Outcome
  let now: WallTime

  struct ReplicaProposal {
    let replicas: Int64
    let title: String
    let status: AutoscalingV2.MetricStatus
  }

  /// The sums over a group of pods, in thousandths.
  private struct UsageTotals {
    var pods: Int128 = 0
    var used: Int128 = 0
    var requested: Int128 = 0

    var average: Int64 { Int64(clamping: used / max(1, pods)) }
    var utilization: Int64 { Int64(Int32(clamping: used * 100 / max(1, requested))) }

    mutating func add(_ other: UsageTotals) {
      pods += other.pods
      used += other.used
      requested += other.requested
    }

    func usageRatio(to target: ResourceMetric.Target) -> Double {
      switch target {
      case .utilization(let percent): Double(utilization) / Double(percent)
      case .average(let milli): Double(average) / Double(milli)
      }
    }

    /// Uses integer arithmetic, so that an exact result is not rounded up.
    func desiredReplicas(for target: ResourceMetric.Target) -> Int64 {
      let (level, targetValue) =
        switch target {
        case .utilization(let percent): (Int128(utilization), Int128(percent))
        case .average(let milli): (Int128(average), Int128(milli))
        }
      return Int64(Int32(clamping: (level * pods + targetValue - 1) / targetValue))
    }

    /// Returns the totals if the same pods used their full request, and at least their target.
    func assumingFullUsage(for target: ResourceMetric.Target) -> UsageTotals {
      let used =
        switch target {
        case .utilization(let percent): requested * Int128(max(100, percent)) / 100
        case .average(let milli): pods * Int128(milli)
        }
      return UsageTotals(pods: pods, used: used, requested: requested)
    }
  }

  /// The pods grouped by state. Only ready pods with metrics have a usage.
  private struct PodsByState {
    var ready = UsageTotals()
    var unready = UsageTotals()
    var missing = UsageTotals()
  }

  func proposeReplicas(for metric: ResourceMetric) throws(AutoscalerFailure) -> ReplicaProposal {
    let groups = try groupPodsByState(for: metric)
    guard groups.ready.pods > 0 else {
      throw metric.makeFetchFailure(
        "did not receive metrics for targeted pods (pods might be unready)")
    }
    if case .utilization = metric.target, groups.ready.requested == 0 {
      throw metric.makeFetchFailure("no metrics returned matched known pods")
    }
    return ReplicaProposal(
      replicas: desiredReplicas(groups, for: metric.target), title: metric.title,
      status: metric.metricStatus(
        averageMilli: groups.ready.average, utilization: groups.ready.utilization))
  }

  func proposeReplicas(for metric: CustomMetric) throws(AutoscalerFailure) -> ReplicaProposal {
    let values = try metric.metricValuesInMilliUnits(in: podMetrics)
    let (replicas, level): (Int64, Int64)
    if case .pods = metric.subject {
      var groups = PodsByState()
      for pod in pods where !pod.meta.isBeingDeleted && pod.pod?.phase != .failed {
        if pod.pod?.phase == .pending {
          groups.unready.pods += 1
        } else if let value = values[pod.meta.name] {
          groups.ready.add(UsageTotals(pods: 1, used: value))
        } else {
          groups.missing.pods += 1
        }
      }
      guard groups.ready.pods > 0 else {
        throw metric.makeFetchFailure("no values were returned for the target's pods")
      }
      replicas = desiredReplicas(groups, for: .average(milli: metric.target))
      level = groups.ready.average
    } else {
      let total = Int128(Int64(clamping: values.values.reduce(0, +)))
      // For a target on the total value, the ratio of usage to target is multiplied by the number
      // of ready pods.
      let ready = pods.count { $0.pod?.phase == .running && $0.pod?.isReady == true }
      let (share, factor) = metric.isAverage ? (Int128(max(1, current)), 1) : (1, Int128(ready))
      let targetValue = Int128(metric.target)
      let isWithinTolerance = spec.isWithinTolerance(Double(total) / Double(targetValue * share))
      replicas =
        isWithinTolerance || factor == 0
        ? current : Int64(Int32(clamping: max(0, (total * factor + targetValue - 1) / targetValue)))
      level = Int64((total + share - 1) / share)
    }
    return ReplicaProposal(
      replicas: replicas, title: metric.title, status: metric.metricStatus(milli: level))
  }

  private func desiredReplicas(_ groups: PodsByState, for target: ResourceMetric.Target) -> Int64 {
    let measured = groups.ready.usageRatio(to: target)
    var load = groups.ready
    if measured > 1 {
      load.add(groups.missing)
      load.add(groups.unready)
    } else if measured < 1 {
      load.add(groups.missing.assumingFullUsage(for: target))
    }
    let ratio = load.usageRatio(to: target)
    guard !spec.isWithinTolerance(ratio), (ratio > 1) == (measured > 1) else { return current }
    let replicas = load.desiredReplicas(for: target)
    guard load.pods > groups.ready.pods else { return replicas }
    // The pod count may differ from the replica count, and estimated usage must not reverse the
    // scaling direction.
    return ratio > 1 ? max(current, replicas) : min(current, replicas)
  }

  private func groupPodsByState(for metric: ResourceMetric) throws(AutoscalerFailure) -> PodsByState
  {
    let measured = try usageByUID(for: metric)
    guard !pods.isEmpty else {
      throw metric.makeFetchFailure("no pods returned by selector while calculating replica count")
    }
    var podGroups = PodsByState()
    for pod in pods where !pod.meta.isBeingDeleted && pod.pod?.phase != .failed {
      var load = UsageTotals(pods: 1)
      if case .utilization = metric.target {
        load.requested = try metric.totalResourceRequest(of: pod)
      }
      if pod.pod?.phase == .pending {
        podGroups.unready.add(load)
      } else if let usage = measured[pod.meta.uid], let amount = metric.resourceUsage(of: usage) {
        if metric.resource == "cpu", isWarmingUp(pod, during: usage.window) {
          podGroups.unready.add(load)
        } else {
          load.used = amount
          podGroups.ready.add(load)
        }
      } else {
        podGroups.missing.add(load)
      }
    }
    return podGroups
  }

  private func usageByUID(for metric: ResourceMetric) throws(AutoscalerFailure)
    -> [String: PodUsage]
  {
    let cause: String
    switch podMetrics {
    case .failed(let reason): cause = "unable to fetch metrics from resource metrics API: \(reason)"
    case .measured([], _): cause = "no metrics returned from resource metrics API"
    case .measured(let pods, _): return Dictionary(pods.map { ($0.uid, $0) }) { first, _ in first }
    }
    throw metric.makeFetchFailure("unable to get metrics for resource \(metric.resource): \(cause)")
  }

  /// Whether a pod is still starting. Startup often uses CPU that more replicas would not reduce.
  private func isWarmingUp(_ pod: StoredObject, during window: UsageWindow) -> Bool {
    let status = CoreV1.Pod(pod).status
    guard let ready = status.conditions["Ready"], let changed = pod.pod?.readySince,
      let started = status.startTime
    else { return true }
    let isUnready = ready.status == "False"
    guard started.distance(to: now) < settings.cpuInitializationPeriod else {
      return isUnready && started.distance(to: changed) < settings.initialReadinessDelay
    }
    return isUnready || changed.distance(to: window.end) < window.length
  }
}
