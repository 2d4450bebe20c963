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
/// `steadyAfter` and has come to wait for something; a program that never waits, after a second.
/// A container that is all at rest need not wait. One that ended soon after its start must outlast
/// that run first. Only for `kubectl run -i` does Kubernetes' rule hold.
struct ContainerHealth: Equatable, Sendable {
  let attempt: Int
  let process: ProcessIdentity
  private let startedAt: Instant
  private let needed: Duration
  /// Coming to rest is enough for it, so it is looked at often while it is young.
  private let mayRest: Bool
  private var sight = Sight.unseen
  private var nextLook: Instant?
  private var postStart: Once
  private var startup: ProbeState?
  private var readiness: ProbeState?
  private var liveness: ProbeState?
  /// An earlier life of the agent has started it, and knew more of it.
  private var isAdopted = false
  /// The container or its pod is terminating, so only the readiness probe runs.
  var isTerminating = false

  static let steadyAfter = Duration.milliseconds(150)
  /// A program that only computes is taken for steady after this time.
  private static let busyPatience = Duration.seconds(1)
  private static let lookInterval = Duration.milliseconds(20)
  /// A run below this ended "soon after its start".
  private static let shortRun = Duration.seconds(5)

  private enum Sight: Equatable, Sendable {
    case unseen
    /// The process exists and has not begun with its program.
    case held
    case begun(Instant)
    case steady
    case gone
  }

  private enum Once: Hashable, Sendable {
    case nothing
    case wanted
    case asked
    case done
    case failed
  }

  typealias Question = ContainerCall.Purpose

  /// `ran`: how long it has been running when this agent first sees it.
  init(
    _ running: RunningProcess, traits: ContainerTraits, previous: ContainerExit?, ran: Duration,
    now: Instant
  ) {
    attempt = running.attempt
    process = running.process
    startedAt = now + (.zero - ran)
    let last = Duration.milliseconds(previous?.ranMilliseconds ?? 0)
    let isRestart = previous.map { $0.reason != .nodeShutdown && $0.reason != .unknown } ?? false
    needed = Self.steadyAfter + (isRestart && last < Self.shortRun ? last : .zero)
    mayRest = traits.isContained && needed == Self.steadyAfter
    nextLook = now
    postStart = traits.postStart == nil ? .nothing : .wanted
    let begun = startedAt
    startup = traits.startup.map { probe in
      // It is asked at once, which must not cost one of the periods that it is promised.
      var probe = probe
      if probe.initialDelaySeconds == 0 { probe.failureThreshold += 1 }
      return ProbeState(probe, begun: begun)
    }
    readiness = traits.readiness.map { ProbeState($0, begun: begun) }
    liveness = traits.liveness.map { ProbeState($0, begun: begun, isPatient: true) }
    // Probes and hooks must not begin before the program does.
    if traits.isAwaited, postStart == .nothing, (startup ?? readiness ?? liveness) == nil {
      (sight, nextLook) = (.steady, nil)
    }
  }

  // MARK: - After the agent's restart

  /// It ran before this agent came. One that had just begun is treated as if it began now.
  mutating func adopt(now: Instant) {
    let ran = now - startedAt
    guard ran >= Self.busyPatience else { return }
    isAdopted = true
    if postStart == .wanted { postStart = .done }
    // Had it not succeeded in that time, the container would have been ended.
    if let limit = startup?.longestWait, ran > limit { startup = nil }
    readiness?.adopt()
  }

  /// The earlier life knew what this one has yet to find out.
  var isUnsure: Bool {
    isAdopted && [startup, readiness].contains { $0.map { $0.verdict == nil } ?? false }
  }

  /// What the earlier life told last. It stands until probes say otherwise, as often in a row as
  /// they always must.
  mutating func inherit(isStarted: Bool, isReady: Bool) {
    guard isAdopted else { return }
    if isStarted { startup?.assumeSuccess() }
    if isReady { readiness?.assumeSuccess() }
  }

  // MARK: - Verdicts

  var isStarted: Bool {
    switch sight {
    case .begun, .steady: isPostStartDone && (startup == nil || startup?.verdict == true)
    case .unseen, .held, .gone: false
    }
  }

