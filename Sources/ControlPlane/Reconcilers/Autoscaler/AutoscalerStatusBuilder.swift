import Base
import JSON
import Objects
import ReconcilerKit
import Registry

/// Collects the status and warnings of one scaling decision, and converts them to steps.
struct AutoscalerStatusBuilder {
  let autoscaler: StoredObject
  let now: WallTime
  var status: AutoscalingV2.HorizontalPodAutoscalerStatus
  var warnings: [AutoscalerFailure] = []

  enum ConditionType: String {
    case ableToScale = "AbleToScale"
    case scalingActive = "ScalingActive"
    case scalingLimited = "ScalingLimited"
  }

  init(_ autoscaler: StoredObject, at now: WallTime) {
    self.autoscaler = autoscaler
    self.now = now
    status = Autoscaler(autoscaler).status
  }

  mutating func setCondition(
    _ type: ConditionType, _ isTrue: Bool, _ reason: String, _ message: String
  ) {
    status.conditions.set(.init(type.rawValue, isTrue ? "True" : "False", reason, message), at: now)
  }

  /// `action` completes the sentence "the HPA controller was unable to".
  mutating func setUnableToScale(to action: String, _ failure: AutoscalerFailure) {
    setCondition(
      .ableToScale, false, failure.reason,
      "the HPA controller was unable to \(action): \(failure.message)")
  }

  /// Returns the steps that write a changed status and record each new warning as an Event.
  func statusAndEventSteps(in view: ClusterView) -> [WriteStep] {
    let isChanged = Autoscaler(autoscaler).status != status
    return (isChanged ? [WriteStep([update])] : []) + warningEventSteps(in: view)
  }

  /// Returns the steps that scale the target. The target, the status and the Event are written
  /// atomically.
  func rescaleSteps(
    scaling target: ScaleTarget, to replicas: Int64, because reason: String, in view: ClusterView
  ) -> [WriteStep] {
    let event = PlannedEvent.normal(
      autoscaler, "SuccessfulRescale", "New size: \(replicas); reason: \(reason)")
    // The scaling step comes last, because a failed plan discards its update of the scaling
    // history, which must include every change that was committed.
    return warningEventSteps(in: view) + [
      WriteStep(
        [target.scaleIntent(to: replicas), update], guards: [.unchanged(autoscaler)], event: event)
    ]
  }

  private var update: WriteIntent {
    var updated = Autoscaler(autoscaler)
    updated.status = status
    return .updateStatus(from: autoscaler, to: updated.json)
  }

  private func warningEventSteps(in view: ClusterView) -> [WriteStep] {
    warnings.map {
      PlannedEvent.warning(autoscaler, $0.reason, $0.message)
    }.filter { $0.isUnrecorded(in: view) }.map { WriteStep([], event: $0) }
  }
}
