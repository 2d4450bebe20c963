import Base

/// Whether a container that runs has started, is ready, or must be restarted: what the kubelet's
/// prober decides, as a value. It asks questions and is told the answers.
///
///     held at its gate --> begun --> steady ----------------\
///                            \--> postStart --> startup -----+--> readiness --> ready
///                                                    \--------> liveness --> failing
///
/// Kubernetes counts a container without a readiness probe as ready as soon as it runs, so that one
/// that fails at once is ready for a moment each time. Here it counts once its program has run for
/// `stableAfter` and has come to wait for something; a program that never waits, after a second.
/// A container that is all at rest need not wait. One that ended soon after its start must outlast
/// that run first. Only for `kubectl run -i` does Kubernetes' rule hold.
struct ContainerHealth: Equatable, Sendable {
  let attempt: Int
  let process: ProcessIdentity
  private let startedAt: Instant
  private let requiredRunTime: Duration
  /// Coming to rest is enough for it, so it is looked at often while it is young.
  private let isStableWhenIdle: Bool
  private var stage = Stage.unknown
  private var nextInspection: Instant?
  private var postStart: HookState
  private var startup: ProbeState?
  private var readiness: ProbeState?
  private var liveness: ProbeState?
  /// An earlier life of the agent has started it, and knew more of it.
  private var isAdopted = false
  /// The container or its pod is terminating, so only the readiness probe runs.
  var isTerminating = false

  static let stableAfter = Duration.milliseconds(150)
  /// A program that only computes is taken for steady after this time.
  private static let busyStableAfter = Duration.seconds(1)
  private static let inspectionInterval = Duration.milliseconds(20)
  /// A run below this ended "soon after its start".
  private static let shortRun = Duration.seconds(5)

  private enum Stage: Equatable, Sendable {
    case unknown
    /// The process exists and has not begun with its program.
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

  typealias Check = ContainerCall.Purpose

  /// `runTime`: how long it has been running when this agent first sees it.
  init(
    _ running: RunningProcess, traits: ContainerTraits, previous: ContainerExit?, runTime: Duration,
    now: Instant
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
      // It is asked at once, which must not cost one of the periods that it is promised.
      var probe = probe
      if probe.initialDelaySeconds == 0 { probe.failureThreshold += 1 }
      return ProbeState(probe, startedAt: executingSince)
    }
    readiness = traits.readiness.map { ProbeState($0, startedAt: executingSince) }
    liveness = traits.liveness.map {
      ProbeState($0, startedAt: executingSince, waitsOnePeriod: true)
    }
    // Probes and hooks must not begin before the program does.
    if traits.isAwaitedByClient, postStart == .absent, (startup ?? readiness ?? liveness) == nil {
      (stage, nextInspection) = (.stable, nil)
    }
  }

  // MARK: - After the agent's restart

  /// It ran before this agent came. One that had just begun is treated as if it began now.
  mutating func adopt(now: Instant) {
    let runTime = now - startedAt
    guard runTime >= Self.busyStableAfter else { return }
    isAdopted = true
    if postStart == .pending { postStart = .done }
    // Had it not succeeded in that time, the container would have been ended.
    if let limit = startup?.failureTimeMax, runTime > limit { startup = nil }
    readiness?.adopt()
  }

  /// The earlier life knew what this one has yet to find out.
  var hasUnknownProbeResult: Bool {
    isAdopted && [startup, readiness].contains { $0.map { $0.result == nil } ?? false }
  }

  /// What the earlier life told last. It stands until probes say otherwise, as often in a row as
  /// they always must.
  mutating func restore(isStarted: Bool, isReady: Bool) {
    guard isAdopted else { return }
    if isStarted { startup?.assumeSuccess() }
    if isReady { readiness?.assumeSuccess() }
  }

  // MARK: - Verdicts

  var isStarted: Bool {
    switch stage {
    case .executing, .stable: isPostStartDone && (startup == nil || startup?.result == true)
    case .unknown, .paused, .exited: false
    }
  }

  var isReady: Bool {
    stage == .stable && isStarted && (readiness == nil || readiness?.result == true)
  }

  /// It is to be ended, and started again as the pod's policy says.
  var isFailing: Bool {
    postStart == .failed || startup?.result == false || liveness?.result == false
  }

  /// The probe that it has failed for good, by its name in events.
  var failedProbe: (name: String, probe: Probe)? {
    if let startup, startup.result == false { return ("startup", startup.probe) }
    if let liveness, liveness.result == false { return ("liveness", liveness.probe) }
    return nil
  }

  /// Until then failures of its readiness probe are those of a start, and no news.
  var hasReadinessResult: Bool { readiness?.result != nil }

  /// What is known of it will soon be better known: no need to tell of it yet.
  var isSettling: Bool {
    switch stage {
    case .unknown, .paused, .executing: true
    case .stable, .exited: false
    }
  }

  private var isPostStartDone: Bool { postStart == .absent || postStart == .done }

  // MARK: - Questions

  var nextDue: Instant? {
    schedule.compactMap(\.due).min()
  }

  /// What is to be asked by now; each is answered once.
  mutating func startDueChecks(now: Instant) -> [Check] {
    let due = schedule.filter { $0.due.map { $0 <= now } ?? false }.map(\.question)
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

  private var schedule: [(question: Check, due: Instant?)] {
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

  func action(for check: Check, _ traits: ContainerTraits) -> ContainerAction? {
    switch check {
    case .inspect: .inspect(process)
    case .postStart: traits.postStart
    case .startup: traits.startup?.action
    case .readiness: traits.readiness?.action
    case .liveness: traits.liveness?.action
    case .preStop: traits.preStop
    }
  }

  // MARK: - Answers

  mutating func handleResult(_ check: Check, _ outcome: ContainerCallResult, now: Instant) {
    if case .inspected(let stage) = outcome { return handleInspection(at: stage, now: now) }
    switch check {
    case .inspect, .preStop: break
    case .postStart: postStart = outcome == .succeeded ? .done : .failed
    case .startup:
      // Asked before it was known that the container had started long ago.
      if startup?.result == true { return }
      startup?.handleResult(outcome, retriesQuickly: false, now: now)
    case .readiness: readiness?.handleResult(outcome, retriesQuickly: true, now: now)
    case .liveness: liveness?.handleResult(outcome, retriesQuickly: false, now: now)
    }
  }

  private mutating func handleInspection(at activity: ProcessActivity, now: Instant) {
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
      // One that an earlier life of the agent started has long begun.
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
