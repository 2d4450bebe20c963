import Base
import EtcdAPI
import HTTP
import JSON
import Testing

@testable import APIServerCore

/// Sections 6 and 12 of `extensions.md`.
@Suite struct `Versions of a custom kind` {
  private typealias Cluster = CRDCluster
  private let cluster = CRDCluster()
  private var harness: APIHarness { cluster.harness }

  /// Returns an object as it is stored.
  private func stored(_ path: String) throws -> JSONValue {
    try JSONValue(
      parsing: try #require(harness.store.keys(under: Bytes("/registry/\(path)")).first).value)
  }

  @Test func `version ordering, deprecation warnings and unserved versions match Kubernetes`()
    throws
  {
    let names = ["v1alpha1", "zed", "v2", "v2beta1", "abc", "v10"]
    let versions = [
      Cluster.version("v1"), Cluster.version("v0", storage: false, ["served": false]),
      Cluster.version("v1beta1", storage: false, ["deprecated": true]),
    ]
    cluster.define(
      "Ver", group: "ver.example",
      versions: versions + names.map { Cluster.version($0, storage: false) })
    let group = cluster.get("/apis/ver.example").json
    #expect(
      group["versions"]?.array?.map { $0["version"] }
        == ["v10", "v2", "v1", "v2beta1", "v1beta1", "v1alpha1", "abc", "zed"])
    #expect(group["preferredVersion"]?["version"] == "v10")
    let old = cluster.create("Ver", "a", as: "ver.example/v1beta1")
    #expect(old.json["apiVersion"] == "ver.example/v1beta1")
    #expect(
      old.fields.values(of: "warning")
        == [#"299 - "ver.example/v1beta1 Ver is deprecated; use ver.example/v10 Ver""#])
    var rows = try RecordedResponses(section: 6)
    for idea in rows.titles where idea.hasPrefix("GET ") {
      let id = harness.begin("GET", String(idea.split(separator: "`")[1]))
      harness.advance(.seconds(1))
      try rows.check(
        idea, #require(harness.server.responses[id] ?? harness.server.completeResponse(id)))
    }
    try rows.check("POST", cluster.create("Ver", "b", as: "ver.example/v0"))
    let dev = ClientCertificate(commonName: "dev", organizations: [])
    try rows.check(
      "unserved", harness.send("GET", Cluster.path("Ver", "ver.example/v0"), user: dev))
    try rows.check("unknown group", harness.send("GET", "/apis/no.example/v1/nopes", user: dev))
    rows.finish()
  }

  @Test func `a placeholder caBundle cannot replace the valid one of a conversion webhook`() {
    func code(setting bundle: Bytes) -> JSONValue? {
      let client: JSONValue = [
        "url": "https://hook.test", "caBundle": .string(Base64.encode(bundle)),
      ]
      let webhook: JSONValue = ["clientConfig": client, "conversionReviewVersions": ["v1"]]
      return cluster.patch(
        Cluster.definitions + "/vers.e.example",
        ["spec": ["conversion": ["strategy": "Webhook", "webhook": webhook]]]
      ).json["code"]
    }
    cluster.define("Ver", versions: [Cluster.version("v1")])
    let authority: Bytes = "-----BEGIN CERTIFICATE-----\nMAA=\n-----END CERTIFICATE-----\n"
    #expect(["\n", authority, "\n", ""].map(code) == [nil, nil, 422, nil])
  }

  @Test func `without a webhook, objects are pruned to the storage version and migrated on update`()
    throws
  {
    let text: JSONValue = ["type": "string"]
    let (narrow, wide) = (Cluster.schema(["a": text]), Cluster.schema(["a": text, "b": text]))
    let versions = [Cluster.version("v1", narrow), Cluster.version("v2", storage: false, wide)]
    cluster.define("Ver", versions: versions)
    let created = cluster.create("Ver", "a", ["spec": ["a": "1", "b": "2"]], as: "e.example/v2")
    #expect(created.json["spec"] == ["a": "1"] && created.fields["warning"] == nil)
    cluster.create("Ver", "left")
    let definition = Cluster.definitions + "/vers.e.example"
    let moved: JSONValue = [
      Cluster.version("v1", storage: false, narrow), Cluster.version("v2", wide),
    ]
    let changed = cluster.patch(definition, ["spec": ["versions": moved]]).json
    #expect(changed["status"]?["storedVersions"] == ["v1", "v2"])
    #expect(try stored("e.example/vers/default/a")["apiVersion"] == "e.example/v1")
    let path = Cluster.path("Ver", "e.example/v2")
    let migrated = cluster.patch(path + "/a", [:]).json
    #expect(try stored("e.example/vers/default/a")["apiVersion"] == "e.example/v2")
    #expect(migrated["metadata"]?["generation"] == 1)
    #expect(cluster.patch(path + "/a", [:]).json == migrated)
    // Kubernetes can neither list nor delete an object of a version that was dropped.
    #expect(
      cluster.patch(definition + "/status", ["status": ["storedVersions": ["v2"]]]).code == 200)
    #expect(
      cluster.patch(definition, ["spec": ["versions": [Cluster.version("v2", wide)]]]).code == 200)
    #expect(cluster.get(path).json["items"]?.array?.count == 2)
    #expect(harness.send("DELETE", path + "/left").code == 200)
  }

