import Base
import Foundation
import HTTP
import JSON
import Testing

@testable import APIServerCore

/// Rows of the tables that no test asserts, and why.
private let skipped: [String: String] = [
  "Service: name `1a`": "Kubernetes 1.36 accepts a name that starts with a digit",
  "Service: name `a.b`": "Kubernetes 1.36 has another rule for this name",
  "Ingress: backend service name `A`": "Kubernetes 1.36 has another rule for this name",
  "Pod: env valueFrom empty": "Kubernetes 1.36 also lists fileKeyRef",
  "HPA: scaleTargetRef empty": "Kubernetes 1.36 also requires apiVersion",

  "custom object with protobuf Accept": "the refusal is the same, but its Status is JSON",
  "custom object with protobuf Content-Type": "Kubernetes drops the connection; Keelson says 415",
  "JSON patch: replace of a missing path":
    "the released kube-apiserver 1.33.4 adds the member, and people's patches rely on it",
  "ValidatingAdmissionPolicy: CEL compile error": "expressions are not compiled",
  "ValidatingAdmissionPolicy action Warn": "expressions are not evaluated",
  "ValidatingAdmissionPolicy denies (message given, reason Forbidden)":
    "expressions are not evaluated",
]

/// The causes in a row that Keelson does not report, and why.
private let skippedCauses: [String: String] = [
  "Forbidden: sendInitialEvents is forbidden for watch unless the WatchList feature gate is enabled":
    "watches of Keelson begin with what there is, where they are asked to"
]

/// Replays every row of `validation.md` against the complete server, and checks the status, reason,
/// message, details, causes and warnings.
@Suite struct `Validation responses compared with those recorded from Kubernetes` {
  private struct Case: Sendable, CustomTestStringConvertible {
    let row: RecordedTable.Row
    let input: RecordedInput
    var testDescription: String { row.title }
  }

  private static let cases: [Case] = {
    do {
      let inputs = try RecordedInput.read("validation-inputs.json")
      let byIdea = Dictionary(inputs.map { ($0.title, $0) }) { first, _ in first }
      return try RecordedTable("validation.md").rows.compactMap { row in
        byIdea[row.title].map { Case(row: row, input: $0) }
      }
    } catch {
      preconditionFailure("the recordings cannot be read: \(error)")
    }
  }()

  @Test(arguments: [
    ("validation.md", "validation-inputs.json", 542), ("defaults.md", "defaults-inputs.json", 147),
  ])
  func `every recorded Kubernetes response is checked or listed as skipped`(
    table: String, inputs: String, count: Int
  ) throws {
    let rows = try RecordedTable(table).rows.map(\.title)
    let asserted = try RecordedInput.read(inputs).map(\.title)
    #expect(rows.count == count && Set(rows).count == count)
    #expect(Set(asserted).count == asserted.count, "a row has two inputs")
    #expect(asserted.filter { !rows.contains($0) } == [], "inputs of no row")
    let without = rows.filter { !asserted.contains($0) }
    #expect(without.filter { skipped[$0] == nil } == [], "rows that nobody asserts")
    #expect(asserted.filter { skipped[$0] != nil } == [], "asserted and left out")
    print("\(table): \(rows.count) rows, \(asserted.count) asserted, \(without.count) left out")
    for idea in without { print("  \(idea): \(skipped[idea] ?? "")") }
  }

