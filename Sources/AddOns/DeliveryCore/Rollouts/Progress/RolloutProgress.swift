import Base

/// Records which version of a Deployment is serving, and which is being rolled out. A version is
/// identified by the hash of its template.
///
///                  a new template             the last step
///     stable only ----------------> attempt ----------------> previous version on standby
///          ^                           | analysis fails, or abort             | standby ends
///          +--- template reverted -----+--------------------------------------+
///
/// This is the complete state. It is stored in a Rollout's status. Traffic weights, replica counts
/// and analysis Jobs are derived from it.
struct RolloutProgress: Hashable {
  /// The stable version. It keeps all its pods, so that it can serve all traffic again at any time.
  var stable: String
  var attempt: RolloutAttempt?
  /// The previous stable version, which `undo` restores.
  var previous: String?
  /// The time until which the previous version keeps its pods.
  var standbyEnd: WallTime?
  /// The rolled-back version whose template the Deployment still has. It must be replaced with the
  /// template of `desiredVersion`.
  var rolledBack: String?
  var failure: String?
  /// The version of the last attempt that was rolled back. `retry` starts it again.
  var failed: String?

  var desiredVersion: String { attempt?.candidate ?? stable }

  /// The number of pods of each version, as a percentage of the desired replicas.
  var percents: [String: Int64] {
    var percents: [String: Int64] = [stable: 100]
    if let attempt { percents[attempt.candidate] = Int64(attempt.percent) }
    if let previous, standbyEnd != nil { percents[previous] = 100 }
    return percents
  }

  /// Returns whether only the stable version has pods, so that neither traffic weights nor replica
  /// overrides are needed.
  func hasOnlyStablePods(in workload: RolloutWorkloadState) -> Bool {
    attempt == nil && rolledBack == nil && standbyEnd == nil
      && workload.sets.allSatisfy { $0.hash == stable || !$0.hasPods }
  }

  /// Returns the weight of each version that has pods or may get some, at the named Service.
  func trafficWeights(at service: String, in workload: RolloutWorkloadState) -> [String: UInt8] {
    var weights: [String: UInt8] = [:]
    for set in workload.sets where set.hasPods { weights[set.hash] = 0 }
    let share = attempt.map { $0.strategy.previewService == service ? 100 : $0.weight } ?? 0
    weights[desiredVersion] = UInt8(share)
    weights[stable] = UInt8(100 - share)
    return weights
  }

  // MARK: - Advancing

  /// Updates the state from the Deployment's template, the analysis checks and the time.
  mutating func updateProgress(_ workload: RolloutWorkloadState, now: WallTime) {
    if let version = failed, workload[version] == nil { failed = nil }
    if let end = standbyEnd, end <= now { standbyEnd = nil }
    if let target = workload.target, target != rolledBack {
      rolledBack = nil
      if target != desiredVersion { switchVersion(to: target, in: workload, now: now) }
    }
    switch attempt?.runStrategySteps(workload, now: now) {
    case nil, .inProgress: break
    case .failed(let reason): rollBack(because: reason, in: workload)
    case .succeeded:
      standbyEnd = attempt.map { now.adding($0.strategy.standby) }
      (previous, stable, attempt) = (stable, desiredVersion, nil)
    }
  }

  mutating func apply(
    _ request: RolloutUserAction, in workload: RolloutWorkloadState, now: WallTime
  ) {
    switch request {
    case .promote:
      attempt?.endPause()
      failure = nil
    case .promoteFully: attempt?.skipToEnd()
    case .abort: rollBack(because: "the rollout was aborted", in: workload)
    case .retry:
      guard attempt == nil, let version = failed else { return }
      switchVersion(to: version, in: workload, now: now)
      if desiredVersion != stable { rolledBack = stable }
    case .undo:
      guard let goal = attempt == nil ? previous : stable, workload[goal] != nil else { return }
      let abandoned = desiredVersion
      switchVersion(to: goal, in: workload, now: now)
      attempt?.skipToEnd()
      if desiredVersion != abandoned { rolledBack = abandoned }
    }
  }

  private mutating func switchVersion(
    to version: String, in workload: RolloutWorkloadState, now: WallTime
  ) {
    (attempt, failure, failed) = (nil, nil, nil)
    guard version != stable, case .success(let strategy) = workload.strategy else { return }
    attempt = RolloutAttempt(candidate: version, strategy: strategy, startTime: now)
    // Skip the steps when returning to the previous version, because a rollback must be fast. Also
    // skip them if the stable version has no available pods, because there is no traffic to
    // protect.
    let isOnStandby = version == previous && standbyEnd != nil
    if isOnStandby || workload[stable]?.available == 0 { attempt?.skipToEnd() }
  }

  private mutating func rollBack(because reason: String, in workload: RolloutWorkloadState) {
    guard let candidate = attempt.take()?.candidate else { return }
    (rolledBack, failed) = (candidate, candidate)
    failure = "\(workload.replicaSetName(of: candidate)) was rolled back: \(reason)"
  }
}
