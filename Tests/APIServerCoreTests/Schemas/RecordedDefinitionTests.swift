import JSON
import Objects
import Schemas
import Testing

@testable import APIServerCore

@Suite struct `A definition is judged` {
  private static let inputs = SchemaRow.yaml("definition-inputs.yaml")
  /// The table gives only the first and the last of this row's causes.
  private static let manyLists = "60 such lists of up to 100000 (each fits alone)"
  private static let rows =
    SchemaRow.rows(from: "## 2.", to: "## 3.")
    + SchemaRow.rows(from: "Refused at the creation of the CRD", to: "| runtime cost of one rule")

  private func response(to title: String) throws -> APIResponse {
    let input = try #require(Self.inputs[title])
    let harness = APIHarness()
    let path = (input["path"]?.string ?? DefinitionInput.path) + (input["query"]?.string ?? "")
    var response = harness.send("POST", path, body: DefinitionInput(input).json)
    for patch in input["then"]?.array ?? [] {
      #expect(response.code < 300, "\(response.body)")
      let subresource = patch["status"] == nil ? "" : "/status"
      response = harness.mergePatch("\(path)/foos.e.example\(subresource)", with: patch)
    }
    return response
  }

  @Test func `each recorded Kubernetes response has exactly one test input`() {
    #expect(Self.inputs.object?.members.map(\.name) == Self.rows.map(\.title))
  }

  /// The test of the entire `extensions.md` calls this.
  func replayRows() throws {
    for row in Self.rows {
      let response = try response(to: row.title)
      if row.title == Self.manyLists { expectSum(row, in: response) } else { row.expect(response) }
    }
  }

  private func expectSum(_ row: SchemaRow, in response: APIResponse) {
    row.location.markCompared()
    #expect(["\(response.code)", response.json["reason"]?.string ?? ""] == row.cells.prefix(2))
    let expected = row.cells[3].split(separator: "<br>").map(String.init)
    let causes = SchemaRow.causes(of: response)
    #expect(causes.contains { $0.text == expected.first && $0.field.hasSuffix("[0].rule") })
    #expect(causes.last?.text == expected.last)
    #expect(causes.last?.field == "spec.validation.openAPIV3Schema")
  }

  @Test func `a CRD update may keep an invalid CEL rule that is already stored, but not add one`()
    throws
  {
    func errors(_ rules: [String], replacing stored: [String]) -> [String] {
      func schema(_ rules: [String]) -> JSONObject {
        let written = JSONValue.array(rules.map { ["rule": .string($0)] })
        let value: JSONValue = ["type": "object", "x-kubernetes-validations": written]
        return value.object ?? JSONObject()
      }
      return SchemaDefinitionValidator.errors(
        in: schema(rules), at: "s", hasStatus: false, replacing: [schema(stored)]
      ).map(\.path)
    }
    #expect(errors(["true", "unknown('1')"], replacing: ["unknown('1')"]) == [])
    #expect(
      errors(["unknown('1')", "unknown('2')"], replacing: ["unknown('1')"])
        == ["s.x-kubernetes-validations[1].rule"])
  }

  @Test func `a CRD update cannot remove a field that an existing CEL rule reads`() {
    let harness = APIHarness()
    func definition(_ field: JSONValue) -> JSONValue {
      DefinitionInput([
        "ruled": ["type": "object", "properties": field], "rule": ["rule": "has(self.b)"],
      ]).json
    }
    let created = harness.send(
      "POST", DefinitionInput.path, body: definition(["b": ["type": "string"]]))
    let changed = harness.mergePatch(
      DefinitionInput.path + "/foos.e.example", with: definition(["c": ["type": "string"]]))
    #expect(created.code == 201 && changed.code == 422)
  }

  @Test func `a version can be removed once the status no longer lists it`() throws {
    let harness = APIHarness()
    let path = DefinitionInput.path + "/foos.e.example"
    harness.send("POST", DefinitionInput.path, body: DefinitionInput([:]).json)
    let both = DefinitionInput(["version": ["storage": false], "second": ["storage": true]]).json
    #expect(harness.mergePatch(path, with: both).json["status"]?["storedVersions"] == ["v1", "v2"])
    let migrated: JSONValue = ["status": ["storedVersions": ["v2"]]]
    #expect(harness.mergePatch(path + "/status", with: migrated).code == 200)
    let last = DefinitionInput(["version": ["name": "v2"]]).json
    #expect(harness.mergePatch(path, with: last).json["status"]?["storedVersions"] == ["v2"])
  }
}
