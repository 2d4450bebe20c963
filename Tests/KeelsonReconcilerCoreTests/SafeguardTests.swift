import Base
import EtcdAPI
import KeelsonReconcilerCore
import Testing

extension Simulation {
  /// Creates a simulation in which one replica has reconciled this number of keys.
  convenience init(keys count: Int, isBatch: Bool = false) throws {
    try self.init()
    configuration = PrefixReconciler.Configuration(
      keys: try ReconcilerPrefixes(desired: "/d/", actual: "/a/", isBatch: isBatch),
      identity: "copy", entropy: 1)
    configuration.leaseSeconds = 3
    for number in 0..<count { setDesired("k\(number)", "v") }
    start()
    run(seconds: 5)
    #expect(log.count == (isBatch ? 1 : count))
    log = []
  }

  /// Starts a replica, and lets it run long enough to become the leader.
  fileprivate func restart() -> Replica {
    for replica in replicas { kill(replica) }
    let replica = start()
    run(seconds: 10)
    return replica
  }
}

@Suite struct `Deleting most keys of a reconciler` {
  @Test(arguments: [(40, 40), (40, 21), (20, 20)], [false, true])
  func `the reconciler stops until the deletion is allowed`(keys: (Int, Int), isBatch: Bool) throws
  {
    let (total, deleted) = keys
    let simulation = try Simulation(keys: total, isBatch: isBatch)
    for number in 0..<deleted { simulation.setDesired("k\(number)", nil) }
    simulation.run()
    #expect(simulation.replicas[0].failure == .massDeletion(keys: deleted, of: total))
    #expect(simulation.state?.stopReason?.contains("\(deleted) of \(total)") == true)
    #expect(simulation.restart().failure == .massDeletion(keys: deleted, of: total))
    #expect(simulation.log == [])
    simulation.configuration.allowsMassDeletion = true
    #expect(!simulation.restart().hasStopped && simulation.state?.phase == .running)
    #expect(simulation.actual.count == (isBatch ? 1 : total - deleted))
    #expect(!isBatch || simulation.record("all").batchKeys == total - deleted)
  }

  @Test(arguments: [(40, 20), (19, 19)], [false, true])
  func `half of the keys, and a few keys, are deleted`(keys: (Int, Int), isBatch: Bool) throws {
    let simulation = try Simulation(keys: keys.0, isBatch: isBatch)
    for number in 0..<keys.1 { simulation.setDesired("k\(number)", nil) }
    simulation.run(seconds: 5)
    #expect(!simulation.replicas[0].hasStopped && simulation.log.count == (isBatch ? 1 : keys.1))
  }

  @Test func `restoring the keys lets the reconciler start again`() throws {
    let simulation = try Simulation(keys: 20)
    for value in [nil, "v"] {
      for number in 0..<20 { simulation.setDesired("k\(number)", value) }
      simulation.run()
    }
    #expect(!simulation.restart().hasStopped && simulation.resources.count == 20)
  }

  @Test(arguments: [false, true])
  func `a changed desired prefix may not delete even a few keys`(isBatch: Bool) throws {
    let simulation = try Simulation(keys: 2, isBatch: isBatch)
    simulation.store.set("/reconcilers/%2Fa%2F/desired", nil)
    simulation.configuration = PrefixReconciler.Configuration(
      keys: try ReconcilerPrefixes(desired: "/typo/", actual: "/a/", isBatch: isBatch),
      identity: "other", entropy: 2)
    #expect(simulation.restart().failure == .massDeletion(keys: 2, of: 2))
    #expect(simulation.log == [])
  }

  @Test func `adopted keys count too`() throws {
    let simulation = try Simulation(keys: 1)
    for number in 0..<30 { simulation.store.set(Bytes("/a/other\(number)"), "v") }
    simulation.configuration.adoptsKeys = true
    #expect(simulation.restart().failure == .massDeletion(keys: 30, of: 31))
  }
}

@Suite struct `A store that went backward` {
  private static let suspension: Bytes = "/reconcilers/%2Fa%2F/suspended"

