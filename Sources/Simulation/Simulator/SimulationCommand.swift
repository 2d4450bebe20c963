public import Base

/// The command line of the simulator: it runs seeds and prints the checkers' results.
public struct SimulationCommand: Sendable {
  private let printLine: @Sendable (String) -> Void
  private let printError: @Sendable (String) -> Void

  /// `printLine` prints a line of the result, and `printError` prints an error about an invalid
  /// flag.
  public init(
    printLine: @escaping @Sendable (String) -> Void,
    printError: @escaping @Sendable (String) -> Void
  ) {
    self.printLine = printLine
    self.printError = printError
  }

  private static var workloadScenarioList: String {
    WorkloadSimulation.scenarioNames.joined(separator: ", ")
  }

  public static func flags(command: String) -> FlagSet {
    var flags = FlagSet(command: command, environmentPrefixes: [])
    flags.declare(
      "seeds", .integer, default: "100",
      help: "number of simulation runs, each with a different seed")
    flags.declare("first", .integer, default: "1", help: "random seed of the first run")
    flags.declare(
      "scenario", .text, default: "all",
      help: "area to test: store, members (replacing store members), access (store users and "
        + "locks), control-plane (controllers and nodes), workloads (workload controllers), "
        + "pod-life (node agent crashes), lifecycle (joins, removals, CA rotations, upgrades and "
        + "restores), history (recording the cluster history), or all")
    flags.declare(
      "story", .text, help: "run only this test of the workloads scenario: \(workloadScenarioList)")
    flags.declare(
      "undisturbed", .boolean, default: "false",
      help: "do not inject faults in the control-plane and workloads scenarios")
    flags.declare(
      "verbose", .boolean, default: "false",
      help: "print every store revision and simulator log message")
    flags.declare(
      "planted", .text,
      help: "enable deliberate bugs to check that the simulation detects them (debug builds only); "
        + "the value is a bug name, or one of the groups store, control-plane, lifecycle and all")
    return flags
  }

  /// Returns the exit code, which is 2 for a wrong flag.
  public func run(_ values: FlagValues) -> Int32 {
    for (flag, minimum) in [("seeds", 1), ("first", 0)] where values.integer(flag) < minimum {
      printError("--\(flag) must be at least \(minimum)")
      return 2
    }
    let first = UInt64(values.integer("first"))
    let seeds = first..<first + UInt64(values.integer("seeds"))
    guard let scenario = Scenario(rawValue: values.text("scenario")) else {
      let names = Scenario.allCases.map(\.rawValue).joined(separator: ", ")
      printError("--scenario must be one of \(names)")
      return 2
    }
    let workloadScenario = values.isGiven("story") ? values.text("story") : nil
    if let workloadScenario,
      !scenario.includes(.workloads) || !WorkloadSimulation.scenarioNames.contains(workloadScenario)
    {
      printError(
        "--story requires the workloads scenario and must be one of \(Self.workloadScenarioList)")
      return 2
    }
    let planted = values.text("planted")
    if !planted.isEmpty { return findPlantedBugs(planted, seeds) }
    var options = ControlPlaneSimulation.Options()
    options.isFaultFree = values.boolean("undisturbed")
    if values.boolean("verbose") { options.log = { printLine($0) } }
    return runSimulations(
      workloadScenario == nil ? scenario : .workloads, workloadScenario: workloadScenario, seeds,
      options)
  }

  /// Returns 0 if every seed passes all checks, and 1 otherwise.
  private func runSimulations(
    _ scenario: Scenario, workloadScenario: String?, _ seeds: Range<UInt64>,
    _ options: ControlPlaneSimulation.Options
  ) -> Int32 {
    var failed = 0
    var histories: [StoreSimulation.Counters] = []
    for seed in seeds where scenario.includes(.store) {
      let report = StoreSimulation.run(seed: seed)
      histories.append(report.counters)
      if printViolations(report.violations, "store", seed, report.trace) { failed += 1 }
    }
    if !histories.isEmpty { printSummary(histories) }
    for seed in seeds where scenario.includes(.members) {
      let report = StoreSimulation.runReplacingMembers(seed: seed)
      if printViolations(report.violations, "members", seed, report.trace) { failed += 1 }
    }
    for seed in seeds where scenario.includes(.access) {
      let report = StoreSimulation.runAccessScenario(seed: seed)
      if printViolations(report.violations, "access", seed, report.trace) { failed += 1 }
    }
    for seed in seeds where scenario.includes(.controlPlane) {
      let report = ControlPlaneSimulation.run(seed: seed, options: options)
      if printViolations(report.violations, "control-plane", seed, report.trace) { failed += 1 }
    }
    for seed in seeds where scenario.includes(.workloads) {
      let workloadScenario = workloadScenario ?? WorkloadSimulation.defaultScenarioName(of: seed)
      let report = WorkloadSimulation.run(scenario: workloadScenario, seed: seed, options: options)
      let name = "workloads story \(workloadScenario)"
      if printViolations(report.violations, name, seed, report.trace) { failed += 1 }
    }
    for seed in seeds where scenario.includes(.podLife) {
      let report = PodLifecycleSimulation.run(seed: seed)
      if printViolations(report.violations, "pod-life", seed, report.trace) { failed += 1 }
    }
    var lifecycles: [LifecycleSimulation.Report] = []
    for seed in seeds where scenario.includes(.lifecycle) {
      let report = LifecycleSimulation.run(seed: seed, log: options.log)
      lifecycles.append(report)
      if printViolations(report.violations, "lifecycle", seed, report.trace) { failed += 1 }
    }
    if !lifecycles.isEmpty { printSummary(lifecycles) }
    if scenario.includes(.history) { failed += runHistorySimulations(seeds) }
    printLine("\(seeds.count) seeds starting at \(seeds.lowerBound), \(failed) failed")
    return failed == 0 ? 0 : 1
  }

