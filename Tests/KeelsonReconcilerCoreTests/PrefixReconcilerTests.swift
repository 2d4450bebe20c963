import EtcdAPI
import Base
import KeelsonReconcilerCore
import Testing

@Suite struct `A prefix reconciler` {
  private let simulation: Simulation
  private let leader: Simulation.Replica

  /// Starts with the keys `a` and `b` reconciled by one replica.
  init() throws {
    simulation = try Simulation()
    simulation.configuration.concurrency = 2
    simulation.setDesired("a", "x")
    simulation.setDesired("b", "y")
    leader = simulation.start()
    simulation.run()
    #expect(simulation.log == ["a=x", "b=y"])
    #expect(simulation.actual == ["a": "X", "b": "Y"])
    simulation.log = []
  }

  @Test func `the reconciler runs once for a change and once for a deletion`() {
    simulation.setDesired("a", "z")
    simulation.setDesired("b", nil)
    simulation.run(seconds: 60)
    #expect(simulation.log == ["a=z", "-b"])
    #expect(simulation.actual == ["a": "Z"])
    #expect(simulation.markers == ["a"])
  }

  @Test func `changes to a key while it is being reconciled are coalesced into one more run`() {
    simulation.hangingKeys = ["a"]
    for value in ["1", "2", "3", "4"] {
      simulation.setDesired("a", value)
      simulation.run()
    }
    simulation.hangingKeys = []
    simulation.run()
    #expect(simulation.log == ["a=1", "a=4"])
    #expect(leader.core.status.counters.writes == 4)
    #expect(simulation.record("a").revision == simulation.store.pairs["/d/a"]?.modRevision)
  }

  @Test func `the reconciler stores results for a key that changes during every attempt`() {
    for number in 1...100 {
      simulation.setDesired("a", "\(number)")
      simulation.step()
    }
    #expect(simulation.actual["a"].flatMap { Int($0) } ?? 0 > 90)
  }

  @Test func `rewriting the same value records the new revision without reconciling`() {
    simulation.setDesired("a", "x")
    let revision = simulation.store.revision
    simulation.run()
    #expect(simulation.log == [] && simulation.record("a").revision == revision)
  }

  @Test(arguments: [
    EtcdStatus.requestTooLarge,
    EtcdStatus(code: 8, text: "grpc: received message larger than max (1300 vs. 1000)"),
  ])
  func `an output is stored even if the input and output exceed the request limit`(
    error: EtcdStatus
  ) {
    simulation.store.requestLimit = (1000, error)
    simulation.setDesired("a", String(repeating: "x", count: 600))
    simulation.setDesired("b", String(repeating: "y", count: 1200))
    simulation.run()
    #expect(simulation.actual == ["a": String(repeating: "X", count: 600), "b": "Y"])
    #expect(simulation.log.count { $0.hasPrefix("a=") } == 1)
  }

