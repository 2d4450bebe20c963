import Base
import JSON
import Testing

@testable import NodeAgentCore

/// Feeds check results to a container at chosen times, and verifies its state.
@Suite struct `A container's health` {
  private let process = ProcessIdentity(pid: 7, startTicks: 99, boot: "b")

  private func time(_ milliseconds: Int64) -> Instant {
    Instant(nanoseconds: 1_000_000_000_000 + milliseconds * 1_000_000)
  }

  private func health(
    _ traits: ContainerLifecycleSettings = ContainerLifecycleSettings(),
    previous: ContainerExit? = nil,
    ran: Duration = .zero
  ) -> ContainerHealth {
    let running = RunningProcess(
      attempt: 1, process: process, startedAt: WallTime(milliseconds: 5))
    return ContainerHealth(running, traits: traits, previous: previous, runTime: ran, now: time(0))
  }

  /// Advances time. `activity` gives the result of each inspection, from the time in milliseconds.
  private func inspect(
    _ health: inout ContainerHealth, until end: Int64, _ activity: (Int64) -> ProcessRunState
  ) {
    for millisecond in 0...end {
      for check in health.startDueChecks(now: time(millisecond)) where check == .inspect {
        health.handleResult(.inspect, .inspected(activity(millisecond)), now: time(millisecond))
      }
    }
  }

  /// `false` runs for a few milliseconds once it is scheduled, which on a busy host can be long
  /// after it is recorded.
  @Test(arguments: [1, 30, 400])
  func `a program that exits immediately is never ready`(startDelay: Int64) {
    var health = health()
    var wasReady = false
    for end in stride(from: Int64(0), through: 3000, by: 10) {
      inspect(&health, until: end) { now in
        now < startDelay ? .paused : now < startDelay + 60 ? .busy : .exited
      }
      wasReady = wasReady || health.isReady
    }
    #expect(!wasReady && !health.isSettling)
  }

  /// The program may be about to exit, but gets too little CPU time to do so.
  @Test func `a program that never sleeps is not ready within the first second`() {
    var health = health()
    inspect(&health, until: 900) { _ in .busy }
    #expect(!health.isReady)
    inspect(&health, until: 1500) { _ in .busy }
    #expect(health.isReady)
  }

  @Test func `a sleeping program is ready in well under a second`() {
    var health = health()
    inspect(&health, until: 200) { $0 < 10 ? .paused : $0 < 40 ? .busy : .waiting }
    #expect(health.isReady && health.isStarted && !health.isSettling)
  }

  @Test func `a restarted container is ready only once it outlasts its previous short run`() {
    let exit = ContainerExit(
      attempt: 1, code: 1, reason: .error, startedAt: WallTime(milliseconds: 0),
      finishedAt: WallTime(milliseconds: 1200), ranMilliseconds: 1200)
    var health = health(previous: exit)
    inspect(&health, until: 1300) { _ in .waiting }
    #expect(!health.isReady)
    inspect(&health, until: 1400) { _ in .waiting }
    #expect(health.isReady)
  }

  /// An agent restart must not make its pods unready.
  @Test func `a container that started before the agent is ready at the first check`() {
    var health = health(ran: .seconds(600))
    inspect(&health, until: 0) { _ in .waiting }
    #expect(health.isReady)
  }

  // MARK: - Probes

  private func probe(_ period: Int, success: Int = 1, failure: Int = 3, delay: Int = 0) -> Probe {
    var probe = Probe(.tcpSocket(host: "", port: 80))
    probe.periodSeconds = period
    probe.successThreshold = success
    probe.failureThreshold = failure
    probe.initialDelaySeconds = delay
    return probe
  }

  /// Runs for the given seconds, and returns the seconds at which the check was started.
  private func run(
    _ health: inout ContainerHealth, seconds: Range<Int64>, _ check: ProbeOrHookCall.Purpose,
    _ isHealthy: (Int64) -> Bool
  ) -> [Int64] {
    var probeTimes: [Int64] = []
    for tenth in seconds.lowerBound * 10..<seconds.upperBound * 10 {
      let now = time(tenth * 100)
      for due in health.startDueChecks(now: now) {
        if due == check { probeTimes.append(tenth / 10) }
        health.handleResult(
          due,
          due == .inspect
            ? .inspected(.waiting) : isHealthy(tenth / 10) ? .succeeded : .failed("no"),
          now: now)
      }
    }
    return probeTimes
  }

  /// core/v1 Probe: `successThreshold` and `failureThreshold` count consecutive results.
  @Test func `readiness is lost after three failures and restored after two successes`() {
    var traits = ContainerLifecycleSettings()
    traits.readiness = probe(5, success: 2)
    var health = health(traits)
    _ = run(&health, seconds: 0..<4) { _ in true }
    #expect(!health.isReady)
    _ = run(&health, seconds: 4..<6) { _ in true }
    #expect(health.isReady)
    _ = run(&health, seconds: 6..<20) { _ in false }
    #expect(health.isReady)
    _ = run(&health, seconds: 20..<22) { _ in false }
    #expect(!health.isReady && !health.isFailing)
    _ = run(&health, seconds: 22..<32) { _ in true }
    #expect(health.isReady)
  }

