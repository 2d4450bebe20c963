import Base

/// The progress of one new version through the steps of a strategy.
///
/// Each step starts only when the pods that it needs are available, so a version never gets more
/// traffic than its pods can serve.
struct RolloutAttempt: Hashable {
  /// The hash of the new version's template.
  let candidate: String
  /// The strategy at the start of the attempt. It is fixed, so that step indexes stay valid.
  let strategy: RolloutStrategy
  let startTime: WallTime
  var index = 0
  /// The percentage of new connections that the candidate gets.
  var weight = 0
  /// When the current step began to wait for its pods. Pausing the Deployment resets it.
  var waitingSince: WallTime?
  /// The time at which the step started, or nil until it has its pods.
  var stepStartTime: WallTime?
  var stepGates: [GateProgress] = []
  var backgroundGates: [GateProgress] = []

  enum Outcome: Hashable {
    case inProgress
    case succeeded
    case failed(String)
  }

  var step: RolloutStrategy.Step { strategy.steps[index] }
  var percent: Int { strategy.replicaPercent(at: index) }

  var isAtPause: Bool { if case .pause = step { stepStartTime != nil } else { false } }

  /// The analysis checks that still need measurements, each with a unique name for the next one.
  var pendingGates: [(name: String, run: GateProgress)] {
    let ofStep = stepGates.enumerated().filter { !$1.hasPassed }
    let ofBackground = backgroundGates.enumerated().filter { _, run in
      if case .job = run.gate.check { !run.hasPassed } else { true }
    }
    return ofStep.map { (measurementName(of: $1, at: "\(index)-\($0)"), $1) }
      + ofBackground.map { (measurementName(of: $1, at: "b\($0)"), $1) }
  }

  /// A name that is unique among the attempts of the Deployment.
  var name: String { String(startTime.milliseconds, radix: 36) }

  private func measurementName(of run: GateProgress, at position: String) -> String {
    "\(name)-\(position)-\(run.passes + run.failures)"
  }

  /// Returns the times at which the attempt can advance without any other event.
  func deadlines(for workload: RolloutWorkloadState) -> [WallTime] {
    var end = waitingSince?.adding(workload.progressDeadline)
    if case .pause(let time?) = step, let stepStartTime { end = stepStartTime.adding(time) }
    return pendingGates.map(\.run.due) + [end].compactMap(\.self)
  }

  // MARK: - Advancing

  /// Records measurement results, which are keyed by the names in `pendingGates`.
  mutating func record(_ measurements: [String: GateMeasurement], at now: WallTime) {
    for (position, run) in stepGates.enumerated() {
      let name = measurementName(of: run, at: "\(index)-\(position)")
      if let found = measurements[name] { stepGates[position].record(found, at: now) }
    }
    for (position, run) in backgroundGates.enumerated() {
      let name = measurementName(of: run, at: "b\(position)")
      if let found = measurements[name] { backgroundGates[position].record(found, at: now) }
    }
  }

  /// Advances through as many steps of the rollout strategy as possible.
  mutating func runStrategySteps(_ workload: RolloutWorkloadState, now: WallTime) -> Outcome {
    if let run = (stepGates + backgroundGates).first(where: \.hasFailed) {
      return .failed("gate \(run.gate.name) failed: \(run.lastResult)")
    }
    guard !workload.isPaused else {
      waitingSince = nil
      return .inProgress
    }
    while stepStartTime != nil || workload.isAvailable(candidate, atPercent: percent) {
      if stepStartTime == nil { startStep(at: now) }
      guard isStepDone(at: now) else { return .inProgress }
      guard index + 1 < strategy.steps.count else { return .succeeded }
      moveToStep(to: index + 1)
    }
    let since = waitingSince ?? now
    waitingSince = since
    let isLate = now >= since.adding(workload.progressDeadline)
    return isLate
      ? .failed("the new pods were not ready within progressDeadlineSeconds") : .inProgress
  }

  mutating func endPause() {
    if isAtPause { moveToStep(to: index + 1) }
  }

  /// Skips all remaining pauses and analysis checks. The last step still waits for its pods.
  mutating func skipToEnd() {
    moveToStep(to: strategy.steps.count - 1)
    backgroundGates = []
  }

  private mutating func moveToStep(to next: Int) {
    (index, waitingSince, stepStartTime, stepGates) = (next, nil, nil, [])
  }

  private mutating func startStep(at now: WallTime) {
    (waitingSince, stepStartTime) = (nil, now)
    switch step {
    case .weight(let percent): weight = percent
    case .analysis(let gates): stepGates = GateProgress.initialProgress(gates, at: now)
    case .pause, .awaitBackgroundGates: break
    }
    // Start the background analysis checks only once the canary gets traffic, because missing data
    // would count as a failed measurement.
    if backgroundGates.isEmpty, index >= strategy.backgroundStart,
      weight > 0 || step == .awaitBackgroundGates
    {
      backgroundGates = GateProgress.initialProgress(strategy.background, at: now)
    }
  }

  private func isStepDone(at now: WallTime) -> Bool {
    switch step {
    case .weight: true
    case .pause(nil): false
    case .pause(let time?): now >= (stepStartTime ?? now).adding(time)
    case .analysis: stepGates.allSatisfy(\.hasPassed)
    case .awaitBackgroundGates: backgroundGates.allSatisfy(\.hasPassed)
    }
  }
}
