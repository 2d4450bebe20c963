import Base
import JSON
public import Objects
public import ReconcilerKit

/// Scales the target of each HorizontalPodAutoscaler according to the resource usage of its pods.
///
///     sync period elapsed, or spec changed --> request usage --> decide and write --> wait
///
/// Usage is not in the cache, so this reconciler runs periodically. Changes to pods and targets are
/// handled in the next period.
public struct AutoscalerReconciler: Reconciler {
  public let name = "horizontal-pod-autoscaler"
  public let eventSource = "horizontal-pod-autoscaler"
  public let collections: [KeyCollection]
  private let settings: AutoscalerSettings

  /// The state that the leader holds in memory for each autoscaler.
  private struct SavedState: Sendable {
    let uid: String
    var lastDecision: (at: WallTime, spec: AutoscalingV2.HorizontalPodAutoscalerSpec)?
    var history: (target: String, past: ScalingHistory)?
  }

  /// Only workloads of `kinds` are watched and scaled.
  public init(_ settings: AutoscalerSettings = AutoscalerSettings(), kinds: [Kind] = Kind.all) {
    self.settings = settings
    let optional = WorkloadScale.kinds + [.apiService, .customResourceDefinition, .namespace]
    collections = .collections(
      [.event, .horizontalPodAutoscaler, .pod] + optional.filter(kinds.contains))
  }

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    guard let key = (new ?? old)?.objectKey, key.kind == .horizontalPodAutoscaler else { return [] }
    return [.object(key)]
  }

  public func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext)
    -> ReconcilePlan
  {
    guard let autoscaler = view.activeObject(.horizontalPodAutoscaler, at: key),
      let spec = AutoscalerSpec(autoscaler, settings)
    else {
      context.savedState = nil
      return .nothing
    }
    var savedState = SavedState(uid: autoscaler.meta.uid)
    if let previous = context.savedState as? SavedState, previous.uid == savedState.uid {
      savedState = previous
    }
    if let last = savedState.lastDecision, last.spec == Autoscaler(autoscaler).spec,
      last.at.isWithin(settings.syncPeriod, before: context.now)
    {
      return ReconcilePlan(requeueAfter: settings.syncPeriod - last.at.distance(to: context.now))
    }
    savedState.lastDecision = (context.now, Autoscaler(autoscaler).spec)
    let target: ScaleTarget
    do {
      target = try ScaleTarget(of: autoscaler, in: view)
    } catch {
      // A target that was created just before its autoscaler may not be in the cache yet.
      if view.syncedRevision < autoscaler.modRevision {
        return .waiting(for: autoscaler.modRevision)
      }
      var report = AutoscalerStatusBuilder(autoscaler, at: context.now)
      report.setUnableToScale(to: "get the target's current scale", error)
      report.warnings = [error]
      context.savedState = savedState
      return ReconcilePlan(report.statusAndEventSteps(in: view), requeueAfter: settings.syncPeriod)
    }
    var decision = ScalingDecision(
      spec: spec, settings: settings, target: target,
      history: scalingHistory(of: target, in: savedState, context),
      statusBuilder: AutoscalerStatusBuilder(autoscaler, at: context.now))
    var request = target.podMetricsRequest
    request.paths = spec.metrics.compactMap {
      CustomMetric($0, of: target.podMetricsRequest, in: view)?.path
    }
    guard let usage = decision.needsUsage ? recentPodMetrics(for: request, context) : .measured([])
    else { return .requestingPodMetrics(request) }
    let steps = decision.planScalingSteps(by: usage, in: view)
    savedState.history = (target.object.meta.uid, decision.history)
    context.savedState = savedState
    return ReconcilePlan(steps, requeueAfter: settings.syncPeriod)
  }

  public func reportRejection(
    _ rejection: WriteRejection, of key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> ReconcilePlan {
    guard let autoscaler = view.activeObject(.horizontalPodAutoscaler, at: key) else {
      return .nothing
    }
    var report = AutoscalerStatusBuilder(autoscaler, at: context.now)
    report.setUnableToScale(
      to: "update the target scale", AutoscalerFailure("FailedUpdateScale", "\(rejection)"))
    report.warnings = [AutoscalerFailure("FailedRescale", "\(rejection)")]
    return ReconcilePlan(report.statusAndEventSteps(in: view))
  }

  private func scalingHistory(
    of target: ScaleTarget, in savedState: SavedState, _ context: PlanContext
  ) -> ScalingHistory {
    if context.plantedBug.is(.noStabilization) {
      return ScalingHistory(replicas: 0, at: context.now)
    }
    if let previous = savedState.history, previous.target == target.object.meta.uid {
      return previous.past
    }
    return ScalingHistory(replicas: target.replicas, at: context.now)
  }

  /// Returns the usage response if it is recent and matches the request.
  private func recentPodMetrics(for request: PodMetricsRequest, _ context: PlanContext)
    -> PodMetricsResponse.Outcome?
  {
    guard let response = context.podMetrics, response.request == request,
      response.received.isWithin(settings.syncPeriod, before: context.now)
    else { return nil }
    return response.outcome
  }
}
