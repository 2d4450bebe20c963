import Base
import ClusterCore

/// Simulates a cluster from `keelson init` through a seeded sequence of joins, removals, CA
/// rotations, upgrades and restores, with power failures, partitions, full disks and clock jumps.
///
/// The commands and the host agents are those of `ClusterCore`. In most operations, the operator's
/// command is killed, or its host loses power, after a random one of its changes.
public enum LifecycleSimulation {
  public struct Report: Equatable, Sendable {
    /// A hash of the effects. It is the same for every run of a seed with the same binary.
    public var trace: UInt64 = 0
    /// The first violated invariant, or empty.
    public var violations: [String] = []
    public var operations = 0
    public var effects = 0
    public var faults = 0
    /// The number of commands that were interrupted.
    public var crashes = 0
  }

  public static let plantedBugs = LifecycleBug.allCases.map(\.rawValue)

  private static let operationCount = 8
  /// The number of scheduling iterations in one operation during which faults are injected.
  private static let decisionCount = 150

  /// Runs one seed deterministically. `plantedBug` enables one of the deliberate `plantedBugs`.
  public static func run(
    seed: UInt64, plantedBug: String? = nil, log: ((String) -> Void)? = nil
  ) -> Report {
    var run = LifecycleRun(seed: seed)
    (run.cluster.bug, run.log) = (plantedBug.flatMap(LifecycleBug.init), log)
    for index in 0..<operationCount where run.report.violations.isEmpty {
      let name = startOperation(index, in: &run)
      log?("== \(name): \(run.tasks)")
      run.report.operations += 1
      if let violation = runOperation(&run) {
        run.report.violations = ["operation \(index) (\(name)): \(violation)"]
      }
      for host in run.cluster.hosts.indices where !run.expected.contains(host) {
        if !run.cluster.hosts[host].isDestroyed { run.destroyHost(host) }
      }
    }
    run.report.trace = run.trace.value
    return run.report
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
      let choices = index < 4 ? early : LifecycleOperation.allCases + [.join, .join, .rotate]
      let operation = run.random.pick(choices)
      run.start(operation)
      if !run.tasks.isEmpty || operation == .wait { return "\(operation)" }
    }
  }

  private static func runOperation(_ run: inout LifecycleRun) -> String? {
    let faultRate: UInt64 = run.random.pick([0, 0, 1, 3])
    // Short commands have few changes, so low numbers are more likely.
    run.changesUntilCrash =
      run.random.oneIn(4) ? nil : 1 + run.random.randomBelow(run.random.pick([4, 12, 36]))
    for _ in 0..<decisionCount where !run.tasks.isEmpty && run.cluster.violation == nil {
      if run.random.randomBool(Probability(faultRate, in: 100)) { run.injectFault() }
      if run.random.oneIn(20), let host = run.randomElement(run.expected) {
        run.writeUserValue(through: host)
      }
      run.startCommand()
      if !run.step() { run.waitForTimers() }
    }
    return run.finishAndCheckInvariants()
  }
}
