import Base
public import JSON
import KubeClientCore

/// The phase and status message of a rollout.
public struct RolloutSummary: Hashable, Sendable {
  public let phase: Phase
  public let message: String

  public enum Phase: String, Sendable {
    case progressing = "Progressing"
    case paused = "Paused"
    case healthy = "Healthy"
    case degraded = "Degraded"
  }

  /// The end of the message that asks for promotion. Clients match it, so it must not change.
  fileprivate static let promotionSuffix = "for keelson rollout promote"

  public static func needsPromotion(_ message: String?) -> Bool {
    message?.hasSuffix(promotionSuffix) == true
  }

  init(_ phase: Phase, _ message: String) {
    self.phase = phase
    self.message = message
  }

  /// Reads a Rollout's status. Returns nil until the controller has observed its request, its spec
  /// and this generation of its Deployment, and while the controller is reverting a template.
  public init?(of rollout: JSONValue, deploymentGeneration: Int64) {
    guard let status = rollout["status"], status["request"]?.string == nil, rollout.isObserved,
      status["workloadObservedGeneration"]?.int64 ?? 0 >= deploymentGeneration,
      let phase = status["phase"]?.string.flatMap(Phase.init),
      phase == .degraded || status["withdrawnRS"]?.string == nil
    else { return nil }
    self.init(phase, status["message"]?.string ?? "")
  }
}

extension RolloutProgress {
  func summary(in workload: RolloutWorkloadState) -> RolloutSummary {
    if let attempt { return attempt.summary(in: workload) }
    let name = workload.replicaSetName(of: stable)
    if rolledBack != nil { return .init(.progressing, failure ?? "rolling back to \(name)") }
    if case .failure(let error) = workload.strategy {
      return .init(.degraded, "the rollout configuration is invalid: \(error)")
    }
    if workload.isPaused {
      return .init(.paused, "\(name) is serving; updates are paused by spec.paused")
    }
    if let failure { return .init(.degraded, failure) }
    guard workload.isAvailable(stable, atPercent: 100) else {
      return .init(
        workload.showsFailure ? .degraded : .progressing,
        "\(name) is waiting for its pods to become available")
    }
    guard let previous, let standbyEnd else { return .init(.healthy, "\(name) is serving") }
    let standby =
      "\(workload.replicaSetName(of: previous)) is on standby until \(standbyEnd.rfc3339)"
    return .init(.healthy, "\(name) is serving; \(standby)")
  }
}

extension RolloutAttempt {
  fileprivate func summary(in workload: RolloutWorkloadState) -> RolloutSummary {
    let position = "step \(index + 1) of \(strategy.steps.count)"
    let head =
      "\(position): \(workload.replicaSetName(of: candidate)) has \(weight)% of traffic; waiting"
    if workload.isPaused { return .init(.paused, "\(head) while spec.paused is set") }
    guard let stepStartTime else {
      return .init(.progressing, "\(head) for its pods to become available")
    }
    switch step {
    case .pause(nil): return .init(.paused, "\(head) \(RolloutSummary.promotionSuffix)")
    case .pause(let time?):
      return .init(.paused, "\(head) until \(stepStartTime.adding(time).rfc3339)")
    case .weight, .analysis, .awaitBackgroundGates:
      let pendingGates = (stepGates + backgroundGates).filter { !$0.hasPassed }.map(\.gate.name)
      return .init(.progressing, "\(head) for gate \(pendingGates.joined(separator: ", "))")
    }
  }
}
