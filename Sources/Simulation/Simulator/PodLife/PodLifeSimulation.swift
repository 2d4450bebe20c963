/// One seeded pod on the real agent's core and supervision, from its images to its teardown. The
/// life is lived once in peace, and then again for every single effect in it, with a kill or a loss
/// of power right behind that effect.
public enum PodLifeSimulation {
  public struct Report: Equatable, Sendable {
    /// A hash of the lives' lengths: equal in every run of the seed by the same program.
    public let trace: UInt64
    /// The first life that broke a promise, in words; empty where none did.
    public let violations: [String]
    /// How many lives met their blow.
    public let blows: Int
  }

  /// Runs one seed to its end. Deterministic.
  public static func run(seed: UInt64) -> Report {
    var peaceful = PodLifeRun(seed: seed, blow: nil)
    if let violation = peaceful.live() {
      return Report(trace: 0, violations: ["in peace: \(violation)"], blows: 0)
    }
    let blows =
      (0..<peaceful.agentEffects).flatMap { [PodLifeRun.Blow.agent($0 + 1), .power($0 + 1)] }
      + (0..<peaceful.supervisorEffects).map { .supervisor($0 + 1) }
    var trace = TraceHash()
    for (count, blow) in blows.enumerated() {
      var run = PodLifeRun(seed: seed, blow: blow)
      if let violation = run.live() {
        return Report(trace: trace.value, violations: ["\(blow): \(violation)"], blows: count)
      }
      trace.add(UInt64(run.agentEffects << 16 | run.supervisorEffects))
    }
    return Report(trace: trace.value, violations: [], blows: blows.count)
  }
}
