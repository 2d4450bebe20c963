import Base
import ReconcilerKit
import Registry

/// Runs real components, reconcilers and agents on real store members under seeded faults. A seed
/// always produces the same run.
public enum ControlPlaneSimulation {
  /// Counters that show that faults occurred and work was done.
  public struct Counters: Equatable, Sendable {
    public var kills = 0
    public var pauses = 0
    public var faults = 0
    /// The compactions requested explicitly, and those that a store leader started automatically.
    public var compactions = 0
    public var autoCompactions = 0
    /// Txns that components sent.
    public var writes = 0
    /// Range requests that components and nodes sent.
    public var reads = 0
    public var userWrites = 0
    /// The number of revisions that updated the usage of several quotas.
    public var sharedCharges = 0
  }

  public struct Report: Equatable, Sendable {
    public let seed: UInt64
    /// A hash of all events. It is the same for every run of a seed with the same binary.
    public let trace: UInt64
    public let violations: [String]
    public let counters: Counters
  }

  public struct Options {
    /// Whether to run the seed's user actions without injecting faults.
    public var isFaultFree = false
    public var log: ((String) -> Void)?
    private(set) var plantedBug: PlantedBug?

    /// Enables a deliberate bug. `name` is one of `plantedBugs`.
    public mutating func plantBug(_ name: String) {
      plantedBug = PlantedBug(rawValue: name)
    }

    public init() {}
  }

  /// The names of the deliberate bugs that the checkers must detect.
  public static let plantedBugs = PlantedBug.allCases.map(\.rawValue)
    .filter { !WorkloadSimulation.plantedBugs.contains($0) }

  /// Runs one seed to its end. Deterministic.
  public static func run(seed: UInt64, options: Options = Options()) -> Report {
    run(seed: seed, options: options) { ScriptedScenario(random: &$0, plan: $1) }
  }

  /// Runs the scenario that `makeScenario` generates from the seed. The closure may adjust the
  /// fault plan to suit the scenario.
  static func run(
    seed: UInt64, options: Options,
    makeScenario: (inout PRNG, inout ControlPlaneFaultPlan) -> any ClusterScenario
  ) -> Report {
    var random = PRNG(seed: seed ^ 0x5EED_C0DE)
    var plan = ControlPlaneFaultPlan(
      random: &random, isFaultFree: options.isFaultFree, hasQuotas: seed % 8 == 3)
    plan.plantedBug = options.plantedBug
    let store = FaultPlan(controlPlane: &random, isFaultFree: options.isFaultFree)
    let world = SimulationWorld(plan: store, random: random.fork(), misbehavior: nil)
    let scenario = makeScenario(&random, &plan)
    let cluster = SimulatedControlPlane(
      world: world, plan: plan, scenario: scenario, random: &random, log: options.log)
    world.control = cluster
    cluster.run()
    cluster.counters.autoCompactions = world.counters.autoCompactions
    defer { world.control = nil }
    return Report(
      seed: seed, trace: world.trace.value, violations: world.violations,
      counters: cluster.counters)
  }
}

extension SimulatedControlPlane {
  func run() {
    world.startStore()
    start()
    let faultsEnd = Instant.start + plan.faultTime
    world.runUntil(faultsEnd + .milliseconds(1))
    // Without further input, the cluster must converge and stay converged.
    let deadline = faultsEnd + plan.convergenceTimeout
    while world.violations.isEmpty {
      world.runUntil(world.queue.now + .milliseconds(500))
      guard !user.isDone || !differences.isEmpty else { break }
      guard world.queue.now > deadline else { continue }
      if !user.isDone { world.violations.append("end: the user is stuck at: \(user.waitingFor)") }
      world.violations += differences.map { "end: \($0)" }
    }
    checkSteadyState()
    if world.violations.isEmpty { world.checkRetention() }
  }

  /// Checks that a converged cluster performs no reads or writes for a while.
  private func checkSteadyState() {
    guard !plan.hasExits, world.violations.isEmpty else { return }
    // Wait until the leases of the last killed processes have expired, other replicas have taken
    // over, and delayed watch events have arrived.
    let leasesExpiredAt =
      Instant.start + plan.faultTime + .seconds(plan.leaseSeconds + 8)
      + .milliseconds(SimulatedClient.holdMillisecondsMax)
    // The scheduler updates a pending pod's reason up to 10 s after the change that caused it.
    let statusUpdateDelay = Duration.seconds(view.pods(onNode: "").isEmpty ? 3 : 13)
    world.runUntil(max(world.queue.now + statusUpdateDelay, leasesExpiredAt))
    // A container whose supervisor was killed restarts after an exponential backoff of up to
    // several minutes, which is a legitimate late change.
    var windowsLeft = plan.faults.contains(.supervisorKilled) ? 40 : 1
    var problems = ["rest: never"]
    while !problems.isEmpty, windowsLeft > 0, world.violations.isEmpty {
      problems = steadyStateViolations()
      windowsLeft -= 1
    }
    world.violations += problems
  }

  /// Runs for a few seconds and returns any differences, writes or reads.
  private func steadyStateViolations() -> [String] {
    let (before, reads) = (observer.revision, counters.reads)
    world.runUntil(world.queue.now + .seconds(8))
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