  // MARK: - Webhooks

  /// A conversion webhook that records its reviews. Version v1 has `spec.a` where v2 has `spec.b`.
  private final class Webhook {
    var calls: [OutboundCall] = []
    var corrupt: (JSONValue) -> JSONValue = { $0 }

    func respond(_ call: OutboundCall) -> OutboundCall.Outcome {
      calls.append(call)
      let request = (try? JSONValue(parsing: call.body))?["request"]
      let version = request?["desiredAPIVersion"] ?? .null
      let objects = (request?["objects"]?.array ?? []).map { object in
        let spec: JSONValue =
          version == "e.example/v2"
          ? ["b": object["spec"]?["a"] ?? .null] : ["a": object["spec"]?["b"] ?? .null]
        return object.with(["apiVersion": version, "spec": spec])
      }
      let response: JSONValue = [
        "uid": request?["uid"] ?? .null, "result": ["status": "Success"],
        "convertedObjects": .array(objects),
      ]
      let review: JSONValue = ["response": corrupt(response)]
      return .responded(APIResponse(.ok, body: Bytes(review.text())))
    }
  }

  private func defineConverted(_ kind: String) -> Webhook {
    let webhook = Webhook()
    harness.externalServer = webhook.respond
    let text: JSONValue = ["type": "string"]
    let second = Cluster.schema(["b": text]).with(["selectableFields": [["jsonPath": ".spec.b"]]])
    let hook: JSONValue = [
      "clientConfig": ["url": "https://127.0.0.1:9443/convert"], "conversionReviewVersions": ["v1"],
    ]
    cluster.define(
      kind,
      versions: [
        Cluster.version("v1", Cluster.schema(["a": text])),
        Cluster.version("v2", storage: false, second),
      ], spec: ["conversion": ["strategy": "Webhook", "webhook": hook]])
    return webhook
  }

  @Test func `the conversion webhook is called only if the versions differ`() throws {
    let webhook = defineConverted("Cv")
    let (v1, v2) = (Cluster.path("Cv"), Cluster.path("Cv", "e.example/v2"))
    cluster.create("Cv", "a", ["spec": ["a": "1"]])
    #expect(cluster.get(v1).json["items"]?[0]?["spec"] == ["a": "1"] && webhook.calls.isEmpty)
    #expect(cluster.get(v2 + "/a").json["spec"] == ["b": "1"])
    let call = try #require(webhook.calls.first)
    let review = try JSONValue(parsing: call.body)
    #expect(call.target == "/convert?timeout=30s" && review["kind"] == "ConversionReview")
    #expect(review["apiVersion"] == "apiextensions.k8s.io/v1")
    #expect(review["request"]?["objects"]?[0]?["spec"] == ["a": "1"])
    let created = cluster.create("Cv", "b", ["spec": ["b": "2", "zz": 1]], as: "e.example/v2")
    #expect(created.json["spec"] == ["b": "2"] && created.fields.values(of: "warning").count == 1)
    #expect(try stored("e.example/cvs/default/b")["spec"] == ["a": "2"])
    #expect(cluster.patch(v2 + "/a", ["spec": ["b": "3"]]).json["spec"] == ["b": "3"])
    #expect(cluster.get(v1 + "/a").json["spec"] == ["a": "3"])
    #expect(webhook.calls.count == 4)
    let selected = cluster.get(v2 + "?fieldSelector=spec.b=2").json["items"]?.array
    #expect(selected?.map { $0["spec"] } == [["b": "2"]])
    let deleted = harness.send("DELETE", v2).json["items"]?.array
    #expect(deleted?.map { $0["spec"] } == [["b": "3"], ["b": "2"]])
  }

