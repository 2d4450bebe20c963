import Base
import HTTP
import JSON
import Testing

@testable import APIServerCore

extension APIHarness {
  /// Creates a CRD from a `DefinitionInput`, and sets the status that its reconciler would.
  func establish(_ input: JSONValue) {
    let created = send("POST", DefinitionInput.path, body: DefinitionInput(input).json)
    #expect(created.code == 201, "\(created.body)")
    let name = created.json["metadata"]?["name"]?.string ?? ""
    let status: JSONValue = [
      "acceptedNames": created.json["spec"]?["names"] ?? [:],
      "conditions": [["type": "Established", "status": "True"]],
    ]
    #expect(
      mergePatch("\(DefinitionInput.path)/\(name)/status", with: ["status": status]).code == 200)
  }
}

/// A cluster that serves the kind Obj, with these properties in its spec.
private struct ObjectCluster {
  static let path = "/apis/e.example/v1/namespaces/v/objs"
  let harness = APIHarness()

  init(_ properties: JSONValue, rootRules: JSONValue? = nil) {
    harness.send("POST", "/api/v1/namespaces", body: ["metadata": ["name": "v"]])
    harness.establish([
      "name": "objs.e.example", "spec": ["names": ["plural": "objs", "kind": "Obj"]],
      "root": [
        "x-kubernetes-validations": rootRules ?? .null,
        "properties": [
          "spec": ["type": "object", "properties": properties],
          "status": ["type": "object", "properties": ["x": ["type": "string"]]],
        ],
      ],
    ])
  }

  /// Creates a minimal object with the input's members. A string input is sent unchanged.
  func create(_ input: JSONValue, name: String? = "o", kind: String = "Obj", query: String = "")
    -> APIResponse
  {
    let bare: JSONValue = [
      "apiVersion": "e.example/v1", "kind": .string(kind),
      "metadata": name.map { ["name": .string($0)] } ?? [:],
    ]
    var object = bare.object ?? JSONObject()
    for member in input.object?.members ?? [] { object[member.name] = .some(member.value) }
    var fields = HeaderFields()
    fields.append("content-type", "application/json")
    var request = APIRequest(
      method: "POST", target: Self.path + query, fields: fields,
      body: Bytes(input.string ?? JSONValue.object(object).text()))
    request.certificate = .administrator
    let id = harness.server.begin(request)
    return harness.server.responses[id] ?? APIResponse(.notFound)
  }
}

/// Replays the rows of sections 3 and 8 of `extensions.md`, which describe how custom objects are
/// stored or rejected.
struct RecordedObjects {
  private static let stored = SchemaRow.rows(from: "What is stored (metadata", to: "Refused:")
  private static let rejected = SchemaRow.rows(
    from: "| null in a list: ", to: "| update without resourceVersion")
  private static let ruleRows =
    SchemaRow.rows(from: "## 8.", to: "Refused at the creation")
    + SchemaRow.rows(from: "| runtime cost of one rule", to: "## 9.")

  /// Section 3 lists the properties of spec, one on each line.
  private static let properties = JSONValue.object(
    JSONObject(
      SchemaRow.lines(of: "extensions.md").drop { !$0.hasPrefix("## 3.") }
        .prefix { !$0.hasPrefix("What is stored") }
        .compactMap { $0.wholeMatch(of: /(\w+): (\{.*)/) }
        .map { .init(name: String($0.1), value: json(String($0.2))) }))
  private static let rules = SchemaRow.yaml("rule-inputs.yaml")

  /// Parses the first JSON value in a cell.
  private static func json(_ cell: String) -> JSONValue {
    let text = String(cell.split(separator: "`")[0])
    return (try? JSONValue(parsing: Bytes(text))) ?? "no JSON"
  }

  func replayValues() throws {
    for row in Self.stored { try expectStored(row) }
    for row in Self.rejected { try expectRejected(row) }
  }

  func replayRules() throws { for row in Self.ruleRows { try expectRuleResult(row) } }

  private func expectStored(_ row: SchemaRow) throws {
    row.location.markCompared()
    let cluster = ObjectCluster(Self.properties)
    let response = cluster.create(Self.json(row.cells[0]))
    #expect(response.code == 201, "\(row.title): \(response.body)")
    row.expect(warnings: row.cells[1], in: response)
    var expected = try #require(Self.json(row.cells[1]).object)
    if var spec = expected["spec"]?.object {
      // The table omits the defaults that every spec gets.
      let defaults: [(String, JSONValue)] = [("d", "dd"), ("nd", "x"), ("od", ["x": 7])]
      for (name, value) in defaults where !spec.members.contains(where: { $0.name == name }) {
        spec[name] = value
      }
      expected["spec"] = .object(spec)
    }
    for found in [response.json, cluster.harness.send("GET", ObjectCluster.path + "/o").json] {
      let system = ["name", "namespace", "uid", "resourceVersion", "generation"]
      let metadata = (found["metadata"]?.object?.members ?? []).filter {
        !(system + ["creationTimestamp", "managedFields"]).contains($0.name)
      }
      var shown = try #require(found.object)
      for name in ["apiVersion", "kind", "metadata"] { shown[name] = .none }
      if !metadata.isEmpty { shown["metadata"] = .object(JSONObject(metadata)) }
      #expect(shown == expected, "\(row.title): \(found.text())")
    }
  }

  private func expectRejected(_ row: SchemaRow) throws {
    let response = ObjectCluster(Self.properties).create(
      try #require(row.input),
      name: row.title.hasPrefix("no name") ? nil : row.title.hasPrefix("name `A`") ? "A" : "o",
      kind: row.title.hasPrefix("kind of another") ? "Other" : "Obj",
      query: row.title.contains("Strict") ? "?fieldValidation=Strict" : "")
    row.expect(response)
  }

  private func expectRuleResult(_ row: SchemaRow) throws {
    let cluster = ObjectCluster(Self.rules["properties"] ?? [:], rootRules: Self.rules["rootRules"])
    let input = Self.rules["inputs"]?[row.title]
    let lists = input?["lists"]?.object?.members.map { list in
      let ones = Array(repeating: 1 as JSONValue, count: Int(list.value.int64 ?? 0))
      return JSONObject.Member(name: list.name, value: .array(ones))
    }
    let spec = try #require(input?["spec"] ?? lists.map { .object(JSONObject($0)) } ?? row.input)
    guard let before = input?["before"] else {
      return row.expect(cluster.create(["spec": spec], name: input?["name"]?.string ?? "o"))
    }
    var object = try #require(cluster.create(["spec": before]).json.object)
    object["spec"] = spec
    row.expect(cluster.harness.send("PUT", ObjectCluster.path + "/o", body: .object(object)))
  }
}
