import Base
import Testing

@testable import ClusterCore

private struct Failure: Error, Equatable {
  let id: Int
}

/// A step as plain data, whose meaning is defined with Swift's own control flow.
private indirect enum Program: Sendable {
  case succeed(Int)
  case failInEffect(Int)
  case failInDecision(Int)
  case sequence([Program])
  case recover(Program, Program)
  case ignoreErrors(Program)
  case finally(Program, Program)
  case branch(Program, success: Program, failure: Program)

  init(depth: Int, _ random: inout PRNG) {
    func child() -> Program { Program(depth: depth - 1, &random) }
    let id = 1 + random.randomBelow(1_000_000)
    switch depth == 0 ? random.randomBelow(5) : 4 + random.randomBelow(7) {
    case 0: self = .failInEffect(id)
    case 1: self = .failInDecision(id)
    case 2...4: self = .succeed(id)
    case 5, 6: self = .sequence((0..<id % 4).map { _ in child() })
    case 7: self = .recover(child(), child())
    case 8: self = .ignoreErrors(child())
    case 9: self = .finally(child(), child())
    default: self = .branch(child(), success: child(), failure: child())
    }
  }

  func interpret(_ trace: inout [String]) throws(Failure) {
    switch self {
    case .succeed(let id): trace.append("ok \(id)")
    case .failInEffect(let id):
      trace.append("fail \(id)")
      throw Failure(id: id)
    case .failInDecision(let id): throw Failure(id: id)
    case .sequence(let parts): for part in parts { try part.interpret(&trace) }
    case .recover(let body, let recovery):
      try Program.branch(body, success: .sequence([]), failure: recovery).interpret(&trace)
    case .ignoreErrors(let body): try? body.interpret(&trace)
    case .finally(let body, let cleanup):
      do { try body.interpret(&trace) } catch {
        try cleanup.interpret(&trace)
        throw error
      }
      try cleanup.interpret(&trace)
    case .branch(let body, let success, let failure):
      do { try body.interpret(&trace) } catch {
        trace.append("caught \(error.id)")
        return try failure.interpret(&trace)
      }
      try success.interpret(&trace)
    }
  }

  var step: HostStep {
    @Sendable func caught(_ error: any Error, _ next: Program) -> HostStep {
      [.report("caught", "\((error as? Failure)?.id ?? 0)"), next.step]
    }
    return switch self {
    case .succeed(let id): .report("ok", "\(id)")
    case .failInEffect(let id): .report("fail", "\(id)")
    case .failInDecision(let id): .update { _ in throw Failure(id: id) }
    case .sequence(let parts): .forEach(parts) { $0.step }
    case .recover(let body, let recovery): body.step.recovering { caught($0, recovery) }
    case .ignoreErrors(let body): body.step.ignoringErrors
    case .finally(let body, let cleanup): body.step.finally(cleanup.step)
    case .branch(let body, let success, let failure):
      body.step.then({ _ in success.step }, orElse: { caught($0, failure) })
    }
  }
}

/// Performs at most `limit` effects, and returns the error with which the task has ended.
private func advance(_ task: inout HostTask, _ trace: inout [String], limit: Int = .max) -> Failure?
{
  do {
    while trace.count < limit, case .message(.step(let kind, let id))? = try task.nextEffect() {
      trace.append("\(kind) \(id)")
      if kind == "fail" { try task.fail(Failure(id: Int(id) ?? 0)) }
    }
    return nil
  } catch {
    return error as? Failure
  }
}

@Suite struct `The control flow of steps` {
  let host: JobTestHost
  let probe = HostStep.process(.checkSupervisor)

  init() throws { host = try JobTestHost() }

  var probeCount: Int { host.names.count { $0 == "process.checkSupervisor" } }

  /// Makes the probe fail until the clock has advanced by `time`.
  func failProbe(for time: Duration) {
    let end = host.state.clock.instant + time
    var count = 0
    host.script = { effect, state in
      guard case .process(.checkSupervisor) = effect, state.clock.instant < end else {
        return false
      }
      count += 1
      throw Failure(id: count)
    }
  }

  @Test(arguments: 0..<8 as Range<UInt64>)
  func `nested steps have the effects and the error of the equivalent Swift code`(seed: UInt64) {
    var random = PRNG(seed: seed)
    for _ in 0..<100 {
      let program = Program(depth: 5, &random)
      var (expected, expectedError) = ([String](), nil as Failure?)
      do { try program.interpret(&expected) } catch { expectedError = error }
      var (task, trace) = (HostTask(program.step, state: JobTestHost.emptyState), [String]())
      #expect(advance(&task, &trace) == expectedError, "\(program)")
      #expect(trace == expected, "\(program)")
    }
  }

