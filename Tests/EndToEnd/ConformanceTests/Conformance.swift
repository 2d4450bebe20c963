import Linux
import Testing

/// The root suite of all tests that start programs. They run serially, so that none starves
/// another. Each nested suite is in an extension in its own file.
@Suite(.serialized, .timeLimit(.minutes(20)))
enum Conformance {
  /// Whether `KEELSON_WHOLE=1` selects the exhaustive variants, which take too long for regular CI
  /// (`.ci/whole`).
  static let isExhaustive = Machine.environmentValue("KEELSON_WHOLE") == "1"

  /// Prints a duration for `Bench/latencybench.py`, which checks it against its limit.
  static func reportDuration(_ name: String, _ duration: Duration) {
    print("\n@measured \(name) \(duration / .seconds(1))")
  }
}