  @Test(arguments: cases)
  private func `the response matches the one recorded from Kubernetes`(row: Case) throws {
    let (input, row) = (row.input, row.row)
    var cluster = RecordedCluster()
    if row.cells[1].hasPrefix("(stream") {
      try check(cluster.frames(of: input), row, input)
      return
    }
    let response = try cluster.response(to: input)
    let text = response.body.text
    #expect("\(response.code)" == row.cells[0], "\(text)")
    let warnings = response.fields.values(of: "warning").map(\.text)
    #expect(warnings == Self.warnings(row))
    switch row.cells[1] {
    case "(not JSON, None)": #expect(text.isEmpty && response.fields["content-type"] == nil)
    case let reason where reason.hasPrefix("(not JSON, "):
      #expect(text == row.cells[3].replacing("\\n", with: "\n") + "")
      #expect(
        response.fields["content-type"]?.text == String(reason.dropFirst(11).dropLast()))
    case "(accepted)": try checkAccepted(response, row, input)
    case "Success":
      #expect(response.json["status"] == "Success" && response.json["kind"] == "Status")
      try check(details: response.json, written: String(row.cells[3].dropFirst("details ".count)))
    case let reason: try check(response.json, reason, row, input)
    }
    if let gone = input.json["gone"]?.string {
      #expect(cluster.harness.send("GET", gone).code == 404)
    }
  }

  // MARK: - Accepted

  private func checkAccepted(
    _ response: APIResponse, _ row: RecordedTable.Row, _ input: RecordedInput
  ) throws {
    let json = response.json
    #expect(json["kind"] != "Status", "\(response.body)")
    let note = row.lines(3).filter { !$0.hasPrefix("Warning header: ") }.joined()
    #expect(note == input.json["note"]?.string ?? "", "what the row says more is asserted")
    let expected = input.json["answer"]?.array ?? []
    let absent = input.json["absent"]?.array ?? []
    #expect(note.isEmpty || !expected.isEmpty || !absent.isEmpty)
    for pair in expected {
      let path = try #require(pair[0]?.string)
      let found = json.at(RecordedPath(path))
      switch pair[1] {
      case "<now>": #expect(found == .string(cluster(at: 0)), "\(path)")
      case "<later>": #expect(found == .string(cluster(at: 30)), "\(path)")
      case let value: #expect(found == value, "\(path)")
      }
    }
    for path in absent { #expect(json.at(RecordedPath(path.string ?? "")) == nil, "\(path)") }
  }

  /// Returns the harness's time `seconds` after its start.
  private func cluster(at seconds: Int64) -> String {
    WallTime(milliseconds: APIHarness.epoch + seconds * 1000).rfc3339
  }

  // MARK: - Rejected

  private func check(
    _ status: JSONValue, _ reason: String, _ row: RecordedTable.Row, _ input: RecordedInput
  ) throws {
    #expect(status["kind"] == "Status" && status["apiVersion"] == "v1")
    #expect(status["status"] == "Failure")
    #expect(status["code"]?.int64.map { "\($0)" } == row.cells[0])
    #expect(status["reason"]?.string == (reason == "(none)" ? nil : reason))
    let message = try #require(status["message"]?.string)
    let fields = row.lines(2)
    guard fields.isEmpty else {
      try check(causes: status, fields: fields, row, input)
      return
    }
    let parts = row.cells[3].components(separatedBy: " · ")
    let text = RecordedText(parts[0], masks: input.masks)
    #expect(text.matches(message), "\(message) for \(text)")
    for part in parts.dropFirst() {
      if part.hasPrefix("causes: ") {
        let causes = try JSONValue(parsing: Bytes(String(part.dropFirst(8))))
        #expect(status["details"]?["causes"] == causes)
      } else {
        try check(details: status, written: String(part.dropFirst("details: ".count)))
      }
    }
  }

  private func check(details status: JSONValue, written: String) throws {
    let expected = try JSONValue(parsing: Bytes(written))
    var found = status["details"]?.object ?? JSONObject()
    found["causes"] = .none
    let names = (expected.object?.members ?? []).map(\.name)
    #expect(found.members.map(\.name).sorted() == names.sorted(), "\(found) for \(written)")
    for member in expected.object?.members ?? [] where member.value != "<uid>" {
      #expect(found[member.name] == member.value)
    }
  }

  /// Checks the fields, the causes and the message that lists them.
  private func check(
    causes status: JSONValue, fields: [String], _ row: RecordedTable.Row, _ input: RecordedInput
  ) throws {
    let recorded = row.lines(3).filter { !$0.hasPrefix("Warning header: ") }
    #expect(recorded.count == fields.count, "the row is written down badly")
    let kept = zip(fields, recorded).filter { !Self.isSkipped($0.1) }
    let (fields, expected) = (kept.map(\.0), kept.map(\.1))
    let causes = status["details"]?["causes"]?.array ?? []
    #expect(causes.map { $0["field"]?.string ?? "" } == fields, "\(causes)")
    for (cause, expected) in zip(causes, expected) {
      let found = "\(cause["reason"]?.string ?? ""): \(cause["message"]?.string ?? "")"
      let text = RecordedText(expected, masks: input.masks)
      #expect(text.matches(found), "\(found) for \(text)")
    }
    try checkName(status, of: input)
    // The message contains each text once.
    var texts: [String] = []
    for cause in causes {
      let text = "\(cause["field"]?.string ?? ""): \(cause["message"]?.string ?? "")"
      if !texts.contains(text) { texts.append(text) }
    }
    let details = try #require(status["details"])
    let group = details["group"]?.string
    let kind = (details["kind"]?.string ?? "") + (group.map { ".\($0)" } ?? "")
    let list = texts.count == 1 ? texts[0] : "[\(texts.joined(separator: ", "))]"
    #expect(
      status["message"]?.string
        == "\(kind) \"\(details["name"]?.string ?? "")\" is invalid: \(list)")
  }

  private static func isSkipped(_ cause: String) -> Bool {
    skippedCauses.keys.contains { cause.hasSuffix($0) }
  }

  /// Checks that the details have the name, kind and group of the object that was sent, unless the
  /// error is about the options.
  private func checkName(_ status: JSONValue, of input: RecordedInput) throws {
    let details = status["details"]
    guard input.send["method"] != "PATCH", let body = input.send["body"],
      let kind = body["kind"]?.string, details?["group"]?.string != "meta.k8s.io"
    else { return }
    #expect(details?["kind"]?.string == kind)
    // Events are one kind in two groups, and the registry reports the older one.
    let group = body["apiVersion"]?.string?.split(separator: "/").dropLast().first.map(String.init)
    #expect(details?["group"]?.string == (kind == "Event" ? nil : group))
    let name = body["metadata"]?["name"]?.string.map(RecordedTable.expanded)
    if let name { #expect(details?["name"]?.string ?? "" == name) }
  }

  /// Returns a row's warnings, which are written as `299 - "text"` in backticks after `Warning
  /// header: `.
  private static func warnings(_ row: RecordedTable.Row) -> [String] {
    row.lines(3).filter { $0.hasPrefix("Warning header: ") }
      .map { String($0.dropFirst("Warning header: `".count).dropLast()) }
  }

  // MARK: - Streams

  private func check(
    _ stream: (head: Int, frames: [JSONValue]), _ row: RecordedTable.Row, _ input: RecordedInput
  ) throws {
    #expect("\(stream.head)" == row.cells[0])
    if row.cells[1] == "(stream, one event)" {
      #expect(stream.frames.count == 1)
      let text = RecordedText(row.cells[3], masks: input.masks)
      let frame = try #require(stream.frames.first).text()
      #expect(text.matches(frame), "\(frame) for \(text)")
      return
    }
    #expect(row.cells[3] == input.json["note"]?.string)
    let events = stream.frames.map {
      [$0["type"] ?? .null, $0["object"]?["metadata"]?["name"] ?? .null]
    }
    #expect(.array(events.map(JSONValue.array)) == input.json["events"])
  }
}