  var isReady: Bool {
    sight == .steady && isStarted && (readiness == nil || readiness?.verdict == true)
  }

  /// It is to be ended, and started again as the pod's policy says.
  var isFailing: Bool {
    postStart == .failed || startup?.verdict == false || liveness?.verdict == false
  }

  /// The probe that it has failed for good, by its name in events.
  var failedProbe: (name: String, probe: Probe)? {
    if let startup, startup.verdict == false { return ("startup", startup.probe) }
    if let liveness, liveness.verdict == false { return ("liveness", liveness.probe) }
    return nil
  }

  /// Until then failures of its readiness probe are those of a start, and no news.
  var hasReadinessVerdict: Bool { readiness?.verdict != nil }

  /// What is known of it will soon be better known: no need to tell of it yet.
  var isSettling: Bool {
    switch sight {
    case .unseen, .held, .begun: true
    case .steady, .gone: false
    }
  }

  private var isPostStartDone: Bool { postStart == .nothing || postStart == .done }

  // MARK: - Questions

  var nextDue: Instant? {
    questions.compactMap(\.due).min()
  }

  /// What is to be asked by now; each is answered once.
  mutating func ask(now: Instant) -> [Question] {
    let due = questions.filter { $0.due.map { $0 <= now } ?? false }.map(\.question)
    for question in due {
      switch question {
      case .look: nextLook = nil
      case .postStart: postStart = .asked
      case .startup: startup?.asked()
      case .readiness: readiness?.asked()
      case .liveness: liveness?.asked()
      case .preStop: break
      }
    }
    return due
  }

  private var questions: [(question: Question, due: Instant?)] {
    var questions: [(Question, Instant?)] = [(.look, nextLook)]
    switch sight {
    case .unseen, .held, .gone: return questions
    case .begun, .steady: break
    }
    if postStart == .wanted { questions.append((.postStart, startedAt)) }
    guard isPostStartDone else { return questions }
    if isFailing || isTerminating {
      return isStarted ? questions + [(.readiness, readiness?.due)] : questions
    }
    if let startup, startup.verdict != true { return questions + [(.startup, startup.due)] }
    return questions + [(.readiness, readiness?.due), (.liveness, liveness?.due)]
  }

  func action(for question: Question, _ traits: ContainerTraits) -> ContainerAction? {
    switch question {
    case .look: .look(process)
    case .postStart: traits.postStart
    case .startup: traits.startup?.action
    case .readiness: traits.readiness?.action
    case .liveness: traits.liveness?.action
    case .preStop: traits.preStop
    }
  }

  // MARK: - Answers

  mutating func answered(_ question: Question, _ outcome: CallOutcome, now: Instant) {
    if case .seen(let sight) = outcome { return look(at: sight, now: now) }
    switch question {
    case .look, .preStop: break
    case .postStart: postStart = outcome == .succeeded ? .done : .failed
    case .startup:
      // Asked before it was known that the container had started long ago.
      if startup?.verdict == true { return }
      startup?.answered(outcome, isEager: false, now: now)
    case .readiness: readiness?.answered(outcome, isEager: true, now: now)
    case .liveness: liveness?.answered(outcome, isEager: false, now: now)
    }
  }

  private mutating func look(at seen: ProcessSight, now: Instant) {
    let soon = now + max(.milliseconds(1), (now - startedAt) / 4)
    defer { if mayRest { nextLook = nextLook.map { min($0, soon) } } }
    switch seen {
    case .gone: sight = .gone
    case .held:
      sight = .held
      nextLook = now + Self.lookInterval
    case .busy, .waiting, .resting:
      let begun: Instant
      switch sight {
      case .begun(let time): begun = time
      // One that an earlier life of the agent started has long begun.
      case .unseen: begun = now - startedAt >= Self.busyPatience ? startedAt : now
      case .held, .gone, .steady: begun = now
      }
      let ran = now - begun
      var wanted = seen == .busy ? max(needed, Self.busyPatience) : needed
      if seen == .resting, mayRest { wanted = .zero }
      if ran >= wanted {
        sight = .steady
      } else {
        sight = .begun(begun)
        nextLook = ran < needed ? begun + needed : now + .milliseconds(100)
      }
    }
  }
}
