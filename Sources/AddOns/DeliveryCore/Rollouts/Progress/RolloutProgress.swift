import Base

/// Says which version of a Deployment serves, and which is being tried. A version is named by the
/// hash of its template.
///
///                  a new template             the last step
///     stable only ----------------> attempt ----------------> the previous version stands by
///          ^                           | a gate fails, or abort               | its time is over
///          +--- template put back -----+--------------------------------------+
///
/// This is all the state that there is. It lies in a Rollout's status, and weights, sizes and Jobs
/// follow from it.
struct RolloutProgress: Hashable {
  /// This version keeps all its pods, so that it can take all connections back at any moment.
  var stable: String
  var attempt: RolloutAttempt?
  /// This version was stable before, and `undo` returns to it.
  var previous: String?
  /// The previous version keeps its pods until then.
  var standbyEnd: WallTime?
  /// The Deployment still has this version's template, and is to get that of `desiredVersion` back.
  var rolledBack: String?
  /// The reason why the last attempt was taken back.
  var failure: String?
  /// The version of that attempt, which `retry` starts again.
  var failed: String?

  var desiredVersion: String { attempt?.candidate ?? stable }

  /// The size of each version in percent of the replicas.
  var percents: [String: Int64] {
    var percents: [String: Int64] = [stable: 100]
    if let attempt { percents[attempt.candidate] = Int64(attempt.percent) }
    if let previous, standbyEnd != nil { percents[previous] = 100 }
    return percents
  }

  /// Tells whether the stable version is alone, so that neither weights nor sizes are needed.
  func isSteady(in workload: RolloutTarget) -> Bool {
    attempt == nil && rolledBack == nil && standbyEnd == nil
      && workload.sets.allSatisfy { $0.hash == stable || !$0.hasPods }
  }

  /// Returns the weight of each version that has pods or may get some, at the named Service.
  func weights(at service: String, in workload: RolloutTarget) -> [String: UInt8] {
    var weights: [String: UInt8] = [:]
    for set in workload.sets where set.hasPods { weights[set.hash] = 0 }
    let share = attempt.map { $0.strategy.previewService == service ? 100 : $0.weight } ?? 0
    weights[desiredVersion] = UInt8(share)
    weights[stable] = UInt8(100 - share)
    return weights
  }

  // MARK: - Moving on

  /// Follows the Deployment's template, the gates and the clock.
  mutating func advance(_ workload: RolloutTarget, now: WallTime) {
    if let version = failed, workload[version] == nil { failed = nil }
    if let end = standbyEnd, end <= now { standbyEnd = nil }
    if let target = workload.target, target != rolledBack {
      rolledBack = nil
      if target != desiredVersion { switchVersion(to: target, in: workload, now: now) }
    }
    switch attempt?.advance(workload, now: now) {
    case nil, .inProgress: break
    case .failed(let reason): rollBack(because: reason, in: workload)
    case .succeeded:
      standbyEnd = attempt.map { now.adding($0.strategy.standby) }
      (previous, stable, attempt) = (stable, desiredVersion, nil)
    }
  }

  mutating func apply(_ request: RolloutRequest, in workload: RolloutTarget, now: WallTime) {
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

  private mutating func switchVersion(to version: String, in workload: RolloutTarget, now: WallTime)
  {
    (attempt, failure, failed) = (nil, nil, nil)
    guard version != stable, case .success(let strategy) = workload.strategy else { return }
    attempt = RolloutAttempt(candidate: version, strategy: strategy, startTime: now)
    // The way back has to be quick, and a stable version that serves nobody needs no protection.
    let isOnStandby = version == previous && standbyEnd != nil
    if isOnStandby || workload[stable]?.available == 0 { attempt?.skipToEnd() }
  }

  private mutating func rollBack(because reason: String, in workload: RolloutTarget) {
    guard let candidate = attempt.take()?.candidate else { return }
    (rolledBack, failed) = (candidate, candidate)
    failure = "\(workload.name(of: candidate)) was rolled back: \(reason)"
  }
}