  @Test func `the last error of a key is recorded until reconciling it succeeds`() {
    let before = simulation.record("a").revision
    simulation.failingKeys = ["a"]
    simulation.setDesired("a", "z")
    let revision = simulation.store.revision
    simulation.run(seconds: 10)
    let record = simulation.record("a")
    #expect(
      (record.revision, record.error, record.errorRevision) == (before, "exit status 1", revision))
    let statusKey = simulation.store.pairs["/reconcilers/%2Fa%2F/keys/a"]
    #expect(statusKey?.modRevision == revision + 1, "the same error is written once")
    simulation.failingKeys = []
    simulation.run(seconds: 31)
    #expect(simulation.record("a").error == nil && simulation.record("a").revision == revision)
  }

  @Test func `a changed key is reconciled immediately while many failing keys hang`() {
    simulation.failingKeys = Set((0..<32).map { "h\($0)" })
    for key in simulation.failingKeys.sorted() { simulation.setDesired(key, "v") }
    simulation.run(seconds: 10)
    simulation.hangingKeys = simulation.failingKeys
    simulation.run(seconds: 40)
    simulation.setDesired("a", "z")
    simulation.run(seconds: 0.3)
    #expect(simulation.actual["a"] == "Z")
  }

  @Test
  func `a new leader passes the last value, output and a larger fencing token for a deletion`()
    throws
  {
    let first = try #require(simulation.lastRun)
    simulation.kill(leader)
    simulation.setDesired("a", nil)
    simulation.setDesired("b", nil)
    simulation.start()
    simulation.run(seconds: 5)
    let run = try #require(simulation.lastRun)
    #expect((run.key, run.value, run.previousValue, run.previousOutput) == ("b", nil, "y", "Y"))
    #expect(run.fencingToken > first.fencingToken && run.revision > first.revision)
  }

  @Test func `a key is reconciled again when the program requests a requeue`() {
    simulation.requeueAfter = .seconds(10)
    simulation.setDesired("a", "z")
    simulation.run(seconds: 5)
    // Writing the same value must not postpone the next run.
    simulation.setDesired("a", "z")
    simulation.run(seconds: 17)
    #expect(simulation.log == ["a=z", "a=z", "a=z"])
  }

  @Test(arguments: [false, true])
  func `output keys that other clients wrote are changed only with adoptsKeys`(adopts: Bool) {
    simulation.kill(leader)
    simulation.store.set("/a/undesired", "other")
    simulation.store.set("/a/desired", "other")
    simulation.setDesired("desired", "z")
    simulation.configuration.adoptsKeys = adopts
    let successor = simulation.start()
    simulation.run(seconds: 5)
    #expect(simulation.actual["undesired"] == (adopts ? nil : "other"))
    #expect(simulation.actual["desired"] == (adopts ? "Z" : "other"))
    #expect(successor.core.status.foreignKeys == (adopts ? 0 : 2))
    simulation.store.set("/a/desired", nil)
    simulation.run()
    #expect(simulation.actual["desired"] == "Z")
  }

  @Test func `the reconciler deletes a stale output key that an earlier release wrote`() {
    simulation.kill(leader)
    simulation.store.set("/reconcilers/%2Fa%2F/keys/old", "")
    simulation.store.set("/a/old", "OLD")
    simulation.start()
    simulation.run(seconds: 5)
    #expect(simulation.log.contains("-old") && simulation.actual["old"] == nil)
  }

  @Test func `with runsOnce, each key is reconciled once and the failed keys are reported`() {
    simulation.kill(leader)
    simulation.failingKeys = ["a"]
    simulation.configuration.runsOnce = true
    let once = simulation.start()
    simulation.run(seconds: 10)
    #expect(simulation.log.sorted() == ["a=x", "b=y"])
    #expect(once.failure == .notReconciled(keys: ["a"]) && simulation.record("a").error != nil)
  }

  @Test func `with runsOnce, the reconciler fails if another replica remains the leader`() {
    simulation.configuration.runsOnce = true
    let once = simulation.start()
    simulation.run(seconds: 65)
    #expect(once.failure == .incomplete("another replica was the leader for 1m3s"))
  }

  @Test(arguments: ["z", nil])
  func `a failing key is retried with backoff while other keys proceed`(value: String?) {
    simulation.failingKeys = ["a"]
    simulation.setDesired("a", value)
    simulation.setDesired("c", "w")
    simulation.run(seconds: 20)
    #expect(simulation.actual == ["a": "X", "b": "Y", "c": "W"])
    // The delays double from 100 ms, with up to 50 % of jitter.
    #expect((7...9).contains(simulation.log.count { $0 != "c=w" }))
    #expect(leader.core.status.failingKeys == 1)
    simulation.failingKeys = []
    simulation.run(seconds: 31)
    #expect(simulation.actual["a"] == value?.uppercased())
    #expect(leader.core.status.failingKeys == 0)
  }

  @Test func `reconciling a key is canceled at the timeout and retried`() {
    simulation.hangingKeys = ["a"]
    simulation.setDesired("a", "z")
    simulation.run(seconds: 59)
    #expect(simulation.log == ["a=z"])
    simulation.run(seconds: 2)
    #expect(simulation.log == ["a=z", "a=z"])
    #expect(leader.core.status.counters.timedOutRuns == 1)
  }

  @Test(arguments: [false, true])
  func `a corrected value waits for a hanging run unless superseded runs are canceled`(
    cancels: Bool
  ) {
    simulation.kill(leader)
    simulation.configuration.cancelsSupersededRuns = cancels
    simulation.start()
    simulation.run(seconds: 5)
    (simulation.log, simulation.hangingKeys) = ([], ["a"])
    for value in ["bad", "bad", "good"] {
      simulation.setDesired("a", value)
      simulation.run()
    }
    #expect(simulation.log == (cancels ? ["a=bad", "a=good"] : ["a=bad"]))
    #expect(simulation.record("a").error == nil)
  }

  @Test func `keys are deleted while the store is full`() {
    simulation.store.isFull = true
    simulation.setDesired("a", nil)
    simulation.run()
    #expect(simulation.actual == ["b": "Y"] && simulation.markers == ["b"])
  }

  @Test func `reconciling a key fails if the output is too large`() {
    simulation.setDesired("a", String(repeating: "x", count: PrefixReconciler.outputBytesMax + 1))
    simulation.run(seconds: 0.15)
    #expect(simulation.actual["a"] == "X")
    #expect(leader.core.status.counters.failedRuns == 1)
  }

  @Test func `the reconciler restores output keys that another client changed or deleted`() {
    simulation.store.set("/a/a", "other")
    simulation.store.set("/a/b", nil)
    simulation.run()
    #expect(simulation.log == ["a=x", "b=y"])
    #expect(simulation.actual == ["a": "X", "b": "Y"])
  }

  @Test func `a restart reconciles changed keys first and does not rewrite unchanged values`() {
    simulation.kill(leader)
    simulation.setDesired("b", "z")
    simulation.configuration.concurrency = 1
    let successor = simulation.start()
    simulation.run(seconds: 5)
    #expect(simulation.log == ["b=z", "a=x"])
    #expect(successor.core.status.counters.writes == 1)
  }

  @Test func `a key is deleted even if a crash interrupted its reconciliation`() {
    simulation.hangingKeys = ["c"]
    simulation.setDesired("c", "z")
    simulation.run()
    simulation.kill(leader)
    simulation.hangingKeys = []
    simulation.setDesired("c", nil)
    simulation.start()
    simulation.run(seconds: 5)
    #expect(simulation.log.filter { $0.contains("c") } == ["c=z", "-c"])
  }

  @Test func `after a compaction, only the changed keys are reconciled`() {
    simulation.setDesired("b", nil)
    simulation.setDesired("c", "z")
    simulation.store.compacted = simulation.store.revision
    simulation.run()
    #expect(simulation.log == ["-b", "c=z"])
  }

  @Test func `a stopped leader hands over leadership immediately`() {
    let standby = simulation.start()
    simulation.hangingKeys = ["a"]
    simulation.setDesired("a", "z")
    simulation.run()
    #expect(!standby.core.status.isLeader)
    leader.events.append(.stop)
    simulation.run(seconds: 0.25)
    #expect(leader.hasStopped && leader.failure == nil && leader.runs.isEmpty)
    #expect(standby.core.status.isLeader)
  }

  @Test func `a partitioned leader stops reconciling before its lease expires`() {
    simulation.hangingKeys = ["a"]
    simulation.setDesired("a", "z")
    simulation.run()
    leader.isIsolated = true
    for _ in 0..<100 where !leader.runs.isEmpty { simulation.step() }
    // A program may need the one-second grace period to exit.
    simulation.run(seconds: 0.9)
    #expect(leader.runs.isEmpty)
    #expect(leader.core.status.notReadyReason != nil)
    #expect(simulation.store.values("/reconcilers/%2Fa%2F/election/").count == 1)
  }

  @Test func `a leader's writes are fenced when its lease is revoked without notice`() {
    // The next renewal must come after the write.
    simulation.run(seconds: 0.25)
    simulation.setDesired("a", "z")
    simulation.step()
    simulation.deliversWatchEvents = false
    simulation.store.revoke(1)
    simulation.run(seconds: 0.1)
    #expect(leader.core.status.counters.fencedWrites == 1)
    #expect(simulation.actual["a"] == "X")
  }

  @Test func `keys that cannot be passed to a program are skipped`() {
    for key: [UInt8] in [[], [0x61, 0], [0xFF], Array(repeating: 0x61, count: 4097)] {
      simulation.store.set(Bytes(Array("/d/".utf8) + key), "x")
    }
    simulation.run()
    #expect(simulation.log == [])
    #expect(leader.core.status.skippedKeys == 4)
  }

  @Test func `unchanged keys are reconciled again at the resync interval`() {
    simulation.kill(leader)
    simulation.store.revoke(1)
    simulation.configuration.resync = .seconds(10)
    simulation.start()
    simulation.run(seconds: 25)
    #expect(simulation.log.count { $0 == "a=x" } == 3)
  }

  @Test func `a second input prefix for the same output prefix is rejected`() throws {
    simulation.configuration = PrefixReconciler.Configuration(
      keys: try ReconcilerPrefixes(desired: "/typo/", actual: "/a/"), identity: "other", entropy: 2)
    let other = simulation.start()
    simulation.run()
    #expect(
      other.failure
        == .boundToOtherPrefix(desired: "/d/", key: "/reconcilers/%2Fa%2F/desired", statusKeys: 2))
  }

  @Test func `the reconciler stops and leaves the election when a list is denied`() {
    simulation.store.deniedPrefix = "/d/"
    simulation.store.revoke(1)
    simulation.run(seconds: 2)
    #expect(leader.failure == .permissionDenied(.read, prefix: "/d/"))
    #expect(simulation.store.values("/reconcilers/%2Fa%2F/election/").isEmpty)
  }
}

