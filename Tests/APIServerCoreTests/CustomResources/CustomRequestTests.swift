import Base
import HTTP
import JSON
import Objects
import Testing

@testable import APIServerCore

/// The requests of sections 3 to 5 of `extensions.md`.
@Suite struct `Custom objects` {
  private typealias Cluster = CRDCluster
  private let cluster = CRDCluster()
  private var harness: APIHarness { cluster.harness }
  private let objs = CRDCluster.path("Obj")
  private let subs = CRDCluster.path("Sub")

  init() {
    let text: JSONValue = ["type": "string"]
    let entry: JSONValue = [
      "type": "object", "properties": ["k": text, "v": text], "required": ["k"],
    ]
    let schema = Cluster.schema([
      "i": ["type": "integer"], "d": ["type": "string", "default": "dd"],
      "o": ["type": "object", "properties": ["x": text]], "ar": ["type": "array", "items": text],
      "set": ["type": "array", "items": text, "x-kubernetes-list-type": "set"],
      "map": [
        "type": "array", "items": entry, "x-kubernetes-list-type": "map",
        "x-kubernetes-list-map-keys": ["k"],
      ],
    ])
    cluster.define("Obj", versions: [Cluster.version("v1", schema)])
    let scale: JSONValue = [
      "specReplicasPath": ".spec.replicas", "statusReplicasPath": ".status.replicas",
      "labelSelectorPath": ".status.selector",
    ]
    cluster.define(
      "Sub", versions: [Cluster.version("v1", ["subresources": ["status": [:], "scale": scale]])])
  }

