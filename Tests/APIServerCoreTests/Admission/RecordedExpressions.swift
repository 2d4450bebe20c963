import Base
import JSON
import Testing

@testable import APIServerCore

/// Replays section 9 of `extensions.md` as it was recorded: a policy evaluates each expression
/// while `admin` creates a ConfigMap in a dry run.
struct RecordedExpressions {
  static let file = "../expressions/kubernetes.md"

  private typealias Scenario = WebhookScenario
  private static let prefix = "'%s'.format(["
  private let scenario: Scenario

  init() throws {
    scenario = try Scenario()
    #expect(scenario.binding().code == 201)
  }

  /// Returns the result of an expression, in the notation of the table.
  private func result(of text: String) throws -> String {
    let shown = Self.prefix + text + "])"
    // A failing message expression is replaced silently, so the test also evaluates it as a
    // validation.
    let validation: JSONValue = [
      "expression": .string(shown + " == 'never'"), "message": "no message",
      "messageExpression": .string("'<' + \(shown) + '>'"),
    ]
    let created = scenario.policy(["validations": [validation]])
    guard created.code == 201 else {
      let cause = created.json["details"]?["causes"]?[0]?["message"]?.string ?? ""
      let fault = try #require(cause.firstMatch(of: /ERROR: <input>:1:(\d+): (.*)/), "\(text)")
      return "does not compile: `1:\((Int(fault.1) ?? 0) - Self.prefix.count): \(fault.2)`"
    }
    let map: JSONValue = ["metadata": ["name": "cm1", "labels": ["run": "x"]], "data": ["k": "v"]]
    let message =
      scenario.send("POST", Scenario.maps + "?dryRun=All", map).json["message"]?.string ?? ""
    #expect(scenario.send("DELETE", Scenario.group + "/validatingadmissionpolicies/p").code == 200)
    if let error = message.firstMatch(of: /' resulted in error: (.*)$/) {
      return "error: \(error.1)"
    }
    let value = try #require(message.firstMatch(of: /denied request: <(.*)>$/), "\(message)").1
    return described(String(value))
  }

  /// Returns the table's description of a value that is empty or differs between runs.
  private func described(_ value: String) -> String {
    if value.isEmpty { return "\"\" (empty)" }
    if value == scenario.harness.moment.wall.rfc3339 { return "now" }
    if value.wholeMatch(of: /[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/) != nil {
      return "a uuid (already set)"
    }
    return value.replacing("X509SHA256=0a1b", with: "X509SHA256=<hex>")
  }

  func replayRows() throws {
    let named = SchemaRow.lines(of: "validation.md").compactMap {
      $0.wholeMatch(of: /\| («\w+») \| (.*) \|/)
    }
    for (index, line) in SchemaRow.lines(of: Self.file).enumerated() where line.hasPrefix("| `") {
      let expanded = named.reduce(line) {
        $0.replacing($1.1, with: $1.2.replacing("\\", with: "\\\\"))
      }
      let cells = try #require(expanded.wholeMatch(of: /\| `(.*?)` \| (.*) \|/))
      let (text, recorded) = (String(cells.1).replacing("\\|", with: "|"), String(cells.2))
      let found = try result(of: text)
      if let cause = recorded.firstMatch(of: /instantiation failed: ([^`]*)/)?.1 {
        #expect(found == "does not compile: `1:5: \(cause)`", "\(text)")
      } else if text.contains("Europe/Berlin") {
        #expect(found == "error: unknown time zone Europe/Berlin")
      } else {
        RowLocation(file: Self.file, line: index + 1).markCompared()
        #expect(found == recorded, "\(text)")
      }
    }
  }
}
