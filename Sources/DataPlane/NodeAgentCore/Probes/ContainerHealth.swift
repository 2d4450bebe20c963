import Base

/// The state machine that decides whether a running container has started, is ready, or must be
/// restarted, like the kubelet's prober. It schedules checks and receives their results.
///
///     paused --> executing --> stable -----------------------\
///                     \--> postStart --> startup -------------+--> readiness --> ready
///                                             \----------------> liveness --> failing
///
/// Kubernetes treats a container without a readiness probe as ready as soon as it runs, so one that
/// crashes immediately is briefly ready each time. Here it must first be stable: its program is
/// idle, or has run for `stableAfter` and is sleeping, or has run for one second. A container that
/// exited soon after its last start must also run for longer than it did then. Only the containers
/// of `kubectl run -i` follow the Kubernetes rule.
struct ContainerHealth: Equatable, Sendable {
  let attempt: Int
  let process: ProcessIdentity
  private let startedAt: Instant
  private let requiredRunTime: Duration
  /// Whether the container counts as stable as soon as it is idle. Such a container is inspected
  /// frequently just after its start.
  private let isStableWhenIdle: Bool
  private var stage = ProcessStage.unknown
  private var nextInspection: Instant?
  private var postStart: HookState
  private var startup: ProbeState?
  private var readiness: ProbeState?
  private var liveness: ProbeState?
  /// Whether a previous agent started the container, and may have had probe results for it.
  private var isAdopted = false
  /// The container or its pod is terminating, so only the readiness probe runs.
  var isTerminating = false

  static let stableAfter = Duration.milliseconds(150)
  /// A program that never sleeps counts as stable after this time.
  private static let busyStableAfter = Duration.seconds(1)
  private static let inspectionInterval = Duration.milliseconds(20)
  /// A container that ran for less than this time has exited early.
  private static let shortRun = Duration.seconds(5)

  private enum ProcessStage: Equatable, Sendable {
    case unknown
    /// The process exists, but has not executed its program yet.
    case paused
    case executing(Instant)
    case stable
    case exited
  }

  private enum HookState: Hashable, Sendable {
    case absent
    case pending
    case running
    case done
    case failed
  }

  typealias Check = ProbeOrHookCall.Purpose

  /// `runTime` is how long the container has been running when this agent first sees it.
  init(
    _ running: RunningProcess, traits: ContainerLifecycleSettings, previous: ContainerExit?,
    runTime: Duration, now: Instant
  ) {
    attempt = running.attempt
    process = running.process
    startedAt = now + (.zero - runTime)
    let last = Duration.milliseconds(previous?.ranMilliseconds ?? 0)
    let isRestart = previous.map { $0.reason != .nodeShutdown && $0.reason != .unknown } ?? false
    requiredRunTime = Self.stableAfter + (isRestart && last < Self.shortRun ? last : .zero)
    isStableWhenIdle = traits.isOCIContainer && requiredRunTime == Self.stableAfter
    nextInspection = now
    postStart = traits.postStart == nil ? .absent : .pending
    let executingSince = startedAt
    startup = traits.startup.map { probe in
      // Allow one more failure, because the first probe runs immediately and must not shorten the
      // time that the container has to start.
      var probe = probe
      if probe.initialDelaySeconds == 0 { probe.failureThreshold += 1 }
      return ProbeState(probe, startedAt: executingSince)
    }
    readiness = traits.readiness.map { ProbeState($0, startedAt: executingSince) }
    liveness = traits.liveness.map {
      ProbeState($0, startedAt: executingSince, waitsOnePeriod: true)
    }
    // Skip the stability check only without probes and hooks, which must wait for the program.
    if traits.isAwaitedByClient, postStart == .absent, (startup ?? readiness ?? liveness) == nil {
      (stage, nextInspection) = (.stable, nil)
    }
  }

  // MARK: - Agent restart

  /// Adopts a container from a previous agent. One that has only just started is treated as new.
  mutating func adoptFromPreviousAgent(now: Instant) {
    let runTime = now - startedAt
    guard runTime >= Self.busyStableAfter else { return }
    isAdopted = true
    if postStart == .pending { postStart = .done }
    // The startup probe must have succeeded, or the container would have been stopped by now.
    if let limit = startup?.failureTimeMax, runTime > limit { startup = nil }
    readiness?.markAdoptedFromPreviousAgent()
  }

  /// Whether a previous agent started the container, and its startup or readiness is still unknown.
  var hasUnknownProbeResult: Bool {
    isAdopted && [startup, readiness].contains { $0.map { $0.result == nil } ?? false }
  }

  /// Restores the previous agent's results, which apply until a failure threshold is reached.
  mutating func restoreProbeResults(isStarted: Bool, isReady: Bool) {
    guard isAdopted else { return }
    if isStarted { startup?.assumeSuccess() }
    if isReady { readiness?.assumeSuccess() }
  }

