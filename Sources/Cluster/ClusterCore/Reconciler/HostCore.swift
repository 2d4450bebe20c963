public import Base
import JSON
import ReconcilerKit

/// Decides when the jobs of the supervisor or the host agent run.
///
///     waiting --delay ends, or a trigger--> running --finished--> waiting
///
/// Jobs run concurrently, but each only once at a time. A trigger during a run causes another run,
/// and a failed job is retried.
public struct HostCore: Core, Sendable {
  private var jobs: [Entry]
  private var records: ClusterRecords?

  public enum Event: CoreEvent, Sendable {
    case tick
    case triggered(HostTrigger)
    /// The task of `run` has ended, with the error if it has failed.
    case finished(job: Int, HostState, (any Error)?)
  }

  public enum Effect: Sendable {
    case run(job: Int, HostTask)
    case message(HostMessage)
    /// Replaces the problems that `keelson status` shows for a job.
    case setProblems([OperationalProblem], job: String)
    case wake(Instant)
  }

  private struct Entry: Sendable {
    let job: HostJob
    /// Nil while the job runs.
    var state: HostState?
    /// Nil while the job waits for a trigger.
    var due: Instant?
    var isTriggered = false
    var failure: (since: Instant, reason: String)?
  }

  public init(_ jobs: [HostJob], state: HostState) {
    self.jobs = jobs.map { Entry(job: $0, state: state, due: state.clock.instant + $0.firstDelay) }
  }

  public mutating func step(
    _ events: [Event], at moment: ClockReading, into effects: inout [Effect]
  ) {
    let now = moment.instant
    for event in events {
      switch event {
      case .tick: break
      case .triggered(let trigger): notify([trigger], now: now)
      case .finished(let index, let state, let error):
        finish(index, state, error, now: now, &effects)
      }
    }
    for index in jobs.indices where jobs[index].due.map({ $0 <= now }) == true {
      guard var state = jobs[index].state.take() else { continue }
      (state.clock, state.delay) = (moment, nil)
      state.memory.isTriggered = jobs[index].isTriggered || jobs[index].failure != nil
      state.memory.records = records
      (jobs[index].due, jobs[index].isTriggered) = (nil, false)
      effects.append(.run(job: index, HostTask(jobs[index].job.step, state: state)))
    }
    if let due = jobs.filter({ $0.state != nil }).compactMap(\.due).min() {
      effects.append(.wake(due))
    }
  }

  private mutating func notify(_ triggers: Set<HostTrigger>, now: Instant) {
    for index in jobs.indices where !jobs[index].job.triggers.isDisjoint(with: triggers) {
      let due = now + jobs[index].job.triggerDelay
      // Repeated triggers must not postpone the job.
      jobs[index].due = jobs[index].isTriggered ? min(due, jobs[index].due ?? due) : due
      jobs[index].isTriggered = true
    }
  }

  private mutating func finish(
    _ index: Int, _ finalState: HostState, _ error: (any Error)?, now: Instant,
    _ effects: inout [Effect]
  ) {
    var state = finalState
    let (job, triggers) = (jobs[index].job, exchange(&state.triggers, with: []))
    if triggers.contains(.records) { records = state.records }
    // Objects can be large, and every decision reads them again.
    (state.store.objects, state.response, state.locks) = (ClusterView(), .null, [])
    jobs[index].state = state
    let delay = error == nil ? state.delay : job.retryDelay
    jobs[index].due = jobs[index].due ?? delay.map { now + $0 }
    notify(triggers, now: now)

    let earlier = jobs[index].failure.take()
    guard let error else {
      if earlier != nil { effects.append(.setProblems([], job: job.name)) }
      return
    }
    let (since, reason) = (earlier?.since ?? now, error.messageWithoutAdvice)
    jobs[index].failure = (since, reason)
    if reason != earlier?.reason {
      effects.append(.message(.log(.warning, "failed to \(job.name)", [("error", reason)])))
    }
    guard job.isReported, now - since >= job.reportDelay else { return }
    let advice = (error as? any AdvisingError)?.advice ?? ""
    let problem = OperationalProblem(
      .other, "cannot \(job.name): \(reason)",
      fix: advice.isEmpty ? "see the logs in \(state.directory.logs)" : advice)
    effects.append(.setProblems([problem], job: job.name))
  }
}