  @Test func `a copy of a task continues independently from the same position`() {
    var random = PRNG(seed: 1)
    for _ in 0..<100 {
      let step = Program(depth: 5, &random).step
      var (task, trace) = (HostTask(step, state: JobTestHost.emptyState), [String]())
      guard advance(&task, &trace, limit: 2) == nil else { continue }
      var (copy, copiedTrace) = (task, trace)
      #expect(advance(&task, &trace) == advance(&copy, &copiedTrace))
      #expect(trace == copiedTrace)
    }
  }

  @Test func `a decision runs only after the effect before it has recorded its observation`() throws
  {
    let step = HostStep.keys(.generateNonce).then { .report("nonce", $0.nonce) }
    var task = HostTask(step, state: JobTestHost.emptyState)
    #expect(try task.nextEffect()?.name == "keys.generateNonce")
    task.state.nonce = "observed"
    var trace: [String] = []
    #expect(advance(&task, &trace) == nil)
    #expect(trace == ["nonce observed"])
  }

  @Test func `a step whose condition is false is not even built`() throws {
    func invalid() throws -> HostStep { throw Failure(id: 1) }
    try host.run(try .when(false, invalid()))
    #expect(host.effects.isEmpty)
    #expect(throws: Failure(id: 1)) { try HostStep.when(true, invalid()) }
  }

  @Test func `a context keeps the cause and its advice, and adds its own advice`() throws {
    let step = HostStep.update { _ in throw CommandError("disk full", advice: "free space") }
    let error = try host.failure(of: step.withContext("cannot save", advice: "try again"))
    #expect(error.message == "cannot save: disk full; free space")
    #expect(error.advice == "try again")
  }

  @Test func `a step that needs the plan explains how to create a cluster if there is none`() throws
  {
    host.files = [:]
    let error = try host.failure(of: .withPlan { _, _ in .report("plan", "stale") })
    #expect(error.message == "no cluster in /k" && error.advice.contains("keelson up"))
  }

  // MARK: - Waiting

  @Test(arguments: [0, 1, 4, 5])
  func `a wait ends with the first check that passes, even at the deadline`(seconds: Int) throws {
    let end = host.state.clock.instant + .seconds(seconds)
    let wait = probe.repeating(within: .seconds(5), every: .seconds(1)) {
      $0.clock.instant < end ? "pending" : nil
    } orElse: {
      throw CommandError($0)
    }
    try host.run(wait)
    #expect(host.elapsed == .seconds(seconds) && probeCount == seconds + 1)
  }

  @Test func `the timeout starts when the wait starts, and reports the last reason`() throws {
    let wait = probe.repeating(within: .seconds(3), every: .seconds(1)) {
      "second \(($0.clock.instant - JobTestHost.start.instant).components.seconds)"
    } orElse: {
      .report("timeout", $0)
    }
    try host.run([.sleep(.seconds(100)), wait])
    #expect(host.output == "timeout: second 103")
  }

  @Test func `the time that the effects take counts toward the timeout`() throws {
    let wait = HostStep.sleep(.seconds(4)).repeating(within: .seconds(5), every: .seconds(1)) { _ in
      "pending"
    } orElse: { _ in
      []
    }
    try host.run(wait)
    #expect(host.elapsed == .seconds(9))
  }

  @Test func `a failure ends a wait, without the step for the timeout`() {
    failProbe(for: .seconds(1))
    let wait = probe.repeating(within: .seconds(5)) { _ in
      "pending"
    } orElse: { _ in
      []
    }
    #expect(throws: Failure(id: 1)) { try host.run(wait) }
  }

  @Test func `a wait with many rounds does not overflow the stack`() throws {
    failProbe(for: .seconds(10))
    try host.run(probe.retrying(within: .seconds(20), every: .milliseconds(1)))
    #expect(probeCount == 10_001)
  }

  @Test func `a retry throws the last error after the timeout`() {
    failProbe(for: .seconds(60))
    #expect(throws: Failure(id: 4)) {
      try host.run(probe.retrying(within: .seconds(3), every: .seconds(1)))
    }
  }

  @Test func `a permanent error ends the retries at once`() {
    failProbe(for: .seconds(60))
    let step = probe.retrying(within: .seconds(30), every: .seconds(1)) {
      $0 as? Failure != Failure(id: 3)
    }
    #expect(throws: Failure(id: 3)) { try host.run(step) }
    #expect(host.elapsed == .seconds(2))
  }

  @Test func `a retry does not cover the steps after it`() {
    failProbe(for: .seconds(1))
    let step = probe.retrying(within: .seconds(30), every: .seconds(1)).check { _ in
      throw Failure(id: 99)
    }
    #expect(throws: Failure(id: 99)) { try host.run(step) }
    #expect(probeCount == 2)
  }
}