  // MARK: - Results

  var isStarted: Bool {
    switch stage {
    case .executing, .stable: isPostStartDone && (startup == nil || startup?.result == true)
    case .unknown, .paused, .exited: false
    }
  }

  var isReady: Bool {
    stage == .stable && isStarted && (readiness == nil || readiness?.result == true)
  }

  /// Whether the container must be stopped, and then restarted according to the restart policy.
  var isFailing: Bool {
    postStart == .failed || startup?.result == false || liveness?.result == false
  }

  /// The probe that has reached its failure threshold, with its name for events.
  var failedProbe: (name: String, probe: Probe)? {
    if let startup, startup.result == false { return ("startup", startup.probe) }
    if let liveness, liveness.result == false { return ("liveness", liveness.probe) }
    return nil
  }

  /// Whether the readiness probe has a result. Until it has, its failures are normal for a start,
  /// and are not reported.
  var hasReadinessResult: Bool { readiness?.result != nil }

  /// Whether the container has neither become stable nor exited yet. Its state is about to change,
  /// so the pod's status report can be delayed.
  var isSettling: Bool {
    switch stage {
    case .unknown, .paused, .executing: true
    case .stable, .exited: false
    }
  }

  private var isPostStartDone: Bool { postStart == .absent || postStart == .done }

  // MARK: - Scheduling checks

  var nextDue: Instant? { schedule.compactMap(\.due).min() }

  /// Returns the checks that are due, and marks them as started. Each must get exactly one result.
  mutating func startDueChecks(now: Instant) -> [Check] {
    let due = schedule.filter { $0.due.map { $0 <= now } ?? false }.map(\.check)
    for check in due {
      switch check {
      case .inspect: nextInspection = nil
      case .postStart: postStart = .running
      case .startup: startup?.markStarted()
      case .readiness: readiness?.markStarted()
      case .liveness: liveness?.markStarted()
      case .preStop: break
      }
    }
    return due
  }

  private var schedule: [(check: Check, due: Instant?)] {
    var schedule: [(Check, Instant?)] = [(.inspect, nextInspection)]
    switch stage {
    case .unknown, .paused, .exited: return schedule
    case .executing, .stable: break
    }
    if postStart == .pending { schedule.append((.postStart, startedAt)) }
    guard isPostStartDone else { return schedule }
    if isFailing || isTerminating {
      return isStarted ? schedule + [(.readiness, readiness?.due)] : schedule
    }
    if let startup, startup.result != true { return schedule + [(.startup, startup.due)] }
    return schedule + [(.readiness, readiness?.due), (.liveness, liveness?.due)]
  }

  func action(for check: Check, _ traits: ContainerLifecycleSettings) -> ContainerAction? {
    switch check {
    case .inspect: .inspect(process)
    case .postStart: traits.postStart
    case .startup: traits.startup?.action
    case .readiness: traits.readiness?.action
    case .liveness: traits.liveness?.action
    case .preStop: traits.preStop
    }
  }

  // MARK: - Handling results

  mutating func handleResult(_ check: Check, _ outcome: ProbeOrHookResult, now: Instant) {
    if case .inspected(let stage) = outcome { return handleProcessInspection(at: stage, now: now) }
    switch check {
    case .inspect, .preStop: break
    case .postStart: postStart = outcome == .succeeded ? .done : .failed
    case .startup:
      // The probe was started before the previous agent's result was restored.
      if startup?.result == true { return }
      startup?.handleResult(outcome, retriesQuickly: false, now: now)
    case .readiness: readiness?.handleResult(outcome, retriesQuickly: true, now: now)
    case .liveness: liveness?.handleResult(outcome, retriesQuickly: false, now: now)
    }
  }

  private mutating func handleProcessInspection(at activity: ProcessRunState, now: Instant) {
    let soon = now + max(.milliseconds(1), (now - startedAt) / 4)
    defer { if isStableWhenIdle { nextInspection = nextInspection.map { min($0, soon) } } }
    switch activity {
    case .exited: stage = .exited
    case .paused:
      stage = .paused
      nextInspection = now + Self.inspectionInterval
    case .busy, .waiting, .idle:
      let executingSince: Instant
      switch stage {
      case .executing(let time): executingSince = time
      // A container that a previous agent started has been executing since its start.
      case .unknown: executingSince = now - startedAt >= Self.busyStableAfter ? startedAt : now
      case .paused, .exited, .stable: executingSince = now
      }
      let runTime = now - executingSince
      var required =
        activity == .busy ? max(requiredRunTime, Self.busyStableAfter) : requiredRunTime
      if activity == .idle, isStableWhenIdle { required = .zero }
      if runTime >= required {
        stage = .stable
      } else {
        stage = .executing(executingSince)
        nextInspection =
          runTime < requiredRunTime ? executingSince + requiredRunTime : now + .milliseconds(100)
      }
    }
  }
}