  /// Runs the `history` scenario for each seed, and returns the number of seeds that fail.
  private func runHistorySimulations(_ seeds: Range<UInt64>) -> Int {
    let reports = seeds.map(HistorySimulation.run)
    let sum = reports.sum
    printLine(
      "history: \(sum(\.crashes)) crashes, \(sum(\.copies)) gaps filled from a peer, "
        + "\(sum(\.compared)) states compared, \(sum(\.inGaps)) revisions in reported gaps")
    return zip(seeds, reports).count {
      printViolations($1.violations, "history", $0, UInt64($1.crashes))
    }
  }

  private func printSummary(_ histories: [StoreSimulation.Counters]) {
    let sum = histories.sum
    printLine(
      "store: \(sum(\.responses)) responses, \(sum(\.crashes)) crashes, \(sum(\.replacements)) "
        + "members replaced (\(sum(\.rollbacks)) rolled back), \(sum(\.snapshots)) snapshots "
        + "(\(sum(\.snapshotsInCompaction)) during a compaction), "
        + "\(sum(\.disasters)) disaster recoveries, \(sum(\.corruptions)) files corrupted "
        + "(\(sum(\.damagedReads)) found by reads, \(sum(\.repairs)) repaired from a peer)")
  }

  private func printSummary(_ reports: [LifecycleSimulation.Report]) {
    let sum = reports.sum
    printLine(
      "lifecycle: \(sum(\.operations)) operations, \(sum(\.effects)) effects, "
        + "\(sum(\.faults)) random faults, \(sum(\.crashes)) crashes after single effects")
  }

  /// Prints the violations, and returns true if there are any.
  private func printViolations(
    _ violations: [String], _ scenario: String, _ seed: UInt64, _ trace: UInt64
  ) -> Bool {
    guard !violations.isEmpty else { return false }
    printLine("\(scenario) seed \(seed), trace \(String(trace, radix: 16)):")
    for violation in violations { printLine("  \(violation)") }
    return true
  }

  /// Returns 0 if every bug is found, 1 if one is not, and 2 for an unknown bug.
  private func findPlantedBugs(_ name: String, _ seeds: Range<UInt64>) -> Int32 {
    guard buildHasPlantedBugs else {
      printError(
        "--planted: this build has no planted bugs; "
          + "use a debug build, or build with KEELSON_PLANTED_BUGS=1")
      return 2
    }
    let controlPlaneBugs = ControlPlaneSimulation.plantedBugs + WorkloadSimulation.plantedBugs
    let known = StoreSimulation.plantedBugs + controlPlaneBugs + LifecycleSimulation.plantedBugs
    let groups = [
      "all": known, "store": StoreSimulation.plantedBugs, "control-plane": controlPlaneBugs,
      "lifecycle": LifecycleSimulation.plantedBugs,
    ]
    let bugs = groups[name] ?? known.filter { $0 == name }
    guard !bugs.isEmpty else {
      printError(
        "--planted must be all, store, control-plane, lifecycle, or one of "
          + "\(known.joined(separator: ", "))")
      return 2
    }
    var missed = 0
    for bug in bugs {
      let clock = ContinuousClock()
      let startedAt = clock.now
      let found = seeds.lazy.compactMap { seed in
        firstViolation(of: bug, seed: seed).map { (seed: seed, violation: $0) }
      }.first
      let milliseconds = (clock.now - startedAt).milliseconds
      guard let found else {
        printLine("\(bug): NOT found in \(seeds.count) seeds, \(milliseconds) ms")
        missed += 1
        continue
      }
      printLine("\(bug): seed \(found.seed), \(milliseconds) ms: \(found.violation)")
    }
    return missed == 0 ? 0 : 1
  }

  private func firstViolation(of bug: String, seed: UInt64) -> String? {
    if StoreSimulation.plantedBugs.contains(bug) {
      return StoreSimulation.run(seed: seed, plantedBug: bug).violations.first
    }
    if LifecycleSimulation.plantedBugs.contains(bug) {
      // A seed that fails without the bug would prove nothing.
      let violation = LifecycleSimulation.run(seed: seed, plantedBug: bug).violations.first
      return violation.flatMap { LifecycleSimulation.run(seed: seed).violations.isEmpty ? $0 : nil }
    }
    var options = ControlPlaneSimulation.Options()
    options.plantBug(bug)
    if let workloadScenario = WorkloadSimulation.scenarioName(finding: bug) {
      return WorkloadSimulation.run(scenario: workloadScenario, seed: seed, options: options)
        .violations.first
    }
    return ControlPlaneSimulation.run(seed: seed, options: options).violations.first
  }
}

private enum Scenario: String, CaseIterable {
  case store
  case members
  case access
  case controlPlane = "control-plane"
  case workloads
  case podLife = "pod-life"
  case lifecycle
  case history
  case all

  func includes(_ other: Scenario) -> Bool { self == .all || self == other }
}

extension Array {
  fileprivate func sum(_ counter: (Element) -> Int) -> Int { map(counter).reduce(0, +) }
}
