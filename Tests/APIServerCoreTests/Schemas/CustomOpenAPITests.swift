import Base
import HTTP
import JSON
import Testing

@testable import APIServerCore

/// The documents are those of section 7 of `extensions.md`.
@Suite struct `OpenAPI of a custom kind` {
  private let harness = APIHarness()
  private let name = "example.e.v1.Foo"

  init() {
    let spec: JSONValue = [
      "type": "object", "required": ["color", "note"],
      "properties": [
        "color": ["type": "string", "default": "red"],
        "note": ["type": "string", "nullable": true],
        "free": ["type": "object", "x-kubernetes-preserve-unknown-fields": true],
      ],
    ]
    let scale: JSONValue = ["specReplicasPath": ".spec.n", "statusReplicasPath": ".status.n"]
    harness.establish([
      "root": ["properties": ["spec": spec]],
      "version": [
        "subresources": ["status": [:], "scale": scale],
        "selectableFields": [["jsonPath": ".spec.color"]],
      ],
    ])
  }

  private var address: String? {
    harness.send("GET", "/openapi/v3").json["paths"]?["apis/e.example/v1"]?["serverRelativeURL"]?
      .string
  }

  private func names(_ value: JSONValue?) -> [String] {
    (value?.object?.members ?? []).map(\.name).sorted()
  }

  @Test func `the document has the operations recorded from Kubernetes`() throws {
    let document = harness.send("GET", try #require(address)).json
    #expect(document["openapi"] == "3.0.0")
    #expect(document["info"] == ["title": "Kubernetes CRD Swagger", "version": "v0.1.0"])
    let base = "/apis/e.example/v1/namespaces/{namespace}/foos"
    let methods = Dictionary(
      uniqueKeysWithValues: (document["paths"]?.object?.members ?? []).map {
        ($0.name, names($0.value).filter { $0 != "parameters" })
      })
    let rows: [(idea: String, paths: [String])] = [
      ("/apis/e.example/v1/namespaces/{namespace}/subs", [base]),
      ("…/subs/{name}", ["\(base)/{name}"]),
      ("…/subs/{name}/status, …/scale", ["\(base)/{name}/status", "\(base)/{name}/scale"]),
      ("/apis/e.example/v1/subs", ["/apis/e.example/v1/foos"]),
    ]
    #expect(methods.keys.sorted() == rows.flatMap(\.paths).sorted())
    for (idea, paths) in rows {
      let recorded = try RecordedTable.consumeRow(idea, inSection: 7).cells[0].split(
        separator: ", "
      )
      .map { String($0.prefix { $0 != " " }) }
      for path in paths { #expect(methods[path] == recorded.sorted(), "\(path)") }
    }
    let post = try #require(document["paths"]?[base]?["post"])
    #expect(post["tags"] == ["eExample_v1"] && post["description"] == "create a Foo")
    #expect(post["operationId"] == "createEExampleV1NamespacedFoo")
    #expect(post["parameters"]?.array?.contains { $0["name"] == "fieldValidation" } == true)
    #expect(post["x-kubernetes-action"] == "post")
    #expect(
      post["x-kubernetes-group-version-kind"]
        == ["group": "e.example", "version": "v1", "kind": "Foo"])
    #expect(names(post["requestBody"]?["content"]) == ["application/json", "application/yaml"])
    #expect(names(post["responses"]) == ["200", "201", "202", "401"])
  }

  @Test func `the document has the schemas recorded from Kubernetes`() throws {
    let schemas = harness.send("GET", try #require(address)).json["components"]?["schemas"]
    let meta = "io.k8s.apimachinery.pkg.apis.meta.v1."
    let shared = [
      "DeleteOptions", "FieldsV1", "ListMeta", "ManagedFieldsEntry", "ObjectMeta", "OwnerReference",
      "Patch", "Preconditions", "ShardInfo", "Status", "StatusCause", "StatusDetails", "Time",
    ]
    #expect(
      names(schemas).filter { !$0.contains("Scale") }
        == [name, name + "List"] + shared.map { meta + $0 })
    let own = try #require(schemas?[name])
    #expect(names(own["properties"]) == ["apiVersion", "kind", "metadata", "spec"])
    #expect(own["properties"]?["kind"]?["description"]?.string?.isEmpty == false)
    #expect(
      own["properties"]?["metadata"]?["allOf"]
        == [["$ref": .string("#/components/schemas/\(meta)ObjectMeta")]])
    #expect(own["properties"]?["spec"]?["properties"]?["color"]?["default"] == "red")
    #expect(own["x-kubernetes-selectable-fields"] == [["fieldPath": "spec.color"]])
    #expect(
      own["x-kubernetes-group-version-kind"]
        == [["group": "e.example", "version": "v1", "kind": "Foo"]])
  }

  @Test func `the v2 document contains only what kubectl can validate`() throws {
    var fields = HeaderFields()
    fields.append("accept", "application/json")
    let document = harness.send("GET", "/openapi/v2", fields: fields).json
    #expect(document["paths"]?["/apis/e.example/v1/foos"] != nil)
    #expect(
      document["definitions"]?[name]?["properties"]?["spec"] == [
        "type": "object", "required": ["color"],
        "properties": [
          "color": ["type": "string"], "note": [:],
          "free": ["x-kubernetes-preserve-unknown-fields": true],
        ],
      ])
  }

  /// Kubernetes' conformance suite requires this.
  @Test func `the v2 document has no schema for a kind that accepts any field`() {
    let cluster = CRDCluster()
    cluster.define("Any")
    let own = cluster.get("/openapi/v2").json["definitions"]?["example.e.v1.Any"]
    #expect(names(own) == ["type", "x-kubernetes-group-version-kind"])
  }

  @Test func `the document's URL changes with its CRD and is removed with it`() throws {
    let before = try #require(address)
    #expect(harness.send("GET", before).fields["cache-control"] == "public, immutable")
    let path = DefinitionInput.path + "/foos.e.example"
    #expect(
      harness.mergePatch(path, with: DefinitionInput(["a": ["type": "string"]]).json).code == 200)
    #expect(address != before)
    let stale = harness.send("GET", before)
    #expect(stale.fields["cache-control"] == "no-cache, private")
    #expect(stale.json["components"]?["schemas"]?[name]?["properties"]?["a"] == ["type": "string"])
    let unserved = DefinitionInput(["version": ["served": false]]).json
    #expect(harness.mergePatch(path, with: unserved).code == 200)
    #expect(address == nil && harness.send("GET", before).code == 404)
  }
}