  private func expectSuspension(of simulation: Simulation) {
    simulation.log = []
    simulation.run(seconds: 10)
    for replica in simulation.replicas + [simulation.restart()] {
      guard case .suspended(_, Self.suspension) = replica.failure else {
        Issue.record("the replica ended with \(String(describing: replica.failure))")
        continue
      }
    }
    #expect(simulation.log == [] && simulation.state?.phase == .stopped)
    simulation.store.set(Self.suspension, nil)
    #expect(!simulation.restart().hasStopped)
  }

  /// With many other writes, the new store's revision is the higher one.
  @Test(arguments: [0, 100], [false, true])
  func `an empty store suspends the reconciler`(otherWrites: Int, isBatch: Bool) throws {
    let simulation = try Simulation(keys: 2, isBatch: isBatch)
    simulation.store = ModelStore()
    for _ in 0..<otherWrites { simulation.store.set("/other", "v") }
    expectSuspension(of: simulation)
  }

  @Test func `an older copy of the store that still has the lease suspends the reconciler`() throws
  {
    let simulation = try Simulation(keys: 2)
    let copy = simulation.store
    simulation.setDesired("k0", "new")
    simulation.run(seconds: 0.5)
    simulation.store = copy
    expectSuspension(of: simulation)
  }
}

@Suite struct `The report of a reconciler` {
  private let simulation: Simulation

  init() throws { simulation = try Simulation(keys: 3) }

  @Test func `a failing key is reported at once, and until it succeeds`() {
    simulation.failingKeys = ["k1"]
    simulation.setDesired("k1", "secret")
    simulation.run(seconds: 0.2)
    #expect(simulation.state?.failureSummary == #"fails on 1 key ("k1": exit status 1)"#)
    simulation.run(seconds: 20)
    #expect(simulation.state?.report?.failures.map(\.attempts) == [simulation.log.count])
    simulation.failingKeys = []
    simulation.run(seconds: 31)
    #expect(simulation.state?.failureSummary == nil)
  }

  @Test func `slow runs and the keys behind them are reported`() {
    simulation.hangingKeys = Set((0..<12).map { "h\($0)" })
    for key in simulation.hangingKeys.sorted() { simulation.setDesired(key, "v") }
    simulation.run(seconds: 3)
    let report = simulation.state?.report
    #expect(report?.pendingKeys == 12 && report?.slowRuns.count == 8)
    #expect(report?.slowRuns.allSatisfy { (5000..<5500).contains($0.since.milliseconds) } == true)
  }

  @Test func `quick changes do not rewrite the report`() {
    let key: Bytes = "/reconcilers/%2Fa%2F/report"
    let before = simulation.store.pairs[key]
    for value in ["1", "2", "3"] {
      simulation.setDesired("k0", value)
      simulation.run(seconds: 2)
    }
    #expect(before != nil && simulation.store.pairs[key] == before)
  }

  @Test func `a killed reconciler is not running, but one that ran once has finished`() {
    simulation.kill(simulation.replicas[0])
    simulation.run(seconds: 4)
    #expect(simulation.state?.phase == .notRunning)
    (simulation.configuration.runsOnce, simulation.failingKeys) = (true, ["k2"])
    #expect(simulation.restart().hasStopped)
    #expect(simulation.state?.phase == .finished && simulation.state?.report?.failingKeys == 1)
  }

  @Test func `each host is listed with its own replicas, and damaged keys are tolerated`() {
    let state = "/reconcilers/%2Fb%2F/"
    let entries = [
      ("desired", "/d/\0--batch\0--every-host"), ("hosts/h1/election/2", "leader"),
      ("hosts/h1/election/1", "standby"), ("hosts/h2/keys/all", ""), ("hosts/h2/report", "[1"),
    ].enumerated().map {
      KeyValue(key: Bytes(state + $1.0), createRevision: Int64($0), value: Bytes($1.1))
    }
    let list = ReconcilerState.list(
      entries + [KeyValue(key: "/reconcilers/%/x"), KeyValue(key: "/reconcilers/")])
    #expect(list.map(\.actual) == ["/b/h1/", "/b/h2/"])
    #expect(list.map(\.replicas) == [["leader", "standby"], []])
    #expect(list.allSatisfy { $0.keys?.desired == "/d/" && $0.keys?.isBatch == true })
  }
}
