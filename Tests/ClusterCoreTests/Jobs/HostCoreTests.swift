import Base
import EtcdAPI
import JSON
import Testing

@testable import ClusterCore

/// Runs a `HostCore`, and ends its tasks only when a test says so.
private struct Scheduler {
  var core: HostCore
  var seconds = 0
  var running: [Int: HostState] = [:]
  var starts: [(job: Int, second: Int)] = []
  var warnings: [String] = []
  var problems: [String: [OperationalProblem]] = [:]
  var wake: Instant?

  init(_ jobs: HostJob...) { self.init(jobs) }

  init(_ jobs: [HostJob]) {
    core = HostCore(jobs, state: JobTestHost.emptyState)
    send(.tick)
  }

  var clock: ClockReading {
    var clock = JobTestHost.start
    clock.instant = clock.instant + .seconds(seconds)
    return clock
  }

  func startTimes(of job: Int = 0) -> [Int] { starts.filter { $0.job == job }.map(\.second) }

  mutating func send(_ events: HostCore.Event...) {
    var effects: [HostCore.Effect] = []
    wake = nil
    core.step(events, at: clock, into: &effects)
    for effect in effects {
      switch effect {
      case .run(let job, let task):
        #expect(running.updateValue(task.state, forKey: job) == nil, "job \(job) runs twice")
        starts.append((job, seconds))
      case .message(.log(.warning, let text, let fields)):
        warnings.append(text + fields.map { ": \($1)" }.joined())
      case .message(let message): Issue.record("unexpected message \(message)")
      case .setProblems(let list, let job): problems[job] = list
      case .wake(let due):
        #expect(due > clock.instant, "a timer in the past would spin")
        wake = due
      }
    }
  }

  /// Lets time pass. The core gets only the ticks that it has asked for.
  mutating func wait(_ count: Int) {
    for _ in 0..<count {
      seconds += 1
      if wake.map({ $0 <= clock.instant }) == true { send(.tick) }
    }
  }

  mutating func finish(
    _ job: Int = 0, delay: Int? = nil, error: CommandError? = nil,
    _ change: (inout HostState) -> Void = { _ in }
  ) {
    guard var state = running.removeValue(forKey: job) else {
      Issue.record("job \(job) is not running at second \(seconds)")
      return
    }
    if let delay { state.delay = .seconds(delay) }
    change(&state)
    send(.finished(job: job, state, error))
  }

  /// Fails each run of the first job at once, until the given second.
  mutating func fail(with error: CommandError, until end: Int) {
    while true {
      if running[0] != nil { finish(error: error) }
      guard seconds < end else { return }
      wait(1)
    }
  }
}

private func job(_ change: (inout HostJob) -> Void = { _ in }) -> HostJob {
  HostJob("do the work", []).with(change)
}

@Suite struct `The scheduling of jobs` {
  @Test func `each job first runs after its own delay, while the others still run`() {
    var host = Scheduler(
      job(), job { $0.firstDelay = .seconds(7) }, job { $0.firstDelay = .seconds(3) })
    host.wait(60)
    #expect((0..<3).map(host.startTimes) == [[0], [7], [3]])
  }

  @Test func `the delay counts from the end of a run, and applies only once`() {
    var host = Scheduler(job())
    host.wait(4)
    host.finish(delay: 10)
    host.wait(10)
    host.finish()
    #expect(host.wake == nil)
    host.wait(100)
    #expect(host.startTimes() == [0, 14])
  }

  @Test func `a trigger wakes only the jobs that listen to it, and marks their runs`() {
    var host = Scheduler(job { $0.triggers = [.servers, .keys] }, job { $0.triggers = [.records] })
    #expect(host.running[0]?.isTriggered == false)
    host.finish(0, delay: 60)
    host.finish(1, delay: 60)
    host.wait(5)
    host.send(.triggered(.keys))
    #expect(host.running.mapValues(\.isTriggered) == [0: true])
    host.finish(0, delay: 1)
    host.wait(1)
    #expect(host.running[0]?.isTriggered == false)
  }

  @Test func `any number of triggers during a run cause exactly one more run`() {
    var host = Scheduler(job { $0.triggers = [.servers] })
    for _ in 0..<5 {
      host.send(.triggered(.servers))
      host.wait(1)
    }
    host.finish(delay: 600)
    #expect(host.running[0]?.isTriggered == true)
    host.finish()
    host.wait(1000)
    #expect(host.startTimes() == [0, 5])
  }

  @Test func `a trigger delay combines a burst of triggers into one run`() {
    var host = Scheduler(job { ($0.triggers, $0.triggerDelay) = ([.keys], .seconds(2)) })
    host.finish()
    host.wait(10)
    host.send(.triggered(.keys), .triggered(.keys))
    host.send(.triggered(.keys))
    host.wait(30)
    host.finish()
    #expect(host.startTimes() == [0, 12])
  }

  @Test(arguments: [nil, CommandError("broken")])
  func `the triggers of a run are delivered once, even if the run fails`(error: CommandError?) {
    var host = Scheduler(job(), job { $0.triggers = [.servers] })
    host.finish(1)
    host.finish(0, delay: 2, error: error) { $0.triggers = [.servers] }
    host.finish(1)
    host.wait(2)
    host.finish(0)
    #expect(host.startTimes(of: 1) == [0, 0])
  }