  @Test func `deletion by field selector matches fields in the requested version`() {
    let webhook = defineConverted("Cv")
    let (v1, v2) = (Cluster.path("Cv"), Cluster.path("Cv", "e.example/v2"))
    for number in 100..<250 {
      cluster.create("Cv", "\(number)", ["spec": ["a": number % 70 == 0 ? "old" : "new"]])
    }
    let deleted = harness.send("DELETE", v2 + "?fieldSelector=spec.b=old").json["items"]?.array
    #expect(deleted?.map { $0["metadata"]?["name"] } == ["140", "210"])
    webhook.corrupt = { $0.with(["convertedObjects": []]) }
    #expect(harness.send("DELETE", v2 + "?fieldSelector=spec.b=new").code == 500)
    #expect(cluster.get(v1).json["items"]?.array?.count == 148)
  }

  @Test func `lists and watches convert objects in batches and in order`() {
    let webhook = defineConverted("Cv")
    let v2 = Cluster.path("Cv", "e.example/v2")
    let names = (100..<350).map { "\($0)" }
    for name in names { cluster.create("Cv", name, ["spec": ["a": .string(name)]]) }
    let items = cluster.get(v2).json["items"]?.array ?? []
    #expect(items.map { $0["spec"]?["b"]?.string } == names && webhook.calls.count == 3)
    let all = harness.begin("GET", v2 + "?watch=true")
    let some = harness.begin("GET", v2 + "?watch=true&fieldSelector=spec.b=100")
    cluster.patch(Cluster.path("Cv") + "/100", ["spec": ["a": "x"]])
    harness.send("DELETE", Cluster.path("Cv") + "/101")
    let reported = harness.frames(of: all).map { $0["object"]?["spec"]?["b"]?.string }
    #expect(reported == names + ["x", "101"])
    #expect(harness.frames(of: some).map { $0["type"] } == ["ADDED", "DELETED"])
    webhook.corrupt = { $0.with(["convertedObjects": []]) }
    cluster.create("Cv", "new", ["spec": ["a": "1"]])
    #expect(harness.frames(of: all).last?["type"] == "ERROR" && harness.server.ended.contains(all))
  }

  @Test func `conversion webhook failures get the errors recorded from Kubernetes`() throws {
    var rows = try RecordedResponses(section: 12)
    let failing = defineConverted("Cf")
    failing.corrupt = { $0.with(["result": ["status": "Failed", "message": "cannot convert"]]) }
    cluster.create("Cf", "a", ["spec": ["a": "1"]])
    try rows.check("`result", cluster.get(Cluster.path("Cf", "e.example/v2") + "/a"))
    #expect(failing.calls.count == 1)
    _ = defineConverted("Cd")
    harness.externalServer = { _ in
      .responded(APIResponse(.internalServerError, ["content-type": "application/json"]))
    }
    cluster.create("Cd", "a", ["spec": ["a": "1"]])
    try rows.check("HTTP 500", cluster.get(Cluster.path("Cd", "e.example/v2")))
    rows.finish()
    #expect(cluster.create("Cd", "b", ["spec": ["b": "1"]], as: "e.example/v2").code == 500)
    #expect(cluster.get(Cluster.path("Cd") + "/b").code == 404)
  }

  @Test(
    arguments: [
      ["name": "other"], ["labels": ["a b": "c"]], ["labels": ["a": 1]], ["uid": "other"],
    ] as [JSONValue])
  func `a webhook response that corrupts the metadata is rejected`(change: JSONValue) {
    let webhook = defineConverted("Cv")
    cluster.create("Cv", "a", ["spec": ["a": "1"]])
    webhook.corrupt = { response in
      let object = response["convertedObjects"]?[0] ?? .null
      let corrupted = object.with(["metadata": object["metadata"]?.with(change) ?? .null])
      return response.with(["convertedObjects": [corrupted]])
    }
    #expect(cluster.get(Cluster.path("Cv", "e.example/v2") + "/a").code == 500)
  }
}