/// Tests the order of checks that `validation.md` describes, with inputs that are invalid in two
/// ways.
@Suite struct `The order of rejections` {
  private let cluster = RecordedCluster()

  private func code(
    _ body: JSONValue, in namespace: String = "v", user: ClientCertificate = .administrator
  ) -> (Int, String) {
    let response = cluster.harness.send(
      "POST", "/api/v1/namespaces/\(namespace)/pods", user: user, body: body)
    return (response.code, response.json["message"]?.string ?? "")
  }

  private func pod(_ spec: JSONValue) -> JSONValue { ["metadata": ["name": "x"], "spec": spec] }

  @Test func `a create checks authorization, body, namespace, admission, validity, then quota`() {
    let alice = ClientCertificate(commonName: "alice", organizations: [])
    #expect(code(pod("a"), user: alice).0 == 403)
    #expect(code(pod("a"), in: "none").0 == 400)
    #expect(code(pod([:]), in: "none") == (404, "namespaces \"none\" not found"))
    let stranger = code(pod(["serviceAccountName": "nope"]))
    #expect(stranger.0 == 403 && stranger.1.contains("serviceaccount \"nope\" not found"))
    let quota = cluster.harness.send(
      "POST", "/api/v1/namespaces/v/resourcequotas",
      body: ["metadata": ["name": "q"], "spec": ["hard": ["pods": "0"]]])
    let filled = cluster.harness.send(
      "PUT", "/api/v1/namespaces/v/resourcequotas/q/status",
      body: quota.json.with("status", ["hard": ["pods": "0"], "used": ["pods": "0"]]))
    #expect(filled.code == 200)
    #expect(code(pod([:])).0 == 422)
    let full = code(pod(["containers": [["name": "c", "image": "a"]]]))
    #expect(full.0 == 403 && full.1.contains("exceeded quota: q"))
  }
}
