import Base
import Foundation
import HTTP
import JSON
import Testing

@testable import APIServerCore

/// Replays the table of responses in section 11 of `Fixtures/registry/extensions.md`. Network
/// failures are simulated here; `Tests/EndToEnd/extensions` tests real ones.
@Suite struct `Recorded answers of webhooks` {
  private typealias Scenario = WebhookScenario
  private typealias Case = (idea: String, prepare: (Scenario) -> Void)

  private static func responding(_ response: JSONValue) -> (Scenario) -> Void {
    { scenario in
      scenario.mutating(Scenario.webhook())
      scenario.respond = { _, _ in response }
    }
  }

  private static func withOutcome(_ outcome: OutboundCall.Outcome, _ changes: JSONValue = [:]) -> (
    Scenario
  ) ->
    Void
  {
    { scenario in
      scenario.validating(Scenario.webhook(changes))
      scenario.outcome = { _ in outcome }
    }
  }

  private static func http(_ code: UInt16, _ body: Bytes) -> OutboundCall.Outcome {
    .responded(
      APIResponse(StatusCode(rawValue: code), ["content-type": "application/json"], body: body))
  }

  private static var responses: [Case] {
    func denies(_ status: JSONValue) -> (Scenario) -> Void {
      responding(["allowed": false, "status": status])
    }
    func adds(_ path: JSONValue, _ value: JSONValue) -> JSONValue {
      Scenario.patching(["op": "add", "path": path, "value": value])
    }
    func review(_ version: String) -> OutboundCall.Outcome {
      Scenario.jsonOutcome([
        "apiVersion": .string("admission.k8s.io/" + version), "kind": "AdmissionReview",
      ])
    }
    let invalid: JSONValue = [
      "code": 422, "reason": "Invalid", "message": "bad thing",
      "details": ["causes": [["field": "data", "message": "x"]]],
    ]
    let slow: JSONValue = ["clientConfig": ["url": "https://127.0.0.1:9443/slow"]]
    let patch = adds("/data/a", "b")
    func validates(_ scenario: Scenario) {
      scenario.validating(Scenario.webhook())
      scenario.respond = { _, _ in patch }
    }
    return [
      ("`allowed: false`", responding(["allowed": false])),
      ("`allowed: false, status: {message", denies(["message": "not today"])),
      ("`allowed: false, status: {code: 422", denies(invalid)),
      ("`allowed: false, status: {code: 200", denies(["code": 200, "message": "odd"])),
      ("`warnings", responding(["allowed": true, "warnings": ["w one", "w \"two\""]])),
      ("other uid", responding(["allowed": true, "uid": "other"])),
      ("HTTP 500", withOutcome(http(500, "{}"))),
      ("empty body", withOutcome(http(200, ""))), ("body `hello`", withOutcome(http(200, "hello"))),
      ("no `response`", withOutcome(review("v1"))), ("apiVersion", withOutcome(review("v9"))),
      ("answer after", withOutcome(.failed("context deadline exceeded"), slow)),
      ("validating hook", validates),
      ("patch removes", responding(Scenario.patching(["op": "remove", "path": "/data/nope"]))),
      ("patch makes", responding(adds("/data", 1))),
      ("patch adds an unknown", responding(adds("/zz", 1))),
      ("patch changes", responding(adds("/metadata/name", "other"))),
      ("patch without", responding(Scenario.merged(patch, ["patchType": .null]))),
      ("patch and", responding(Scenario.merged(patch, ["allowed": false]))),
    ]
  }

  private static var failures: [Case] {
    let refused = OutboundCall.Outcome.failed("dial tcp 127.0.0.1:9: connect: connection refused")
    let foreign = "tls: failed to verify certificate: x509: certificate signed by unknown authority"
    let ignore: JSONValue = ["failurePolicy": "Ignore"]
    let service: JSONValue = ["namespace": "default", "name": "nosvc", "path": "/x"]
    func conditions(_ texts: String..., policy: JSONValue = "Fail") -> (Scenario) -> Void {
      let list = texts.enumerated().map { index, text -> JSONValue in
        ["name": .string("c\(index)"), "expression": .string(text)]
      }
      return withOutcome(refused, ["matchConditions": .array(list), "failurePolicy": policy])
    }
    let broken = "object.data.nope == 'x'"
    return [
      ("nobody listens", withOutcome(refused, ["clientConfig": ["url": "https://127.0.0.1:9/x"]])),
      ("the same, Ignore", withOutcome(refused, ignore)),
      ("too slow", withOutcome(.failed("context deadline exceeded"), ignore)),
      ("HTTP 500, Ignore", withOutcome(http(500, "{}"), ignore)),
      ("clientConfig.service", withOutcome(refused, ["clientConfig": ["service": service]])),
      ("certificate not", withOutcome(.failed(foreign))),
      ("matchConditions false", conditions("false")),
      ("matchConditions run-time", conditions(broken)),
      ("the same, Ignore: not", conditions(broken, policy: "Ignore")),
      ("one condition", conditions(broken, "false")),
      ("patchType without", responding(["allowed": true, "patchType": "JSONPatch"])),
    ]
  }

  /// The test of the entire `extensions.md` calls this.
  func replayRows() throws {
    let rows = try RecordedTable.responseRows(inSection: 11)
    let cases = Self.responses + Self.failures
    #expect(rows.count == cases.count)
    let internalError = "Internal error occurred: "
    for (row, (idea, prepare)) in zip(rows, cases) {
      #expect(row.title.hasPrefix(idea))
      let scenario = try Scenario()
      prepare(scenario)
      let response = scenario.createMap()
      row.expectHead(of: response)
      let isCalled = !row.title.contains("not called") && idea != "clientConfig.service"
      #expect(scenario.calls.count == (isCalled ? 1 : 0), "\(idea)")
      let stored = scenario.send("GET", Scenario.maps).json["items"]?.array ?? []
      guard response.code != 201 else {
        let name: JSONValue = idea == "patch changes" ? "other" : "c"
        #expect(stored.map { $0["metadata"]?["name"] } == [name] && stored.first?["zz"] == nil)
        continue
      }
      let expected = row.cells[3].replacing(" (details.causes as given)", with: "")
        .replacing("«CALL»", with: internalError + "failed calling webhook \"h.e.example\":")
      let message = response.json["message"]?.string ?? ""
      #expect(RecordedText(expected).matches(message) && stored.isEmpty, "\(idea): \(message)")
      let cause = response.json["details"]?["causes"]?.array?.first
      #expect(cause?["field"]?.string ?? "" == row.cells[2], "\(idea)")
      if response.code == 500 {
        #expect(internalError + (cause?["message"]?.string ?? "") == message)
      }
    }
  }

  @Test func `a webhook denial has the same Status as in Kubernetes`() throws {
    let scenario = try Scenario()
    Self.responding(["allowed": false, "status": ["message": "not today"]])(scenario)
    let page = try String(decoding: RecordedTable.data("extensions.md"), as: UTF8.self)
    #expect(page.contains("`\(scenario.createMap().body.text)`"))
  }
}
