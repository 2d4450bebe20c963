import Base
import ClusterCore
import Testing

/// A supervisor with one simulated process, in steps of 250 ms.
private struct SimulatedSupervisor {
  enum Behavior: CaseIterable {
    case healthy, stopped, deadlocked, spinning
    /// The process is runnable, but gets 1% of a CPU.
    case starved
    case waitingForDisk
  }

  /// The behavior of the current process. A new process starts with `startsAs`.
  var behavior = Behavior.healthy
  var startsAs = Behavior.healthy
  var handlesProbes = true
  var canStart = true
  private(set) var pid: Int32?
  private(set) var starts: [Duration] = []
  private(set) var kills: [LivenessCheck.Failure] = []
  private(set) var elapsed = Duration.zero
  private var core = ProcessSupervision()
  private var isProbePending = false
  private var cpuTime = Duration.zero
  private var due = Instant(nanoseconds: 0)

  private static let tick = Duration.milliseconds(250)

  init(startsAs: Behavior = .healthy, canStart: Bool = true) {
    (self.startsAs, self.canStart) = (startsAs, canStart)
    send(.added("p", pid: nil))
  }

  private var now: Instant { Instant(nanoseconds: 0) + elapsed }

  mutating func run(seconds: Int, supervisorRuns: Bool = true) {
    for _ in 0..<seconds * 4 {
      elapsed += Self.tick
      if behavior == .healthy { isProbePending = false }
      if behavior == .spinning { cpuTime += Self.tick }
      if behavior == .starved { cpuTime += Self.tick / 100 }
      if supervisorRuns, due <= now { send(.tick) }
    }
  }

  /// Advances the clock while nothing runs. The supervisor is the first to run afterward.
  mutating func suspend(seconds: Int) {
    elapsed += .seconds(seconds)
    send(.tick)
  }

  mutating func replaceSupervisor() {
    core = ProcessSupervision()
    send(.added("p", pid: pid))
  }

  mutating func exit(wasRequested: Bool = false) {
    if let pid = pid.take() { send(.exited("p", pid: pid, wasRequested: wasRequested)) }
  }

  mutating func send(_ events: ProcessSupervision.Event...) {
    var effects: [ProcessSupervision.Effect] = []
    core.step(
      events, at: ClockReading(instant: now, wall: WallTime(milliseconds: 0)), into: &effects)
    for case .wake(let time) in effects { due = time }
    for effect in effects {
      switch effect {
      case .start:
        starts.append(elapsed)
        pid = canStart ? Int32(starts.count) : nil
        (behavior, isProbePending, cpuTime) = (startsAs, false, .zero)
        send(.started("p", pid: pid))
      case .inspect(_, let pid): send(.inspected("p", pid: pid, sample))
      case .probe: isProbePending = true
      case .kill(_, let victim, let reason):
        #expect(victim == pid)
        kills.append(reason)
        exit()
      case .wake: break
      }
    }
  }

  private var sample: ProcessSample {
    let activity: ProcessSample.ThreadActivity =
      switch behavior {
      case .healthy, .deadlocked: .sleeping
      case .stopped: .stopped
      case .spinning, .starved, .waitingForDisk: .busy
      }
    return ProcessSample(
      probe: !handlesProbes ? .unsupported : isProbePending ? .pending : .idle, activity: activity,
      cpuTime: cpuTime)
  }
}

@Suite struct `The cluster supervisor` {
  @Test func `the supervisor backs off exponentially while a process cannot start`() {
    var host = SimulatedSupervisor(canStart: false)
    host.run(seconds: 100)
    let delays = zip(host.starts, host.starts.dropFirst()).map { ($1 - $0).milliseconds }
    #expect(delays == [0, 250, 500, 1000, 2000, 4000, 8000, 16_000, 30_000, 30_000])
  }

  @Test func `a process is restarted immediately after a long uptime or a requested exit`() {
    for (seconds, wasRequested) in [(31, false), (1, true)] {
      var host = SimulatedSupervisor()
      host.exit()
      host.exit()
      #expect(host.pid == nil)
      host.run(seconds: seconds)
      host.exit(wasRequested: wasRequested)
      #expect(host.pid != nil)
    }
  }

