import Base
import HTTP
import JSON
import Testing

@testable import APIServerCore

/// A row of the sections of `extensions.md` on schemas and rules.
struct SchemaRow: Sendable {
  let location: RowLocation
  let title: String
  /// The other cells, with named texts expanded.
  let cells: [String]

  static func lines(of name: String) -> [String] {
    do {
      return try String(decoding: RecordedTable.data(name), as: UTF8.self)
        .split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
    } catch {
      preconditionFailure("\(name) cannot be read: \(error)")
    }
  }

  static func yaml(_ name: String) -> JSONValue {
    do {
      let text = RecordedTable.expanded(lines(of: name).joined(separator: "\n"))
      return try YAMLDocument.documents(in: Bytes(text))[0].value
    } catch {
      preconditionFailure("\(name) is no YAML: \(error)")
    }
  }

  /// Returns the rows between the lines that begin with these texts.
  static func rows(from first: String, to end: String) -> [SchemaRow] {
    let all = lines(of: "extensions.md")
    let schema = "spec.validation.openAPIV3Schema"
    let names =
      [
        ["«F»", "«S».properties[spec].properties[a].x-kubernetes-validations[0]"], ["«S»", schema],
        ["«RULE»", "Invalid value: apiextensions.ValidationRule{…Go dump…}:"], ["PLURAL", "foos"],
        ["….validations", ".properties[a].x-kubernetes-validations"], ["<n>", "{…Go dump…}"],
      ] + (all + lines(of: "validation.md")).filter { $0.hasPrefix("| «") }.map(cells)
    return all.enumerated().drop { !$1.hasPrefix(first) }.prefix { !$1.hasPrefix(end) }
      .filter { $1.hasPrefix("| ") && !$1.hasPrefix("| input idea") }
      .map { index, line in
        let cells = cells(of: line).map { cell in
          RecordedTable.expanded(names.reduce(cell) { $0.replacing($1[0], with: $1[1]) })
        }
        return SchemaRow(
          location: RowLocation(file: "extensions.md", line: index + 1), title: cells[0],
          cells: Array(cells.dropFirst()))
      }
  }

  private static func cells(of line: String) -> [String] {
    line.replacing("\\|", with: "\u{1}").split(separator: "|", omittingEmptySubsequences: false)
      .dropFirst().dropLast()
      .map { String($0.replacing("\u{1}", with: "|").dropFirst().dropLast()) }
  }

  /// The JSON at the end of the row's title, if any.
  var input: JSONValue? {
    title.firstMatch(of: /: `([^`]*)`$/).flatMap { try? JSONValue(parsing: Bytes(String($0.1))) }
  }

  /// Expects the code, the reason, and the message, causes or warnings of the row.
  func expect(_ response: APIResponse) {
    location.markCompared()
    let context: Comment = "\(title): \(response.body)"
    #expect("\(response.code)" == cells[0], context)
    guard cells[1] != "(accepted)" else { return expect(warnings: cells[3], in: response) }
    #expect(response.json["reason"]?.string == cells[1], context)
    guard !cells[2].isEmpty else {
      #expect(response.json["message"]?.string == cells[3], context)
      return
    }
    let causes = Self.causes(of: response)
    #expect(causes.map(\.field) == cells[2].split(separator: "<br>").map(String.init), context)
    let texts = cells[3].split(separator: "<br>")
    #expect(texts.count == causes.count, context)
    for (cause, expected) in zip(causes, texts) {
      #expect(RecordedText(String(expected)).matches(cause.text), context)
    }
  }

  static func causes(of response: APIResponse) -> [(field: String, text: String)] {
    (response.json["details"]?["causes"]?.array ?? []).map {
      ($0["field"]?.string ?? "", "\($0["reason"]?.string ?? ""): \($0["message"]?.string ?? "")")
    }
  }

  func expect(warnings cell: String, in response: APIResponse) {
    let expected = cell.firstMatch(of: /Warning: `(.*)`$/).map { String($0.1) } ?? ""
    #expect(
      response.fields.values(of: "warning").map(\.text).joined(separator: ", ") == expected,
      "\(title)")
  }
}

/// A definition of `foos.e.example`, as `definition-inputs.yaml` describes it.
struct DefinitionInput {
  static let path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"

  let json: JSONValue

  init(_ input: JSONValue) {
    func patched(_ value: JSONValue, by key: String) -> JSONValue {
      JSONMergePatch.apply(input[key] ?? [:], to: value)
    }
    var properties = JSONObject()
    properties["a"] = input["a"]
    if input["ruled"] != nil || input["rule"] != nil {
      var ruled = (input["ruled"] ?? ["type": "integer"]).object ?? JSONObject()
      if let rule = input["rule"] { ruled["x-kubernetes-validations"] = [rule] }
      let names = input["copies"]?.int64.map { (0..<$0).map { "p\($0)" } } ?? ["a"]
      let members = names.map { JSONObject.Member(name: $0, value: .object(ruled)) }
      properties["spec"] = ["type": "object", "properties": .object(JSONObject(members))]
    }
    let root = patched(["type": "object", "properties": .object(properties)], by: "root")
    let first = patched(
      ["name": "v1", "served": true, "storage": true, "schema": ["openAPIV3Schema": root]],
      by: "version")
    let second = patched(
      JSONMergePatch.apply(["name": "v2", "storage": false], to: first), by: "second")
    let spec: JSONValue = [
      "group": "e.example", "scope": "Namespaced", "names": ["plural": "foos", "kind": "Foo"],
      "versions": input["second"] == nil ? [first] : [first, second],
    ]
    json = patched(
      [
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": ["name": input["name"] ?? "foos.e.example"], "spec": patched(spec, by: "spec"),
      ], by: "whole")
  }
}

extension APIHarness {
  func mergePatch(_ path: String, with patch: JSONValue) -> APIResponse {
    var fields = HeaderFields()
    fields.append("content-type", "application/merge-patch+json")
    return send("PATCH", path, fields: fields, body: patch)
  }
}
