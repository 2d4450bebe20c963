import Linux
import Testing

/// Root of all tests that start programs: one after the other, so that none starves another.
/// Suites nest in extensions of it, one file each.
@Suite(.serialized, .timeLimit(.minutes(20)))
enum Conformance {
  /// `KEELSON_WHOLE=1`: all that there is to try, which takes longer than CI has (`.ci/whole`).
  static let isExhaustive = Machine.environmentValue("KEELSON_WHOLE") == "1"

  /// Prints a duration for `Bench/latencybench.py`, which has its bound.
  static func reportDuration(_ name: String, _ duration: Duration) {
    print("\n@measured \(name) \(duration / .seconds(1))")
  }
}
