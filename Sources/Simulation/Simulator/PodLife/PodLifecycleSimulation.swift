/// One seeded pod on the real agent's core and supervision, from its images to its teardown. The
/// life is lived once in peace, and then again for every single effect in it, with a kill or a loss
/// of power right behind that effect.
public enum PodLifecycleSimulation {
  public struct Report: Equatable, Sendable {
    /// A hash of the lives' lengths: equal in every run of the seed by the same program.
    public let trace: UInt64
    /// The first life that broke a promise, in words; empty where none did.
    public let violations: [String]
    /// How many lives met their blow.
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
      }
      + (0..<faultFree.supervisorEffects).map { .supervisor($0 + 1) }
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