  @Test func `other jobs see only the records that a job has announced`() {
    func records(at revision: Int64) -> ClusterRecords {
      var response = RangeResponse()
      response.header = ResponseHeader(revision: revision)
      return ClusterRecords(response)
    }
    var host = Scheduler(job(), job { $0.triggers = [.records, .report] })
    #expect(host.running[1]?.memory.records == nil)
    host.finish(1)
    host.finish(0, delay: 0) { ($0.store.records, $0.triggers) = (records(at: 5), [.records]) }
    #expect(host.running[1]?.memory.records?.revision == 5)
    host.finish(1)
    host.finish(0) { ($0.store.records, $0.triggers) = (records(at: 6), [.report]) }
    #expect(host.running[1]?.memory.records?.revision == 5)
  }

  @Test func `a job keeps its own memory between runs, but not its locks`() throws {
    var host = Scheduler(job(), job { $0.firstDelay = .seconds(3) })
    host.finish(0, delay: 3) {
      ($0.memory.labeledNodeRevision, $0.locks, $0.response) = (7, [.command], true)
    }
    host.wait(3)
    let state = try #require(host.running[0])
    #expect(state.memory.labeledNodeRevision == 7 && state.clock.instant == host.clock.instant)
    #expect(state.locks.isEmpty && state.response == .null)
    #expect(host.running[1]?.memory.labeledNodeRevision == nil)
  }

  // MARK: - Failures

  @Test(arguments: [nil, 0, 600])
  func `a failed job is retried after the retry delay, whatever delay it has set`(delay: Int?) {
    var host = Scheduler(job { $0.retryDelay = .seconds(9) })
    host.finish(delay: delay, error: CommandError("broken"))
    host.wait(100)
    #expect(host.startTimes() == [0, 9])
    #expect(host.running[0]?.isTriggered == true)
  }

  @Test func `a failure is logged when it begins, changes or returns`() {
    var host = Scheduler(job())
    host.fail(with: CommandError("first", advice: "fix it"), until: 10)
    host.fail(with: CommandError("second"), until: 20)
    host.wait(2)
    host.finish(delay: 0)
    host.fail(with: CommandError("second"), until: 30)
    #expect(host.warnings == ["first", "second", "second"].map { "failed to do the work: \($0)" })
  }

  @Test func `a failure is a problem after a minute, even if its reason changes`() {
    var host = Scheduler(job { $0.isReported = true })
    host.fail(with: CommandError("first"), until: 30)
    host.fail(with: CommandError("second", advice: "fix it"), until: 59)
    #expect(host.problems.isEmpty)
    host.fail(with: CommandError("second", advice: "fix it"), until: 60)
    #expect(
      host.problems["do the work"] == [.init(.other, "cannot do the work: second", fix: "fix it")])
  }

  @Test func `a success clears the problem, and a new failure gets a new minute`() {
    var host = Scheduler(job { $0.isReported = true })
    host.fail(with: CommandError("broken"), until: 60)
    #expect(host.problems["do the work"]?.first?.fix.contains("/k/logs") == true)
    host.wait(2)
    host.finish(delay: 0)
    host.fail(with: CommandError("broken"), until: 121)
    #expect(host.problems["do the work"] == [])
  }

  @Test func `the failure of a job that is not reported never becomes a problem`() {
    var host = Scheduler(job())
    host.fail(with: CommandError("broken"), until: 600)
    #expect(host.problems.isEmpty && host.warnings.count == 1)
  }

  @Test(arguments: 0..<16 as Range<UInt64>)
  func `no trigger or delay is lost, and no job runs without a cause`(seed: UInt64) {
    var random = PRNG(seed: seed)
    let triggers: [HostTrigger] = [.records, .servers, .authorities, .report]
    let jobs = (0..<4).map { _ in
      job { $0.triggers = Set(triggers.filter { _ in random.randomBelow(3) == 0 }) }
    }
    var host = Scheduler(jobs)
    // The second from which each job has a reason to run.
    var due: [Int: Int] = [:]
    for _ in 0..<300 {
      let (count, index) = (host.starts.count, random.randomBelow(jobs.count))
      var fired = random.randomBelow(3) == 0 ? [triggers[random.randomBelow(4)]] : []
      if host.running[index] != nil, random.randomBelow(2) == 0 {
        let (fails, delay) = (random.randomBelow(4) == 0, [nil, 0, 1, 5][random.randomBelow(4)])
        due[index] = due[index] ?? (fails ? 2 : delay).map { host.seconds + $0 }
        host.finish(index, delay: delay, error: fails ? CommandError("broken") : nil) {
          $0.triggers = Set(fired)
        }
      } else if let trigger = fired.first {
        host.send(.triggered(trigger))
      } else {
        fired = []
        host.wait(1)
      }
      for other in jobs.indices where !jobs[other].triggers.isDisjoint(with: fired) {
        due[other] = host.seconds
      }
      for start in host.starts[count...] {
        #expect(due.removeValue(forKey: start.job).map { $0 <= host.seconds } == true)
      }
      #expect(due.allSatisfy { $0.value > host.seconds || host.running[$0.key] != nil })
    }
  }
}