@Suite struct `A reconciler in batch mode` {
  private let simulation: Simulation

  init() throws {
    simulation = try Simulation()
    simulation.configuration = PrefixReconciler.Configuration(
      keys: try ReconcilerPrefixes(desired: "/d/", actual: "/a/", isBatch: true), identity: "copy",
      entropy: 1)
    simulation.start()
    simulation.run()
    #expect(simulation.log == ["all={}\n"])
    simulation.log = []
  }

  @Test func `a burst of changes runs the program once`() {
    simulation.setDesired("b", "\"2\"")
    simulation.step()
    simulation.setDesired("a", "1")
    simulation.run()
    #expect(simulation.log == [#"all={"a":"1","b":"\"2\""}"# + "\n"])
    #expect(simulation.record("all").batchKeys == 2)
  }

  @Test func `batch mode removes the output of per-key mode without running the program`() {
    simulation.store.set("/a/old", "OLD")
    simulation.store.set("/reconcilers/%2Fa%2F/keys/old", "")
    simulation.run()
    #expect(simulation.log == [] && Array(simulation.actual.keys) == ["all"])
  }

  @Test func `in batch mode, the program still runs while the keys change constantly`() {
    for number in 1...200 {
      simulation.setDesired("a", "\(number)")
      simulation.step()
    }
    #expect((3...4).contains(simulation.log.count))
  }
}

