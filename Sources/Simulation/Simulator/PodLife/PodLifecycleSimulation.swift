/// Runs one seeded pod on the real node agent and supervisor logic, from image pull to teardown. It
/// runs once without faults, then once per effect with a kill or power loss immediately after that
/// effect.
public enum PodLifecycleSimulation {
  public struct Report: Equatable, Sendable {
    /// A hash of the runs' effect counts. It is the same for every run of a seed with the same
    /// binary.
    public let trace: UInt64
    /// The violation of the first failing run, or empty.
    public let violations: [String]
    /// The number of runs with a crash that passed.
    public let crashes: Int
  }

  /// Runs one seed to its end. Deterministic.
  public static func run(seed: UInt64) -> Report {
    var faultFree = PodLifecycleRun(seed: seed, crash: nil)
    if let violation = faultFree.run() {
      return Report(trace: 0, violations: ["in peace: \(violation)"], crashes: 0)
    }
    let crashes =
      (0..<faultFree.agentEffects).flatMap {
        [PodLifecycleRun.Crash.agent($0 + 1), .power($0 + 1)]
      } + (0..<faultFree.supervisorEffects).map { .supervisor($0 + 1) }
    var trace = TraceHash()
    for (count, crash) in crashes.enumerated() {
      var run = PodLifecycleRun(seed: seed, crash: crash)
      if let violation = run.run() {
        return Report(trace: trace.value, violations: ["\(crash): \(violation)"], crashes: count)
      }
      trace.add(UInt64(run.agentEffects << 16 | run.supervisorEffects))
    }
    return Report(trace: trace.value, violations: [], crashes: crashes.count)
  }
}
