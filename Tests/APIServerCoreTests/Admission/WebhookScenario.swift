import Base
import HTTP
import JSON
import Objects
import Testing

@testable import APIServerCore

/// A cluster with the namespace `default`, its webhooks and policies, and a fake webhook server.
/// The names match `Fixtures/registry/extensions.md`.
final class WebhookScenario {
  let harness = APIHarness()
  private(set) var server: APIHarnessServer
  /// All webhook calls so far, each with its review's `request`.
  private(set) var calls: [(call: OutboundCall, request: JSONValue)] = []
  /// Returns the members of a webhook's `response` for its path and the review's `request`.
  var respond: (String, JSONValue) -> JSONValue = { _, _ in ["allowed": true] }
  /// If it is set, it is used instead of `respond`.
  var outcome: ((JSONValue) -> OutboundCall.Outcome)?

  static let group = "/apis/admissionregistration.k8s.io/v1"
  static let maps = "/api/v1/namespaces/default/configmaps"
  static let pods = "/api/v1/namespaces/default/pods"
  static let merge: HeaderFields = ["content-type": "application/merge-patch+json"]
  private static let recordedUser = ClientCertificate(
    commonName: "admin", organizations: ["system:masters"], fingerprint: "0a1b")

  init() throws {
    let policy = try AuditPolicy(
      parsing: "apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{level: Metadata}]")
    server = harness.startServer { $0.auditPolicy = policy }
    harness.externalServer = { [unowned self] in handleCall($0) }
    create("/api/v1/namespaces", ["metadata": ["name": "default"]])
  }

  private func handleCall(_ call: OutboundCall) -> OutboundCall.Outcome {
    let review = try? JSONValue(parsing: call.body)
    let request = review?["request"] ?? .null
    calls.append((call, request))
    if let outcome { return outcome(request) }
    let path = String(call.target.prefix { $0 != "?" })
    let response = Self.merged(["uid": request["uid"] ?? .null], respond(path, request))
    return Self.jsonOutcome([
      "apiVersion": review?["apiVersion"] ?? .null, "kind": "AdmissionReview", "response": response,
    ])
  }

  static func jsonOutcome(_ body: JSONValue) -> OutboundCall.Outcome {
    .responded(APIResponse(.ok, ["content-type": "application/json"], body: Bytes(body.text())))
  }

  static func patching(_ operations: JSONValue...) -> JSONValue {
    let patch = Base64.encode(Bytes(JSONValue.array(operations).text()))
    return ["allowed": true, "patchType": "JSONPatch", "patch": .string(patch)]
  }

  /// Returns `base` with the members of `changes`. A null removes a member.
  static func merged(_ base: JSONValue, _ changes: JSONValue) -> JSONValue {
    var object = base.object ?? JSONObject()
    for member in changes.object?.members ?? [] {
      object[member.name] = member.value.isNull ? Optional.none : member.value
    }
    return .object(object)
  }

  var paths: [String] { calls.map { String($0.call.target.prefix { $0 != "?" }) } }

  /// The annotations of the last request in the audit log.
  var annotations: JSONValue {
    server.auditEvents.last.flatMap { try? JSONValue(parsing: $0.jsonLine()) }?["annotations"]
      ?? .null
  }

  // MARK: - Requests

  @discardableResult
  func send(
    _ method: String, _ target: String, _ body: JSONValue? = nil,
    fields: HeaderFields = HeaderFields()
  ) -> APIResponse {
    calls = []
    return server.send(method, target, user: Self.recordedUser, fields: fields, body: body)
  }

  func create(_ path: String, _ body: JSONValue, source: SourceLocation = #_sourceLocation) {
    let response = send("POST", path, body)
    #expect(response.code == 201, "\(response.body)", sourceLocation: source)
  }

  static func map(_ name: String = "c", data: JSONValue = ["k": "v"]) -> JSONValue {
    ["metadata": ["name": .string(name), "labels": ["hook": "x"]], "data": data]
  }

  static let pod: JSONValue = [
    "metadata": ["name": "p"], "spec": ["containers": [["name": "main", "image": "none"]]],
  ]

  @discardableResult
  func createMap() -> APIResponse { send("POST", Self.maps, Self.map()) }

  // MARK: - Configurations

  static func rules(_ resources: String..., versions: JSONValue = ["*"]) -> JSONValue {
    [
      [
        "apiGroups": ["*"], "apiVersions": versions, "operations": ["*"],
        "resources": .strings(resources),
      ]
    ]
  }

  static func webhook(_ changes: JSONValue = [:], path: String = "/allow") -> JSONValue {
    let defaults: JSONValue = [
      "name": "h.e.example", "clientConfig": ["url": .string("https://127.0.0.1:9443" + path)],
      "rules": rules("configmaps"), "sideEffects": "None", "admissionReviewVersions": ["v1"],
      "timeoutSeconds": 2,
    ]
    return merged(defaults, changes)
  }

  func mutating(_ webhooks: JSONValue..., as name: String = "m") {
    create(
      Self.group + "/mutatingwebhookconfigurations",
      ["metadata": ["name": .string(name)], "webhooks": .array(webhooks)])
  }

  func validating(_ webhooks: JSONValue...) {
    create(
      Self.group + "/validatingwebhookconfigurations",
      ["metadata": ["name": "v"], "webhooks": .array(webhooks)])
  }

  @discardableResult
  func policy(_ changes: JSONValue, as name: String = "p") -> APIResponse {
    let defaults: JSONValue = [
      "matchConstraints": ["resourceRules": Self.rules("configmaps")],
      "validations": [["expression": "true"]],
    ]
    return send(
      "POST", Self.group + "/validatingadmissionpolicies",
      ["metadata": ["name": .string(name)], "spec": Self.merged(defaults, changes)])
  }

  @discardableResult
  func binding(_ changes: JSONValue = [:]) -> APIResponse {
    let defaults: JSONValue = ["policyName": "p", "validationActions": ["Deny"]]
    return send(
      "POST", Self.group + "/validatingadmissionpolicybindings",
      ["metadata": ["name": "p"], "spec": Self.merged(defaults, changes)])
  }

  func enforce(
    _ spec: JSONValue, _ bound: JSONValue = [:], source: SourceLocation = #_sourceLocation
  ) {
    for response in [policy(spec), binding(bound)] {
      #expect(response.code == 201, "\(response.body)", sourceLocation: source)
    }
  }
}

extension APIResponse {
  var warningFields: [String] { fields.values(of: "warning").map(\.text) }
}

extension RecordedTable {
  /// Returns the rows of a section of `extensions.md` that describe a response: its code, reason,
  /// fields and message.
  static func responseRows(inSection number: Int) throws -> [Row] {
    try extensions.get().rows.filter {
      $0.section.hasPrefix("\(number). ") && $0.cells.count == 4
    }
  }
}

extension RecordedTable.Row {
  /// Compares a response's code and reason, and its warnings if it succeeded.
  func expectHead(of response: APIResponse) {
    location.markCompared()
    #expect(String(response.code) == cells[0], "\(title): \(response.body)")
    guard cells[1] == "(accepted)" else {
      #expect(response.json["reason"]?.string ?? "(none)" == cells[1], "\(title)")
      return
    }
    let warnings = response.warningFields.joined(separator: ", ")
    #expect((warnings.isEmpty ? "" : "Warning: `\(warnings)`") == cells[3], "\(title)")
  }
}
