import Base
import ReconcilerKit
import Registry

/// Real components, reconcilers and agents on real store members under seeded faults: one seed, one
/// run, always the same.
public enum ControlSimulation {
  /// How much happened, to see that faults were met and things got done.
  public struct Counters: Equatable, Sendable {
    public var starts = 0
    public var kills = 0
    public var pauses = 0
    public var faults = 0
    /// What the user compacted, and what a leader of the store did by itself.
    public var compactions = 0
    public var autoCompactions = 0
    /// Txns that components sent.
    public var writes = 0
    /// Ranges that components and nodes asked for.
    public var reads = 0
    public var userWrites = 0
    public var revisions = 0
    /// Revisions that charged several quotas.
    public var sharedCharges = 0
    public var simulatedSeconds = 0

    public init() {}
  }

  public struct Report: Equatable, Sendable {
    public let seed: UInt64
    /// A hash of everything that happened: equal in every run of the seed by the same program.
    public let trace: UInt64
    /// What a checker refuses, in words; empty where the run was right.
    public let violations: [String]
    public let counters: Counters
  }

  public struct Options {
    /// The same user on the same cluster, and nothing befalls it.
    public var isFaultFree = false
    /// Hears what happens, in words.
    public var log: ((String) -> Void)?
    private(set) var plantedBug: PlantedBug?

    /// One of `plantedBugs`.
    public mutating func plantBug(_ name: String) {
      plantedBug = PlantedBug(rawValue: name)
    }

    public init() {}
  }

  /// The names of the mistakes that checkers must find.
  public static let plantedBugs = PlantedBug.allCases.map(\.rawValue)
    .filter { !WorkloadSimulation.plantedBugs.contains($0) }

  /// Runs one seed to its end. Deterministic.
  public static func run(seed: UInt64, options: Options = Options()) -> Report {
    run(seed: seed, options: options) { ScriptedScenario(random: &$0, plan: $1) }
  }

  /// Runs the story that `makeScenario` draws from the seed; it may change the plan to suit the story.
  static func run(
    seed: UInt64, options: Options,
    makeScenario: (inout PRNG, inout ControlPlan) -> any ClusterScenario
  ) -> Report {
    var random = PRNG(seed: seed ^ 0x5EED_C0DE)
    var plan = ControlPlan(
      random: &random, isFaultFree: options.isFaultFree, hasQuotas: seed % 8 == 3)
    plan.plantedBug = options.plantedBug
    let store = FaultPlan(controlPlane: &random, isFaultFree: options.isFaultFree)
    let world = SimulationWorld(plan: store, random: random.fork(), misbehavior: nil)
    let scenario = makeScenario(&random, &plan)
    let cluster = ControlCluster(
      world: world, plan: plan, scenario: scenario, random: &random, log: options.log)
    world.control = cluster
    cluster.run()
    cluster.counters.revisions = cluster.observer.revisionCount
    cluster.counters.autoCompactions = world.counters.autoCompactions
    cluster.counters.simulatedSeconds = Int(world.queue.now.milliseconds / 1_000)
    defer { world.control = nil }
    return Report(
      seed: seed, trace: world.trace.value, violations: world.violations,
      counters: cluster.counters)
  }
}

extension ControlCluster {
  func run() {
    world.startStore()
    start()
    let faultsEnd = Instant(nanoseconds: 0) + plan.faultTime
    world.runUntil(faultsEnd + .milliseconds(1)) { false }
    // Nothing is asked of it any more: it comes to rest, and stays there.
    let deadline = faultsEnd + plan.convergenceTimeout
    while world.violations.isEmpty {
      world.runUntil(world.queue.now + .milliseconds(500)) { false }
      guard !user.isDone || !differences.isEmpty else { break }
      guard world.queue.now > deadline else { continue }
      if !user.isDone { world.violations.append("end: the user is stuck at: \(user.waitingFor)") }
      world.violations += differences.map { "end: \($0)" }
    }
    checkSteadyState()
    if world.violations.isEmpty { world.checkRetention() }
  }

  /// What is as it should be is left alone: no write in a while.
  private func checkSteadyState() {
    guard !plan.hasExits, world.violations.isEmpty else { return }
    // The leases of those that were killed last must have lapsed, and others have taken over; what
    // streams held back must have come.
    let leasesExpiredAt =
      Instant(nanoseconds: 0) + plan.faultTime + .seconds(plan.leaseSeconds + 8)
      + .milliseconds(SimulatedClient.holdMillisecondsMax)
    // The scheduler rewrites the reason of a waiting pod up to 10 s after the change that it tells.
    let statusUpdateDelay = Duration.seconds(view.pods(onNode: "").isEmpty ? 3 : 13)
    world.runUntil(max(world.queue.now + statusUpdateDelay, leasesExpiredAt)) { false }
    // A container whose supervisor was killed is started again after a back-off that doubles, up to
    // some minutes: that is a change, though a late one.
    var windowsLeft = plan.faults.contains(.supervisorKilled) ? 40 : 1
    var problems = ["rest: never"]
    while !problems.isEmpty, windowsLeft > 0, world.violations.isEmpty {
      problems = steadyStateViolations()
      windowsLeft -= 1
    }
    world.violations += problems
  }

  /// What is not at rest within the next seconds.
  private func steadyStateViolations() -> [String] {
    let (before, reads) = (observer.revision, counters.reads)
    world.runUntil(world.queue.now + .seconds(8)) { false }
    guard world.violations.isEmpty else { return [] }
    var problems = differences.map { "rest: \($0)" }
    if observer.revision != before {
      problems.append("rest: \(observer.revision - before) writes without a change")
    }
    if counters.reads != reads {
      problems.append("rest: \(counters.reads - reads) reads without a change")
    }
    return problems
  }
}
