public import Base

/// Decides when the cluster supervisor starts, probes and kills its processes.
///
///     waiting --backoff ends--> starting --started--> running --exited--> waiting
///                                  |                     |
///                                  +--failed--> waiting  +--hung--> kill, then exited
public struct ProcessSupervision: Core, Sendable {
  /// The supervised processes, in start order.
  private var processes: [SupervisedProcess] = []
  private var probeDue: Instant?

  public enum Event: CoreEvent, Sendable {
    case tick
    /// A process is now supervised. It has a PID if an earlier supervisor left it running.
    case added(String, pid: Int32?)
    /// The process is no longer restarted or probed.
    case removed(String)
    /// The result of `start`. The PID is nil if the start failed.
    case started(String, pid: Int32?)
    /// `wasRequested` is true if a command stopped the process in order to restart it.
    case exited(String, pid: Int32, wasRequested: Bool)
    /// Earlier failures no longer count, and the processes that wait for their backoff start now.
    case backoffReset
    /// A second process must start and take over the sockets of the running one.
    case successorRequested(String)
    /// The result of `inspect`.
    case inspected(String, pid: Int32, ProcessSample)
  }

  public enum Effect: Hashable, Sendable {
    case start(String)
    case inspect(String, pid: Int32)
    /// Send the liveness probe.
    case probe(String, pid: Int32)
    case kill(String, pid: Int32, reason: LivenessCheck.Failure)
    case wake(Instant)
  }

  private struct SupervisedProcess: Sendable {
    let name: String
    var state: State
    /// The number of consecutive early exits and failed starts.
    var failures = 0
  }

  private enum State: Sendable {
    case waiting(until: Instant)
    case starting
    case running(pid: Int32, since: Instant, LivenessCheck)
  }

  private static let backoffBase = Duration.milliseconds(250)
  /// The longest backoff. A process that runs for this long also resets its backoff.
  private static let backoffMax = Duration.seconds(30)

  public init() {}

  public mutating func step(
    _ events: [Event], at moment: ClockReading, into effects: inout [Effect]
  ) {
    let now = moment.instant
    for event in events { handle(event, now: now, &effects) }
    let isProbeDue = probeDue.map { $0 <= now } ?? false
    // Missed probes are skipped, so a pause of the supervisor counts as one probe period.
    var due = probeDue.flatMap { isProbeDue ? nil : $0 } ?? now + LivenessCheck.period
    probeDue = due
    for index in processes.indices {
      switch processes[index].state {
      case .waiting(let until) where until <= now:
        processes[index].state = .starting
        effects.append(.start(processes[index].name))
      case .waiting(let until): due = min(due, until)
      case .running(let pid, _, _) where isProbeDue:
        effects.append(.inspect(processes[index].name, pid: pid))
      case .starting, .running: break
      }
    }
    effects.append(.wake(due))
  }

  private mutating func handle(_ event: Event, now: Instant, _ effects: inout [Effect]) {
    func runningState(_ pid: Int32) -> State { .running(pid: pid, since: now, LivenessCheck()) }
    switch event {
    case .tick: break
    case .added(let name, let pid):
      guard !processes.contains(where: { $0.name == name }) else { return }
      processes.append(
        SupervisedProcess(name: name, state: pid.map(runningState) ?? .waiting(until: now)))
    case .removed(let name): processes.removeAll { $0.name == name }
    case .started(let name, let pid):
      updateProcess(name) {
        guard case .starting = $0.state else { return }
        if let pid { $0.state = runningState(pid) } else { Self.backOff(&$0, now: now) }
      }
    case .exited(let name, let pid, let wasRequested):
      updateProcess(name) {
        guard case .running(pid, let since, _) = $0.state else { return }
        guard wasRequested || now - since >= Self.backoffMax else {
          return Self.backOff(&$0, now: now)
        }
        ($0.state, $0.failures) = (.waiting(until: now), 0)
      }
    case .backoffReset:
      for index in processes.indices {
        processes[index].failures = 0
        if case .waiting = processes[index].state { processes[index].state = .waiting(until: now) }
      }
    case .successorRequested(let name):
      updateProcess(name) { if case .running = $0.state { $0.state = .waiting(until: now) } }
    case .inspected(let name, let pid, let sample):
      updateProcess(name) {
        guard case .running(pid, let since, var check) = $0.state else { return }
        if let failure = check.record(sample) {
          effects.append(.kill(name, pid: pid, reason: failure))
        } else if sample.probe == .idle {
          effects.append(.probe(name, pid: pid))
        }
        $0.state = .running(pid: pid, since: since, check)
      }
    }
  }

  private mutating func updateProcess(_ name: String, _ body: (inout SupervisedProcess) -> Void) {
    if let index = processes.firstIndex(where: { $0.name == name }) { body(&processes[index]) }
  }

  private static func backOff(_ process: inout SupervisedProcess, now: Instant) {
    let factor = process.failures == 0 ? 0 : 1 << min(process.failures - 1, 10)
    process.state = .waiting(until: now + min(backoffBase * factor, backoffMax))
    process.failures += 1
  }
}
