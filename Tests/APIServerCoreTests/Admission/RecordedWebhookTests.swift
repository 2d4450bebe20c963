import Base
import Foundation
import HTTP
import JSON
import Testing

@testable import APIServerCore

/// Replays the table of answers in section 11 of `Fixtures/registry/extensions.md`. The reasons for
/// which a call fails on the network are played here, and are met by `Tests/EndToEnd/extensions`.
@Suite struct `Recorded answers of webhooks` {
  private typealias Story = ExtensionStory
  private typealias Case = (idea: String, prepare: (Story) -> Void)

  private static func says(_ response: JSONValue) -> (Story) -> Void {
    { story in
      story.mutating(Story.webhook())
      story.respond = { _, _ in response }
    }
  }

  private static func ends(_ outcome: OutsideCall.Outcome, _ changes: JSONValue = [:]) -> (Story) ->
    Void
  {
    { story in
      story.validating(Story.webhook(changes))
      story.outcome = { _ in outcome }
    }
  }

  private static func http(_ code: UInt16, _ body: Bytes) -> OutsideCall.Outcome {
    .answered(
      APIResponse(StatusCode(rawValue: code), ["content-type": "application/json"], body: body))
  }

  private static var responses: [Case] {
    func denies(_ status: JSONValue) -> (Story) -> Void {
      says(["allowed": false, "status": status])
    }
    func adds(_ path: JSONValue, _ value: JSONValue) -> JSONValue {
      Story.patching(["op": "add", "path": path, "value": value])
    }
    func review(_ version: String) -> OutsideCall.Outcome {
      Story.answered([
        "apiVersion": .string("admission.k8s.io/" + version), "kind": "AdmissionReview",
      ])
    }
    let invalid: JSONValue = [
      "code": 422, "reason": "Invalid", "message": "bad thing",
      "details": ["causes": [["field": "data", "message": "x"]]],
    ]
    let slow: JSONValue = ["clientConfig": ["url": "https://127.0.0.1:9443/slow"]]
    let patch = adds("/data/a", "b")
    func validates(_ story: Story) {
      story.validating(Story.webhook())
      story.respond = { _, _ in patch }
    }
    return [
      ("`allowed: false`", says(["allowed": false])),
      ("`allowed: false, status: {message", denies(["message": "not today"])),
      ("`allowed: false, status: {code: 422", denies(invalid)),
      ("`allowed: false, status: {code: 200", denies(["code": 200, "message": "odd"])),
      ("`warnings", says(["allowed": true, "warnings": ["w one", "w \"two\""]])),
      ("other uid", says(["allowed": true, "uid": "other"])), ("HTTP 500", ends(http(500, "{}"))),
      ("empty body", ends(http(200, ""))), ("body `hello`", ends(http(200, "hello"))),
      ("no `response`", ends(review("v1"))), ("apiVersion", ends(review("v9"))),
      ("answer after", ends(.failed("context deadline exceeded"), slow)),
      ("validating hook", validates),
      ("patch removes", says(Story.patching(["op": "remove", "path": "/data/nope"]))),
      ("patch makes", says(adds("/data", 1))), ("patch adds an unknown", says(adds("/zz", 1))),
      ("patch changes", says(adds("/metadata/name", "other"))),
      ("patch without", says(Story.merged(patch, ["patchType": .null]))),
      ("patch and", says(Story.merged(patch, ["allowed": false]))),
    ]
  }

  private static var failures: [Case] {
    let refused = OutsideCall.Outcome.failed("dial tcp 127.0.0.1:9: connect: connection refused")
    let foreign = "tls: failed to verify certificate: x509: certificate signed by unknown authority"
    let ignore: JSONValue = ["failurePolicy": "Ignore"]
    let service: JSONValue = ["namespace": "default", "name": "nosvc", "path": "/x"]
    func conditions(_ texts: String..., policy: JSONValue = "Fail") -> (Story) -> Void {
      let list = texts.enumerated().map { index, text -> JSONValue in
        ["name": .string("c\(index)"), "expression": .string(text)]
      }
      return ends(refused, ["matchConditions": .array(list), "failurePolicy": policy])
    }
    let broken = "object.data.nope == 'x'"
    return [
      ("nobody listens", ends(refused, ["clientConfig": ["url": "https://127.0.0.1:9/x"]])),
      ("the same, Ignore", ends(refused, ignore)),
      ("too slow", ends(.failed("context deadline exceeded"), ignore)),
      ("HTTP 500, Ignore", ends(http(500, "{}"), ignore)),
      ("clientConfig.service", ends(refused, ["clientConfig": ["service": service]])),
      ("certificate not", ends(.failed(foreign))), ("matchConditions false", conditions("false")),
      ("matchConditions run-time", conditions(broken)),
      ("the same, Ignore: not", conditions(broken, policy: "Ignore")),
      ("one condition", conditions(broken, "false")),
      ("patchType without", says(["allowed": true, "patchType": "JSONPatch"])),
    ]
  }

  /// The test of `extensions.md` as a whole runs this.
  func replayRows() throws {
    let rows = try RecordedTable.answers(inSection: 11)
    let cases = Self.responses + Self.failures
    #expect(rows.count == cases.count)
    let internalError = "Internal error occurred: "
    for (row, (idea, prepare)) in zip(rows, cases) {
      #expect(row.idea.hasPrefix(idea))
      let story = try Story()
      prepare(story)
      let answer = story.createMap()
      row.expectHead(of: answer)
      let isCalled = !row.idea.contains("not called") && idea != "clientConfig.service"
      #expect(story.calls.count == (isCalled ? 1 : 0), "\(idea)")
      let stored = story.send("GET", Story.maps).json["items"]?.array ?? []
      guard answer.code != 201 else {
        let name: JSONValue = idea == "patch changes" ? "other" : "c"
        #expect(stored.map { $0["metadata"]?["name"] } == [name] && stored.first?["zz"] == nil)
        continue
      }
      let expected = row.cells[3].replacing(" (details.causes as given)", with: "")
        .replacing("«CALL»", with: internalError + "failed calling webhook \"h.e.example\":")
      let message = answer.json["message"]?.string ?? ""
      #expect(RecordedText(expected).matches(message) && stored.isEmpty, "\(idea): \(message)")
      let cause = answer.json["details"]?["causes"]?.array?.first
      #expect(cause?["field"]?.string ?? "" == row.cells[2], "\(idea)")
      if answer.code == 500 {
        #expect(internalError + (cause?["message"]?.string ?? "") == message)
      }
    }
  }

  @Test func `a denial is the recorded Status`() throws {
    let story = try Story()
    Self.says(["allowed": false, "status": ["message": "not today"]])(story)
    let page = try String(decoding: RecordedTable.data("extensions.md"), as: UTF8.self)
    #expect(page.contains("`\(story.createMap().body.text)`"))
  }
}