@Suite struct `A reconciler's prefixes` {
  @Test(arguments: [
    ("", "/a/"), ("/d/", ""), ("/d/", "/d/"), ("/d/", "/d/a/"), ("/app", "/a"), ("/d", "/d\u{301}"),
    ("d/", "/"), ("/rec", "a/"), ("/d/", "/registry/pods/"),
  ])
  func `prefixes must not be empty, overlapping or reserved`(desired: String, actual: String) {
    #expect(throws: ReconcilerPrefixes.Failure.self) {
      try ReconcilerPrefixes(desired: desired, actual: actual)
    }
  }

  @Test func `the reconciler's state is stored under a separate prefix per output prefix`() throws {
    let keys = try ReconcilerPrefixes(desired: "/registry/pods/", actual: "/a-1/é %2F")
    #expect(keys.state == "/reconcilers/%2Fa-1%2F%C3%A9%20%252F/")
  }
}

@Suite struct `Reconcilers under random faults` {
  /// `Simulation` checks safety at each step, and this test checks convergence.
  @Test(arguments: UInt64(1)...60)
  func convergeOnDesiredState(seed: UInt64) throws {
    let simulation = try Simulation(seed: seed)
    simulation.configuration.concurrency = 1 + Int(seed % 4)
    // Other clients create actual keys, too.
    simulation.configuration.adoptsKeys = seed.isMultiple(of: 2)
    (simulation.delays, simulation.faults) = (Probability(seed % 3, in: 4), Probability(1, in: 12))
    simulation.start()
    simulation.start()
    for _ in 0..<1200 {
      injectFault(simulation)
      simulation.step()
    }
    #expect(simulation.log.count > 20)
    simulation.faults = .never
    for replica in simulation.replicas { (replica.isPaused, replica.isIsolated) = (false, false) }
    // Both replicas may have been stopped.
    simulation.start()
    simulation.run(seconds: 45)
    let desired = simulation.store.values("/d/")
    #expect(simulation.actual == desired.mapValues { $0.uppercased() })
    #expect(simulation.markers == Set(desired.keys))
    #expect(simulation.resources == Set(desired.keys))
    #expect(simulation.state?.phase == .running && simulation.state?.failureSummary == nil)
    #expect(simulation.state?.report?.pendingKeys == 0)
    let revision = simulation.store.revision
    simulation.log = []
    simulation.run(seconds: 35)
    #expect(simulation.store.revision == revision, "nothing is written after convergence")
    #expect(simulation.log == [], "nothing runs after convergence")
  }

  private func injectFault(_ simulation: Simulation) {
    let key = "k\(simulation.random.randomBelow(8))"
    let value =
      simulation.random.randomBool(Probability(2, in: 5))
      ? nil : "v\(simulation.random.randomBelow(3))"
    let replica = simulation.replicas[simulation.random.randomBelow(simulation.replicas.count)]
    if replica.hasStopped {
      simulation.kill(replica)
      simulation.start()
    }
    switch simulation.random.randomBelow(400) {
    case 0..<80: simulation.setDesired(key, value)
    case 80..<88 where simulation.configuration.adoptsKeys || simulation.markers.contains(key):
      simulation.store.set(Bytes("/a/" + key), value)
    case 88..<92: simulation.store.compacted = simulation.store.revision
    case 92: replica.hasStopped = true
    case 93: replica.events.append(.stop)
    case 94: simulation.pause(replica)
    case 95: replica.isIsolated = true
    case 96..<108: (replica.isPaused, replica.isIsolated) = (false, false)
    default: break
    }
    if replica.hasStopped { replica.runs = [:] }
  }
}