  private func run(
    _ health: inout ContainerHealth, seconds: Range<Int64>, _ isHealthy: (Int64) -> Bool
  ) -> [Int64] {
    run(&health, seconds: seconds, .readiness, isHealthy)
  }

  /// The previous agent's success count is lost.
  @Test func `one successful probe makes a container ready after an agent restart`() {
    var traits = ContainerLifecycleSettings()
    traits.readiness = probe(10, success: 2)
    traits.postStart = .exec(["true"])
    traits.startup = probe(10)
    var health = health(traits, ran: .seconds(600))
    health.adoptFromPreviousAgent(now: time(0))
    _ = run(&health, seconds: 0..<1) { _ in false }
    #expect(!health.isReady && health.isStarted)
    #expect(run(&health, seconds: 1..<3) { _ in true } == [1])
    #expect(health.isReady && !health.isFailing)
  }

  @Test func `a container stays ready across an agent restart until it reaches failureThreshold`() {
    var traits = ContainerLifecycleSettings()
    traits.readiness = probe(5)
    traits.startup = probe(10, failure: 1, delay: 700)
    var health = health(traits, ran: .seconds(600))
    health.adoptFromPreviousAgent(now: time(0))
    inspect(&health, until: 0) { _ in .waiting }
    #expect(!health.isReady)
    health.restoreProbeResults(isStarted: true, isReady: true)
    #expect(health.isReady)
    #expect(run(&health, seconds: 0..<9) { _ in false } == [0, 5])
    #expect(health.isReady)
    _ = run(&health, seconds: 9..<11) { _ in false }
    #expect(!health.isReady && !health.isFailing)
  }

  /// A container that has just started counts as new, so an earlier status does not apply to it.
  @Test func `saved probe results are not applied to a container that has just started`() {
    var traits = ContainerLifecycleSettings()
    traits.readiness = probe(5)
    var health = health(traits, ran: .milliseconds(500))
    health.adoptFromPreviousAgent(now: time(0))
    health.restoreProbeResults(isStarted: true, isReady: true)
    inspect(&health, until: 1000) { _ in .waiting }
    #expect(!health.isReady)
  }

  @Test func `the readiness probe runs every second until its first success`() {
    var traits = ContainerLifecycleSettings()
    traits.readiness = probe(10, delay: 2)
    var health = health(traits)
    #expect(run(&health, seconds: 0..<40, .readiness) { $0 >= 5 } == [2, 3, 4, 5, 15, 25, 35])
    #expect(health.isReady)
  }

  @Test func `the liveness probe starts after one period and fails at its failure threshold`() {
    var traits = ContainerLifecycleSettings()
    traits.liveness = probe(10)
    var health = health(traits)
    #expect(run(&health, seconds: 0..<29, .liveness) { _ in false } == [10, 20])
    #expect(!health.isFailing)
    #expect(run(&health, seconds: 29..<60, .liveness) { _ in false } == [30])
    #expect(health.isFailing)
  }

  @Test func `no other probe runs until the startup probe has succeeded`() {
    var traits = ContainerLifecycleSettings()
    traits.startup = probe(2, failure: 30)
    traits.liveness = probe(1, failure: 1)
    var health = health(traits)
    #expect(run(&health, seconds: 0..<9, .liveness) { _ in false } == [])
    #expect(!health.isStarted && !health.isReady && !health.isFailing)
    _ = run(&health, seconds: 9..<11, .startup) { _ in true }
    #expect(health.isStarted && health.isReady)
    _ = run(&health, seconds: 11..<13, .liveness) { _ in false }
    #expect(health.isFailing)
  }

  @Test func `a startup probe gives the container failureThreshold full periods to start`() {
    var traits = ContainerLifecycleSettings()
    traits.startup = probe(5, failure: 2)
    var health = health(traits)
    _ = run(&health, seconds: 0..<10, .startup) { _ in false }
    #expect(!health.isFailing)
    _ = run(&health, seconds: 10..<12, .startup) { _ in false }
    #expect(health.isFailing)
  }

  @Test func `a failed postStart hook stops the container, and a running one delays readiness`() {
    var traits = ContainerLifecycleSettings()
    traits.postStart = .exec(["true"])
    var health = health(traits)
    var probeTimes = 0
    for tenth in 0..<20 {
      let now = time(Int64(tenth) * 100)
      for check in health.startDueChecks(now: now) {
        if check == .inspect { health.handleResult(.inspect, .inspected(.waiting), now: now) }
        if check == .postStart { probeTimes += 1 }
      }
    }
    #expect(probeTimes == 1 && !health.isReady && !health.isStarted && !health.isFailing)
    var failed = health
    failed.handleResult(.postStart, .failed("code 1"), now: time(2000))
    #expect(failed.isFailing)
    health.handleResult(.postStart, .succeeded, now: time(2000))
    #expect(health.isReady)
  }
}
