import Base
import Foundation
import HTTP
import JSON
import Testing

@testable import APIServerCore

/// An API server with the namespace `default`, to which a test adds CRDs.
struct CRDCluster {
  static let definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
  let harness = APIHarness()

  init() {
    harness.send("POST", "/api/v1/namespaces", body: ["metadata": ["name": "default"]])
  }

  /// Returns a version that accepts any field, with the additional members of `more`.
  static func version(_ name: String, storage: Bool = true, _ more: JSONValue = [:]) -> JSONValue {
    let plain: JSONValue = [
      "name": .string(name), "served": true, "storage": .bool(storage),
      "schema": [
        "openAPIV3Schema": ["type": "object", "x-kubernetes-preserve-unknown-fields": true]
      ],
    ]
    return plain.with(more)
  }

  /// Returns the member `schema` of a version whose `spec` has these properties.
  static func schema(_ properties: JSONValue) -> JSONValue {
    let spec: JSONValue = ["type": "object", "properties": properties]
    return ["schema": ["openAPIV3Schema": ["type": "object", "properties": ["spec": spec]]]]
  }

  /// Creates a CRD. The plural is the kind plus `s`, unless `names` sets it.
  @discardableResult
  func define(
    _ kind: String, group: String = "e.example", names: JSONValue = [:],
    versions: [JSONValue] = [version("v1")], spec: JSONValue = [:], metadata: JSONValue = [:],
    source: SourceLocation = #_sourceLocation
  ) -> JSONValue {
    let usual: JSONValue = ["plural": .string(kind.lowercased() + "s"), "kind": .string(kind)]
    let names = usual.with(names)
    let own: JSONValue = [
      "group": .string(group), "scope": "Namespaced", "names": names, "versions": .array(versions),
    ]
    let name: JSONValue = ["name": .string("\(names["plural"]?.string ?? "").\(group)")]
    let response = harness.send(
      "POST", Self.definitions, body: ["metadata": name.with(metadata), "spec": own.with(spec)])
    #expect(response.code == 201, "\(response.body)", sourceLocation: source)
    return response.json
  }

  func definition(_ name: String) -> JSONValue { get("\(Self.definitions)/\(name)").json }

  /// Returns a definition's conditions as `Type Status Reason message`.
  func conditions(_ name: String) -> [String] { Self.conditions(of: definition(name)) }

  static func conditions(of object: JSONValue) -> [String] {
    (object["status"]?["conditions"]?.array ?? []).map { condition in
      ["type", "status", "reason", "message"].compactMap { condition[$0]?.string }
        .joined(separator: " ")
    }
  }

  static func path(_ kind: String, _ apiVersion: String = "e.example/v1") -> String {
    "/apis/\(apiVersion)/namespaces/default/\(kind.lowercased())s"
  }

  static func object(
    _ kind: String, _ name: String, _ more: JSONValue = [:], as apiVersion: String = "e.example/v1"
  ) -> JSONValue {
    let head: JSONValue = [
      "apiVersion": .string(apiVersion), "kind": .string(kind), "metadata": ["name": .string(name)],
    ]
    return head.with(more)
  }

  @discardableResult
  func create(
    _ kind: String, _ name: String, _ more: JSONValue = [:], as apiVersion: String = "e.example/v1"
  ) -> APIResponse {
    harness.send(
      "POST", Self.path(kind, apiVersion), body: Self.object(kind, name, more, as: apiVersion))
  }

  func get(_ path: String, accept: Bytes = "application/json") -> APIResponse {
    harness.send("GET", path, fields: ["accept": accept])
  }

  @discardableResult
  func patch(_ path: String, _ body: JSONValue, type: String = "merge-patch+json") -> APIResponse {
    harness.send("PATCH", path, fields: ["content-type": Bytes("application/\(type)")], body: body)
  }

  /// Sends a body unchanged, with or without a content type.
  func post(_ path: String, text: String, type: Bytes?) throws -> APIResponse {
    var request = APIRequest(method: "POST", target: path, body: Bytes(text))
    if let type { request.fields.append("content-type", type) }
    request.certificate = .administrator
    let id = harness.server.begin(request)
    return try #require(harness.server.responses[id])
  }
}

extension JSONValue {
  /// Returns this object with the members of the other one.
  func with(_ other: JSONValue) -> JSONValue {
    var object = object ?? JSONObject()
    for member in other.object?.members ?? [] { object[member.name] = member.value }
    return .object(object)
  }
}

/// The rows of one section of `extensions.md` that describe a response. Each must be checked, or
/// skipped with a reason, before `finish`.
struct RecordedResponses {
  private var rows: [RecordedTable.Row]

  /// Skips the rows before the one titled `first`; another test covers them.
  init(section: Int, from first: String? = nil) throws {
    let all = try RecordedTable.extensions.get().rows.filter {
      $0.section.hasPrefix("\(section). ") && $0.cells.count == 4 && Int($0.cells[0]) != nil
    }
    rows = Array(all.drop { first != nil && $0.title != first })
    try #require(!rows.isEmpty)
  }

  /// An intentional difference between Keelson's response and the recorded one.
  struct Deviation {
    var code: Int?
    var reason: String?
    /// The part of the row's text that does not apply.
    var omitted = ""
  }

  var titles: [String] { rows.map(\.title) }

  /// Compares a response with the first row whose title has the given prefix. `masks` are parts of
  /// the text that differ between runs. A row with a `deviation` does not count as asserted.
  mutating func check(
    _ title: String, _ response: APIResponse, masks: [String] = [], deviation: Deviation? = nil,
    source: SourceLocation = #_sourceLocation
  ) throws {
    let position = try #require(
      rows.firstIndex { $0.title.hasPrefix(title) }, sourceLocation: source)
    let row = rows.remove(at: position)
    let note: Comment = "\(row.title): \(response.body)"
    if deviation == nil { row.location.markCompared() }
    #expect(response.code == deviation?.code ?? Int(row.cells[0]), note, sourceLocation: source)
    guard row.cells[1] != "(accepted)" else {
      #expect(response.warningFields.joined() == row.cells[3], note, sourceLocation: source)
      return
    }
    guard row.cells[1] != "(text/plain)" else {
      #expect(response.body.text == row.cells[3], note, sourceLocation: source)
      let fields = ["content-type", "x-content-type-options"].map {
        response.fields[Bytes($0)]?.text
      }
      #expect(fields == ["text/plain; charset=utf-8", "nosniff"], note, sourceLocation: source)
      return
    }
    let status = response.json
    let expected = deviation?.reason ?? row.cells[1]
    #expect(status["reason"]?.string ?? "(none)" == expected, note, sourceLocation: source)
    let causes = status["details"]?["causes"]?.array ?? []
    var reported = [status["message"]?.string ?? ""]
    if !row.lines(2).isEmpty {
      #expect(causes.map { $0["field"]?.string } == row.lines(2), note, sourceLocation: source)
      if expected == "Invalid" {
        reported = causes.map { "\($0["reason"]?.string ?? ""): \($0["message"]?.string ?? "")" }
      }
    }
    let complete = row.cells[3].replacing("«MODIFIED»", with: Self.modified)
    let text = RecordedText(complete.replacing(deviation?.omitted ?? "", with: ""), masks: masks)
    #expect(text.matches(reported.joined(separator: "<br>")), note, sourceLocation: source)
  }

  private static let modified =
    "the object has been modified; please apply your changes to the latest version and try again"

  func finish(source: SourceLocation = #_sourceLocation) {
    #expect(titles == [], "rows that nobody asserts", sourceLocation: source)
  }
}