  @Test func `a reset ends the backoff of a waiting process, and does not restart a running one`() {
    var host = SimulatedSupervisor(canStart: false)
    host.run(seconds: 40)
    host.canStart = true
    host.send(.backoffReset)
    #expect(host.pid != nil)
    host.exit()
    let pid = host.pid
    host.send(.backoffReset)
    #expect(pid != nil && host.pid == pid)
    host.exit()
    #expect(host.pid != nil)
  }

  @Test func `a handover starts one new process, and the exit of the old one is ignored`() {
    var host = SimulatedSupervisor()
    host.send(.successorRequested("p"), .successorRequested("p"))
    host.send(.exited("p", pid: 1, wasRequested: false))
    host.run(seconds: 60)
    #expect(host.starts.count == 2 && host.pid == 2)
  }

  @Test func `a process that is no longer supervised is not restarted`() {
    var host = SimulatedSupervisor()
    host.send(.removed("p"))
    host.exit()
    host.run(seconds: 60)
    #expect(host.starts.count == 1)
  }

  @Test func `a hung process is restarted, but not before the failure threshold`() {
    let cases: [(SimulatedSupervisor.Behavior, LivenessCheck.Failure, Int)] = [
      (.stopped, .stopped, 80), (.deadlocked, .blocked, 80), (.spinning, .spinning, 300),
    ]
    for (behavior, failure, seconds) in cases {
      var host = SimulatedSupervisor()
      host.run(seconds: 35)
      host.behavior = behavior
      host.run(seconds: seconds)
      #expect(host.kills == [])
      host.run(seconds: 10)
      #expect(host.kills == [failure] && host.pid == 2)
    }
  }

  @Test func `a slow start is tolerated, but a process that never finishes starting is killed`() {
    for (behavior, seconds) in [(SimulatedSupervisor.Behavior.spinning, 3600), (.deadlocked, 600)] {
      var host = SimulatedSupervisor(startsAs: behavior)
      host.run(seconds: seconds)
      #expect(host.kills == [])
      host.run(seconds: 20)
      #expect(host.kills.count == 1)
    }
  }

  @Test func `a process without liveness probes is killed only if a signal has stopped it`() {
    var host = SimulatedSupervisor()
    host.handlesProbes = false
    host.behavior = .deadlocked
    host.run(seconds: 3600)
    #expect(host.kills == [])
    host.behavior = .stopped
    host.run(seconds: 90)
    #expect(host.kills == [.stopped])
  }

  @Test(arguments: 0..<24 as Range<UInt64>)
  func `hung processes are killed, but overloaded, suspended or briefly paused ones are not`(
    seed: UInt64
  ) {
    var random = PRNG(seed: seed)
    var host = SimulatedSupervisor()
    for _ in 0..<30 {
      let seconds = Int(random.next() % 900)
      let hang = [SimulatedSupervisor.Behavior.stopped, .deadlocked, .spinning][
        Int(random.next() % 3)]
      switch random.next() % 6 {
      case 0: host.suspend(seconds: seconds * 100)
      case 1: host.replaceSupervisor()
      case 2:
        // The process and the supervisor stop together, and the supervisor continues first.
        host.behavior = .stopped
        host.run(seconds: seconds, supervisorRuns: false)
        host.run(seconds: 1)
      case 3:
        host.behavior = hang
        host.run(seconds: seconds % 70)
      default:
        host.behavior = seconds.isMultiple(of: 2) ? .starved : .waitingForDisk
        host.run(seconds: seconds)
      }
      host.behavior = .healthy
      host.run(seconds: 1 + Int(random.next() % 20))
    }
    #expect(host.kills == [] && host.starts.count == 1)
    host.behavior = [.stopped, .deadlocked, .spinning][Int(seed % 3)]
    host.run(seconds: 3620)
    #expect(host.kills.count == 1 && host.behavior == .healthy)
  }
}
