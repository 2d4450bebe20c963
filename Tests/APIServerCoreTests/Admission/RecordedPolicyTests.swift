import Base
import Foundation
import HTTP
import JSON
import Objects
import Testing

@testable import APIServerCore

/// Replays the tables of section 10 of `Fixtures/registry/extensions.md`.
@Suite struct `Recorded policies` {
  private typealias Scenario = WebhookScenario
  private typealias Case = (idea: String, run: (Scenario) -> APIResponse)

  private static func create(_ spec: JSONValue, _ binding: JSONValue = [:]) -> (Scenario) ->
    APIResponse
  {
    { scenario in
      scenario.enforce(spec, binding)
      return scenario.createMap()
    }
  }

  private static func failing(_ changes: JSONValue) -> JSONValue {
    ["validations": [Scenario.merged(["expression": "false"], changes)]]
  }

  private static var evaluations: [Case] {
    let broken: JSONValue = ["validations": [["expression": "object.data.nope == 'x'"]]]
    let one = failing(["message": "one"])
    func two(_ first: JSONValue) -> JSONValue { ["validations": [first, ["expression": "false"]]] }
    func actions(_ names: String...) -> JSONValue { ["validationActions": .strings(names)] }
    func condition(_ expression: JSONValue) -> JSONValue {
      Scenario.merged(one, ["matchConditions": [["name": "a", "expression": expression]]])
    }
    let variables: JSONValue = [
      "variables": [
        ["name": "d", "expression": "object.data"],
        ["name": "n", "expression": "variables.d.size()"],
      ]
    ]
    let counting = failing(["messageExpression": "'n is ' + string(variables.n)"])
    return [
      ("no message", create(failing(["expression": "object.metadata.name == \"x\""]))),
      ("`message:", create(failing(["message": "said so"]))),
      (
        "`messageExpression",
        create(failing(["messageExpression": "'name is ' + object.metadata.name"]))
      ),
      ("`reason: Forbidden", create(failing(["message": "m", "reason": "Forbidden"]))),
      ("`reason: Invalid", create(failing(["message": "m", "reason": "Invalid"]))),
      ("`reason: Request", create(failing(["message": "m", "reason": "RequestEntityTooLarge"]))),
      (
        "two validations",
        create(two(["expression": "false", "message": "one", "reason": "Forbidden"]))
      ),
      ("`object.data.nope", create(broken)),
      ("the same, failurePolicy", create(Scenario.merged(broken, ["failurePolicy": "Ignore"]))),
      ("two fail", create(two(["expression": "false", "message": "one"]), actions("Warn"))),
      ("actions Warn", create(one, actions("Warn", "Audit"))),
      ("action Audit", create(one, actions("Audit"))),
      ("actions Deny", create(one, actions("Deny", "Audit"))),
      ("run-time error, action Warn", create(broken, actions("Warn"))),
      ("run-time error, action Audit", create(broken, actions("Audit"))),
      ("variables:", create(Scenario.merged(counting, variables))),
      ("matchConditions false", create(condition("false"))),
      ("run-time error in match", create(condition("object.data.nope == 'x'"))),
    ]
  }

  private static func withParams(_ reference: JSONValue?) -> (Scenario) -> APIResponse {
    { scenario in
      for (name, max): (JSONValue, JSONValue) in [("prm", "0"), ("prm1", "5"), ("prm2", "0")] {
        let labels: JSONValue = name == "prm" ? [:] : ["many": "yes"]
        scenario.create(
          Scenario.maps, ["metadata": ["name": name, "labels": labels], "data": ["max": max]])
      }
      let validation: JSONValue = [
        "expression": "size(object.data) <= int(params.data.max)",
        "messageExpression": "'at most ' + params.data.max + ' by ' + params.metadata.name",
      ]
      scenario.enforce(
        ["paramKind": ["apiVersion": "v1", "kind": "ConfigMap"], "validations": [validation]],
        reference.map { ["paramRef": Scenario.merged(["parameterNotFoundAction": "Deny"], $0)] }
          ?? [:]
      )
      return scenario.createMap()
    }
  }

  private static func delete(_ path: String) -> (Scenario) -> APIResponse {
    { scenario in
      for name in ["c", "d"] { scenario.create(Scenario.maps, Scenario.map(name)) }
      scenario.enforce(
        failing(["expression": "oldObject.metadata.name != 'c'", "message": "kept"]))
      let response = scenario.send("DELETE", path)
      #expect(scenario.send("GET", Scenario.maps).json["items"]?.array?.count == 2)
      return response
    }
  }

  private static var params: [Case] {
    let elsewhere: JSONValue = ["matchResources": ["objectSelector": ["matchLabels": ["a": "b"]]]]
    return [
      ("paramRef name and", withParams(["name": "prm", "namespace": "default"])),
      ("paramRef name only", withParams(["name": "prm"])),
      ("paramRef selector", withParams(["selector": ["matchLabels": ["many": "yes"]]])),
      ("paramRef to a missing", withParams(["name": "none"])),
      ("paramKind, but no", withParams(nil)),
      ("a missing one", withParams(["name": "none", "parameterNotFoundAction": "Allow"])),
      ("DELETE", delete(Scenario.maps + "/c")), ("deletecollection", delete(Scenario.maps)),
      (
        "paramKind that",
        create(["paramKind": ["apiVersion": "no.example/v1", "kind": "Nope"]], elsewhere)
      ),
    ]
  }

