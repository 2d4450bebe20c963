import Base
import ClusterCore

/// Simulates a cluster from `keelson init` through a seeded sequence of joins, removals, CA
/// rotations, upgrades and restores, with power failures, partitions and clock jumps.
///
/// In one operation of each seed, the run is copied after every effect. One copy continues with a
/// kill of the acting process, and another with a power failure of its host.
public enum LifecycleSimulation {
  public struct Report: Equatable, Sendable {
    /// A hash of the effects. It is the same for every run of a seed with the same binary.
    public var trace: UInt64 = 0
    /// The first violated invariant, or empty.
    public var violations: [String] = []
    public var operations = 0
    public var effects = 0
    public var faults = 0
    /// The number of crashes that were tried, each on a copy of the simulation's state.
    public var crashes = 0
  }

  public static let plantedBugs = LifecycleBug.allCases.map(\.rawValue)

  private static let operationCount = 16
  /// The number of scheduling iterations in one operation during which faults are injected.
  private static let decisionCount = 400

  /// Runs one seed deterministically. `plantedBug` enables one of the deliberate `plantedBugs`.
  public static func run(
    seed: UInt64, plantedBug: String? = nil, log: ((String) -> Void)? = nil
  ) -> Report {
    var (run, report) = (LifecycleRun(seed: seed), Report())
    (run.cluster.bug, run.log) = (plantedBug.flatMap(LifecycleBug.init), log)
    let crashed = run.random.randomBelow(operationCount)
    for index in 0..<operationCount where report.violations.isEmpty {
      let name = startOperation(index, in: &run)
      log?("== \(name): \(run.tasks)")
      report.operations += 1
      if let violation = runOperation(&run, crashesEverywhere: index == crashed, &report) {
        report.violations = ["operation \(index) (\(name)): \(violation)"]
      }
      for host in run.cluster.hosts.indices where !run.expected.contains(host) {
        if !run.cluster.hosts[host].isDestroyed { run.destroyHost(host) }
      }
    }
    report.trace = run.trace.value
    return report
  }

  /// Starts the operation with this index and returns its name. The first operations create a
  /// cluster, join hosts and take a backup.
  private static func startOperation(_ index: Int, in run: inout LifecycleRun) -> String {
    guard index > 0 else {
      run.startCluster()
      return "init"
    }
    let early: [LifecycleOperation] = [.join, .join, .join, .backUp]
    while true {
      let choices = index < 5 ? early : LifecycleOperation.allCases + [.join, .join, .rotate]
      let operation = run.random.pick(choices)
      run.start(operation)
      if !run.tasks.isEmpty || operation == .wait { return "\(operation)" }
    }
  }

  private static func runOperation(
    _ run: inout LifecycleRun, crashesEverywhere: Bool, _ report: inout Report
  ) -> String? {
    let faultRate: UInt64 = run.random.pick([0, 1, 3, 10])
    var remaining = decisionCount
    while remaining > 0 {
      // Count down faster once the operator has finished, because only the host agents still run.
      remaining -= run.tasks.isEmpty ? 3 : 1
      if run.random.randomBool(Probability(faultRate, in: 100)) {
        run.injectFault()
        report.faults += 1
      }
      if run.random.oneIn(10), let host = run.randomElement(run.expected) {
        run.writeUserValue(through: host)
      }
      let command = run.random.oneIn(4) ? run.command : nil
      guard let actor = command ?? run.randomElement(run.actors),
        let effect = run.runUntilNextChange(actor)
      else { continue }
      report.effects += 1
      if let violation = run.cluster.violation { return violation }
      for losesPower in crashesEverywhere ? [false, true] : [] {
        report.crashes += 1
        guard let violation = violationAfterCrash(run, actor, losesPower: losesPower) else {
          continue
        }
        let name = run.cluster.hosts[actor.host].name
        return
          "\(losesPower ? "power failure" : "kill") on \(name) after \(effect.step): \(violation)"
      }
    }
    return run.finishAndCheckInvariants()
  }

  /// Crashes the actor in a copy of the run, and returns any violation. Only failures are logged.
  private static func violationAfterCrash(
    _ run: LifecycleRun, _ actor: LifecycleRun.Actor, losesPower: Bool
  ) -> String? {
    func finishCopyOfRun(isLogged: Bool) -> String? {
      var copy = run
      if !isLogged { copy.log = nil }
      for host in copy.expected { copy.writeUserValue(through: host) }
      if losesPower { copy.powerOff(actor.host) } else { copy.kill(actor) }
      return copy.finishAndCheckInvariants()
    }
    return finishCopyOfRun(isLogged: false) == nil ? nil : finishCopyOfRun(isLogged: true)
  }
}