  @Test func `invalid requests get the errors recorded from Kubernetes`() throws {
    var rows = try RecordedResponses(section: 3, from: "update without resourceVersion")
    let big = objs + "/big"
    let created = cluster.create("Obj", "big").json
    cluster.patch(big, ["spec": ["i": 1]])
    func put(_ body: JSONValue) -> APIResponse { harness.send("PUT", big, body: body) }
    func edit(_ operation: JSONValue) -> APIResponse {
      cluster.patch(big, [operation], type: "json-patch+json")
    }
    try rows.check("update without", put(Cluster.object("Obj", "big")))
    try rows.check("update, resourceVersion old", put(created))
    try rows.check("update, other name", put(Cluster.object("Obj", "other")))
    try rows.check("merge patch", cluster.patch(big, ["spec": ["i": "x"]]))
    try rows.check("JSON patch remove", edit(["op": "remove", "path": "/spec/nope"]))
    try rows.check("JSON patch whose", edit(["op": "test", "path": "/spec/i", "value": 2]))
    try rows.check("GET missing", cluster.get(objs + "/none"))
    try rows.check("POST existing", cluster.create("Obj", "big"))
    try rows.check("GET /status", cluster.get(big + "/status"))
    try rows.check("GET /scale", cluster.get(big + "/scale"))
    let new = Cluster.object("Obj", "new")
    let nowhere = objs.replacing("default", with: "nope")
    try rows.check("create in a missing", harness.send("POST", nowhere, body: new))
    let placed: JSONValue = ["metadata": ["name": "p", "namespace": "other"]]
    try rows.check("namespace of the body", cluster.create("Obj", "p", placed))
    try rows.check("field selector", cluster.get(objs + "?fieldSelector=spec.i%3D1"))
    try rows.check(
      "Accept only", cluster.get(big, accept: "application/vnd.kubernetes.protobuf"),
      deviation: .init(omitted: " (the Status itself comes as protobuf)"))
    let yaml = "apiVersion: e.example/v1\nkind: Obj\nmetadata: {name: yaml}\n"
    try rows.check("YAML body", cluster.post(objs, text: yaml, type: "application/yaml"))
    try rows.check("text/plain", cluster.post(objs, text: yaml, type: "text/plain"))
    try rows.check("no Content-Type", cluster.post(objs, text: new.text(), type: nil))
    let future = harness.begin("GET", big + "?resourceVersion=99999999")
    harness.advance(.seconds(4))
    try rows.check("GET with", #require(harness.server.responses[future]), masks: ["775"])
    try rows.check(
      "list limit", cluster.get(objs + "?limit=1&continue=abc"))
    try rows.check("watch with", cluster.get(objs + "?watch=true&resourceVersion=abc"))
    try checkScopesAndDeletion(&rows)
    rows.finish()
  }

  private func checkScopesAndDeletion(_ rows: inout RecordedResponses) throws {
    cluster.define("Clu", spec: ["scope": "Cluster"])
    func post(_ kind: String, _ more: JSONValue = [:]) -> APIResponse {
      let path = "/apis/e.example/v1/\(kind.lowercased())s"
      return harness.send("POST", path, body: Cluster.object(kind, "x", more))
    }
    try rows.check("cluster-scoped kind: POST", post("Clu"))
    try rows.check("cluster-scoped kind under", cluster.get(Cluster.path("Clu")))
    try rows.check(
      "cluster-scoped kind with", post("Clu", ["metadata": ["name": "y", "namespace": "a"]]))
    try rows.check("namespaced kind: POST", post("Obj"))
    let gone = harness.send("DELETE", "/apis/e.example/v1/clus/x").json
    #expect(gone["status"] == "Success" && gone["details"]?["kind"] == "clus")
    cluster.create("Obj", "held", ["metadata": ["name": "held", "finalizers": ["a.b/c"]]])
    let held = harness.send("DELETE", objs + "/held").json["metadata"]
    #expect(held?["generation"] == 2 && held?["deletionGracePeriodSeconds"] == 0)
    try rows.check("second DELETE", harness.send("DELETE", objs + "/held"))
    try rows.check(
      "update that adds",
      cluster.patch(objs + "/held", ["metadata": ["finalizers": ["a.b/c", "d.e/f"]]]))
  }

  @Test func `protobuf bodies get a 415, but metadata is served as protobuf`() throws {
    let type: Bytes = "application/vnd.kubernetes.protobuf"
    #expect(try cluster.post(objs, text: "k8s\0", type: type).code == 415)
    cluster.create("Obj", "a")
    let either = cluster.get(objs, accept: Bytes("\(type), application/json"))
    #expect(either.json["kind"] == "ObjList")
    let partial = cluster.get(
      objs, accept: Bytes("\(type);as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"))
    #expect(partial.fields["content-type"] == type)
  }

  @Test func `fields are sorted by name in every response`() {
    let watch = harness.begin("GET", subs + "?watch=true")
    let created = cluster.create("Sub", "a", ["spec": ["b": 1, "a": 2], "data": ["uid": "x"]]).json
    let list = cluster.get(subs).json
    #expect(list.object?.members.map(\.name) == ["apiVersion", "items", "kind", "metadata"])
    #expect(list["metadata"]?["continue"] == "")
    let copies = [
      cluster.get(subs + "/a").json, list["items"]?[0], harness.frames(of: watch).first?["object"],
      harness.send("DELETE", subs).json["items"]?[0]?.sorted,
    ]
    #expect(created["metadata"]?["resourceVersion"] != nil && created["kind"] == "Sub")
    #expect(copies.map { $0?.text() } == Array(repeating: created.sorted.text(), count: 4))
  }

  private func apply(_ manager: String, _ spec: JSONValue) -> APIResponse {
    cluster.patch(
      objs + "/ssa?fieldManager=\(manager)", Cluster.object("Obj", "ssa", ["spec": spec]),
      type: "apply-patch+yaml")
  }

  @Test func `server-side apply merges sets and list maps as Kubernetes does`() throws {
    var rows = try RecordedResponses(section: 4)
    let first = apply(
      "m1", ["set": ["a", "b"], "map": [["k": "x", "v": "1"]], "ar": ["a"], "i": 1])
    #expect(first.json["spec"]?["d"] == "dd")
    #expect(
      first.json["metadata"]?["managedFields"]?[0]?["fieldsV1"]?.text() == #"""
        {"f:spec":{"f:ar":{},"f:i":{},"f:map":{"k:{\"k\":\"x\"}":{".":{},"f:k":{},"f:v":{}}},\#
        "f:set":{"v:\"a\"":{},"v:\"b\"":{}}}}
        """#)
    let second = apply("m2", ["set": ["b", "c"], "map": [["k": "y", "v": "2"], ["k": "x"]]]).json
    #expect(second["spec"]?["map"] == [["k": "y", "v": "2"], ["k": "x", "v": "1"]])
    #expect(second["spec"]?["set"] == ["a", "b", "c"])
    try rows.check(
      "apply: conflict on a", apply("m2", ["ar": ["b"], "i": 2, "map": [["k": "x", "v": "2"]]]))
    try rows.check("apply: conflict on one", apply("m2", ["i": 2]))
    let unfit: [(String, JSONValue)] = [
      ("duplicate in a set", ["set": ["q", "q"]]),
      ("duplicate key", ["map": [["k": "q"], ["k": "q"]]]),
      ("map list item", ["map": [["v": "1"]]]), ("unknown field", ["zz": 1]),
      ("wrong type", ["i": "x"]), ("scalar for", ["o": "x"]),
    ]
    for (idea, spec) in unfit {
      try rows.check(
        "apply: " + idea, apply("m3", spec), deviation: .init(code: 400, reason: "BadRequest"))
    }
    try rows.check("apply without", apply("", [:]))
    let managed = Cluster.object(
      "Obj", "ssa", ["metadata": ["name": "ssa", "managedFields": [[:]]]])
    try rows.check(
      "apply with", cluster.patch(objs + "/ssa?fieldManager=m", managed, type: "apply-patch+yaml"))
    rows.finish()
    #expect(apply("m1", [:]).json["spec"]?["set"] == ["b", "c"])
    cluster.patch(objs + "/ssa?fieldManager=upd", ["spec": ["i": 5]])
    #expect(
      apply("m1", ["i": 6]).json["message"]
        == #"Apply failed with 1 conflict: conflict with "upd" using e.example/v1: .spec.i"#)
  }

  @Test func `the status is written separately and other changes increase the generation`() {
    let a = subs + "/a"
    #expect(cluster.create("Sub", "a", ["spec": [:], "status": ["x": 1]]).json["status"] == nil)
    let all: JSONValue = ["metadata": ["labels": ["a": "b"]], "other": 1, "status": ["x": 2]]
    let status = cluster.patch(a + "/status", all).json
    #expect(status["status"] == ["x": 2] && status["other"] == nil)
    #expect(status["metadata"]?["labels"] == nil && status["metadata"]?["generation"] == 1)
    #expect(status["metadata"]?["managedFields"]?.array?.last?["subresource"] == "status")
    let main = cluster.patch(a, all.with(["status": ["x": 3]])).json
    #expect(main["status"] == ["x": 2] && main["metadata"]?["generation"] == 2)
    #expect(cluster.get(a + "/status").json == main)
    cluster.define("Plain")
    cluster.create("Plain", "a")
    let plain = cluster.patch(Cluster.path("Plain") + "/a", ["status": ["x": 1]]).json
    #expect(plain["status"] == ["x": 1] && plain["metadata"]?["generation"] == 2)
  }

  @Test func `the scale subresource gives the responses recorded from Kubernetes`() throws {
    var rows = try RecordedResponses(section: 5)
    let scale = subs + "/a/scale"
    cluster.create("Sub", "a", ["spec": [:]])
    try rows.check("GET scale, no value", cluster.get(scale))
    try rows.check("merge patch of", cluster.patch(scale, ["spec": ["replicas": 1]]))
    let old = cluster.get(scale).json
    #expect(old["status"] == ["replicas": 0])
    cluster.patch(subs + "/a/status", ["status": ["replicas": 1, "selector": "a=b"]])
    let scaled = cluster.patch(scale, ["spec": ["replicas": 2]]).json
    #expect(scaled["kind"] == "Scale" && scaled["spec"] == ["replicas": 2])
    #expect(scaled["status"] == ["replicas": 1, "selector": "a=b"])
    #expect(cluster.get(scale).json == scaled)
    let owners = cluster.get(subs + "/a").json["metadata"]?["managedFields"]?.array ?? []
    #expect(owners.contains { $0["subresource"] == "scale" })
    try rows.check("scale to -1", cluster.patch(scale, ["spec": ["replicas": -1]]))
    try rows.check("PUT scale", harness.send("PUT", scale, body: old))
    try rows.check("DELETE scale", harness.send("DELETE", scale))
    try rows.check("POST status", harness.send("POST", subs + "/a/status", body: [:]))
    try rows.check("GET /status or", cluster.get(subs + "/a/foo"))
    rows.finish()
  }

  @Test func `table cells match those recorded from Kubernetes`() throws {
    let fraction = try JSONValue(parsing: "1.5")
    let table: Bytes = "application/json;as=Table;g=meta.k8s.io;v=v1"
    // Each entry has the start of a row, and the columns that the row describes.
    let rows: [(start: String, columns: [(type: String, path: String)])] = [
      ("string", ["color", "size", "l", "o"].map { ("string", ".spec." + $0) }),
      ("string, path `.spec.l", [("string", ".spec.l[*]"), ("string", ".spec.l[0]")]),
      ("string, path `.metadata", [("string", #".metadata.labels.a\.b/c"#)]),
      ("string, path `.status", [("string", #".status.conditions[?(@.type=="Ready")].status"#)]),
      ("integer, ", [("integer", ".spec.size"), ("number", ".spec.f"), ("boolean", ".spec.b")]),
      ("integer", [("integer", ".spec.color")]), ("date", [("date", ".spec.t")]),
      ("any", ["string", "integer", "number", "boolean", "date"].map { ($0, ".spec.none") }),
    ]
    let recorded = try RecordedTable.extensions.get().rows.filter {
      $0.section.hasPrefix("5. ") && $0.cells.count == 2 && $0.title != "column type"
    }
    try #require(recorded.count == rows.count)
    var cells: [JSONValue] = []
    for (row, (start, columns)) in zip(recorded, rows) {
      #expect(row.title.hasPrefix(start))
      row.location.markCompared()
      let texts = row.cells[1] == "its value" ? [#""v""#] : row.quotes(1)
      cells += try columns.indices.map { try JSONValue(parsing: Bytes(texts[$0 % texts.count])) }
    }
    let cases = rows.flatMap(\.columns)
    let columns = cases.map { column -> JSONValue in
      ["name": "C", "type": .string(column.type), "jsonPath": .string(column.path)]
    }
    cluster.define(
      "Col", versions: [Cluster.version("v1", ["additionalPrinterColumns": .array(columns)])])
    // The seconds from the row's date to the day of the recording.
    let recordedAge: Int64 = 2543 * 86_400
    let spec: JSONValue = [
      "color": "red", "size": 4, "l": ["x", "y"], "o": ["x": "1"], "f": fraction, "b": true,
      "t": .string(harness.moment.wall.adding(seconds: -recordedAge).rfc3339),
    ]
    cluster.create(
      "Col", "a", ["metadata": ["name": "a", "labels": ["a.b/c": "v"]], "spec": spec])
    let shown = cluster.get(Cluster.path("Col"), accept: table).json
    #expect(shown["rows"]?[0]?["cells"] == .array(["a"] + cells))
    #expect(
      shown["columnDefinitions"]?[2]?["description"]
        == "Custom resource definition column (in JSONPath format): .spec.size")
    let plain = cluster.get(objs, accept: table).json["columnDefinitions"]?.array ?? []
    #expect(plain.map { [$0["name"], $0["type"]] } == [["Name", "string"], ["Age", "date"]])
  }

  @Test func `field selectors match the CRD's selectable fields`() {
    let schema = Cluster.schema(["color": ["type": "string"], "a": ["type": "integer"]])
    let fields: JSONValue = [["jsonPath": ".spec.color"], ["jsonPath": ".spec.a"]]
    cluster.define(
      "Sel", versions: [Cluster.version("v1", schema.with(["selectableFields": fields]))])
    let path = Cluster.path("Sel")
    let watch = harness.begin("GET", path + "?watch=true&fieldSelector=spec.a%3D1")
    cluster.create("Sel", "red", ["spec": ["color": "red", "a": 1]])
    cluster.create("Sel", "none")
    let selected = ["spec.color=red,spec.a=1", "spec.color!=red", "spec.color="].map { selector in
      let items = cluster.get(path + "?fieldSelector=" + selector).json["items"]?.array ?? []
      return items.map { $0["metadata"]?["name"]?.string }
    }
    #expect(selected == [["red"], ["none"], ["none"]])
    for value: JSONValue in [2, 1] { cluster.patch(path + "/red", ["spec": ["a": value]]) }
    let frames = harness.frames(of: watch)
    #expect(frames.map { $0["type"] } == ["ADDED", "DELETED", "ADDED"])
    #expect(frames.allSatisfy { $0["object"]?["spec"]?["a"] == 1 })
  }

  @Test func `a default added later applies to existing objects and ends open watches`() {
    cluster.create("Obj", "a", ["spec": ["i": 1]])
    let watch = harness.begin("GET", objs + "?watch=true")
    let schema = Cluster.schema(["later": ["type": "string", "default": "x"]])
    cluster.patch(
      Cluster.definitions + "/objs.e.example",
      ["spec": ["versions": [Cluster.version("v1", schema)]]])
    #expect(cluster.get(objs + "/a").json["spec"] == ["later": "x"])
    #expect(harness.server.ended.contains(watch))
    let labelled = cluster.patch(objs + "/a", ["metadata": ["labels": ["a": "b"]]]).json
    #expect(labelled["metadata"]?["generation"] == 1)
  }
}
