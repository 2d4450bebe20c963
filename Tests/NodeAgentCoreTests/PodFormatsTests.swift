import Base
import Testing

@testable import NodeAgentCore

@Suite struct `Text formats in pods` {
  /// core/v1 Container.command: "$(VAR_NAME)" is expanded, an unresolved reference is kept, and
  /// "$$" becomes "$".
  @Test(arguments: [
    ("$(NAME)", "value"), ("a-$(NAME)-b", "a-value-b"), ("$(OTHER)", "$(OTHER)"),
    ("$$(NAME)", "$(NAME)"), ("$$$(NAME)", "$value"), ("$NAME", "$NAME"), ("$(NAME", "$(NAME"),
    ("100$", "100$"), ("$()", "$()"), ("é$(NAME)\u{301}", "évalue\u{301}"),
  ])
  func `variable references in a command are expanded`(text: String, expanded: String) throws {
    let variables = [EnvironmentVariable("NAME", "value")]
    #expect(try VariableExpansion(variables).expand(text, field: "command") == expanded)
  }

  /// The expected values are from `date -u -d @SECONDS +%FT%TZ`.
  @Test(arguments: [
    (0, "1970-01-01T00:00:00Z"), (951_782_400, "2000-02-29T00:00:00Z"),
    (1_795_368_600, "2026-11-22T17:30:00Z"), (4_102_444_799, "2099-12-31T23:59:59Z"),
    (-1, "1969-12-31T23:59:59Z"), (1_709_164_800, "2024-02-29T00:00:00Z"),
  ])
  func `a time is formatted as RFC 3339`(seconds: Int64, text: String) {
    #expect(WallTime(milliseconds: seconds * 1000).rfc3339 == text)
  }

  @Test func `a time is formatted as RFC 3339 with nanoseconds`() {
    #expect(WallTime(milliseconds: 7).rfc3339Nano == "1970-01-01T00:00:00.007000000Z")
  }
}