  private static var rejections: [Case] {
    func policy(_ spec: JSONValue) -> (Scenario) -> APIResponse { { $0.policy(spec, as: "x") } }
    func rule(_ changes: JSONValue) -> (Scenario) -> APIResponse { policy(failing(changes)) }
    func binding(_ spec: JSONValue) -> (Scenario) -> APIResponse { { $0.binding(spec) } }
    func named(_ name: JSONValue, _ text: JSONValue) -> JSONValue {
      ["name": name, "expression": text]
    }
    func audit(_ key: JSONValue, _ value: JSONValue) -> (Scenario) -> APIResponse {
      policy(["auditAnnotations": [["key": key, "valueExpression": value]]])
    }
    let both: JSONValue = ["name": "a", "selector": [:], "parameterNotFoundAction": "Deny"]
    return [
      ("expression not bool", rule(["expression": "1"])),
      ("expression empty", rule(["expression": ""])),
      ("params without", rule(["expression": "params.data.x == \"1\""])),
      ("unknown variable", rule(["expression": "variables.x == 1"])),
      ("variable used", policy(["variables": [named("a", "variables.b"), named("b", "1")]])),
      ("variable twice", policy(["variables": [named("a", "1"), named("a", "2")]])),
      ("variable name", policy(["variables": [named("a-b", "1")]])),
      ("reason unknown", rule(["reason": "Bad"])), ("message with", rule(["message": "a\nb"])),
      ("messageExpression not", rule(["messageExpression": "1"])),
      ("no matchConstraints", policy(["matchConstraints": .null])),
      ("no resourceRules", policy(["matchConstraints": [:]])),
      ("matchCondition without", policy(["matchConditions": [["expression": "true"]]])),
      ("failurePolicy Bad", policy(["failurePolicy": "Bad"])),
      ("audit annotation key", audit("a/b", "'v'")), ("audit annotation value", audit("a", "1")),
      ("paramKind without", policy(["paramKind": ["apiVersion": "v1"]])),
      ("binding: Deny and", binding(["validationActions": ["Deny", "Warn"]])),
      ("binding: no actions", binding(["validationActions": .null])),
      ("binding: unknown", binding(["validationActions": ["Log"]])),
      ("binding: action twice", binding(["validationActions": ["Warn", "Warn"]])),
      ("binding: policy missing", binding([:])),
      ("binding: no policyName", binding(["policyName": .null])),
      ("binding: paramRef name and", binding(["paramRef": both])),
      ("binding: paramRef without", binding(["paramRef": ["name": "a"]])),
      ("binding: paramRef empty", binding(["paramRef": ["parameterNotFoundAction": "Deny"]])),
    ]
  }

  /// The test of the entire `extensions.md` calls this.
  func replayRows() throws {
    let rows = try RecordedTable.responseRows(inSection: 10)
    let cases = Self.evaluations + Self.params + Self.rejections
    #expect(rows.count == cases.count)
    for (row, (idea, run)) in zip(rows, cases) {
      #expect(row.title.hasPrefix(idea))
      let response = run(try Scenario())
      row.expectHead(of: response)
      guard response.code != 201 else { continue }
      let causes = response.json["details"]?["causes"]?.array ?? []
      if row.cells[2].isEmpty {
        let text = row.cells[3].components(separatedBy: " (refuses every")[0]
        #expect(response.json["message"]?.string == "configmaps \"c\" is forbidden: \(text)")
        #expect(causes == [["message": .string(text)]], "\(idea)")
      } else {
        #expect(causes.compactMap { $0["field"]?.string } == row.lines(2), "\(idea)")
        let texts = causes.map { "\($0["reason"]?.string ?? ""): \($0["message"]?.string ?? "")" }
        #expect(texts == row.lines(3), "\(idea)")
      }
    }
  }

  @Test func `a policy denial has the same Status as in Kubernetes`() throws {
    let response = Self.create(Self.failing(["message": "said so"]))(try Scenario())
    let page = try String(decoding: RecordedTable.data("extensions.md"), as: UTF8.self)
    #expect(response.code == 422 && page.contains("\n\(response.body.text)\n"))
  }

  @Test func `the audit log has a binding's first failure and the non-null annotations`()
    throws
  {
    let scenario = try Scenario()
    scenario.enforce(
      [
        "validations": [["expression": "false", "message": "one"], ["expression": "false"]],
        "auditAnnotations": [
          ["key": "who", "valueExpression": "'user ' + request.userInfo.username"],
          ["key": "none", "valueExpression": "null"],
        ],
      ], ["validationActions": ["Warn", "Audit"]])
    scenario.createMap()
    let failure = """
      [{"message":"one","policy":"p","binding":"p","expressionIndex":0,\
      "validationActions":["Warn","Audit"]}]
      """
    #expect(
      scenario.annotations["validation.policy.admission.k8s.io/validation_failure"]?.string
        == failure)
    #expect(scenario.annotations["p/who"] == "user admin" && scenario.annotations["p/none"] == nil)
  }

  @Test func `22 long warnings are truncated to 16 warnings of 256 characters`() throws {
    let scenario = try Scenario()
    let validations = (10..<32).map { number -> JSONValue in
      ["expression": "false", "message": .string("\(number)" + String(repeating: "w", count: 300))]
    }
    scenario.enforce(["validations": .array(validations)], ["validationActions": ["Warn"]])
    let lengths = scenario.createMap().warningFields.map { $0.count - "299 - \"\"".count }
    #expect(lengths == Array(repeating: 256, count: 16))
  }
}
