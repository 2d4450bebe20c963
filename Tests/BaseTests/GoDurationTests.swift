import Base
import Testing

// Expected values follow the documentation of Go's time.ParseDuration and time.Duration.String.
@Suite struct `Go durations` {
  private static let parsed: [(String, Int64)] = [
    ("0", 0), ("-0", 0), ("300ms", 300_000_000), ("-1.5h", -5_400_000_000_000),
    ("+2h45m", 9_900_000_000_000), (".5s", 500_000_000), ("1.s", 1_000_000_000),
    ("1us1\u{B5}s1\u{3BC}s", 3000), ("1.9ns", 1), ("9007199254740993ns", 9_007_199_254_740_993),
    ("9223372036854775807ns", .max), ("-9223372036854775808ns", .min),
  ]

  @Test(arguments: parsed)
  func `valid durations are parsed exactly`(text: String, nanoseconds: Int64) {
    #expect(Duration(goText: text) == .nanoseconds(nanoseconds))
  }

  @Test(arguments: [
    "", "-", "1", "00", "s", ".s", "1..5s", "1d", "1 s", "+-1s", "1h-1m", "1e3s", "2562048h",
    "9223372036854775808ns", "99999999999999999999999h",
  ])
  func `malformed or out-of-range durations are rejected`(text: String) {
    #expect(Duration(goText: text) == nil)
  }

  @Test(arguments: ["0s", "1ns", "1.1µs", "-2.05ms", "1m0s", "1h0m0s", "72h3m0.5s"])
  func `a canonical duration string survives a round trip`(text: String) {
    #expect(Duration(goText: text)?.goText == text)
  }
}
