import Base
import HTTP
import JSON
import Objects
import ReconcilerKit
import Registry
import Schemas
import Testing

@testable import APIServerCore

@Suite struct `The admission of custom objects` {
  private typealias Scenario = WebhookScenario
  private typealias Reviews = `The reviews that webhooks get`
  private let scenario: Scenario
  private static let path = CRDCluster.path("Hk")

  init() throws { scenario = try Scenario() }

  private func define(_ versions: JSONValue..., conversion: JSONValue = .null) {
    let spec: JSONValue = [
      "group": "e.example", "scope": "Namespaced", "names": ["plural": "hks", "kind": "Hk"],
      "versions": .array(versions),
    ]
    scenario.create(
      CRDCluster.definitions,
      [
        "metadata": ["name": "hks.e.example"],
        "spec": Scenario.merged(spec, ["conversion": conversion]),
      ])
  }

  private static func object(_ spec: JSONValue) -> JSONValue {
    CRDCluster.object("Hk", "h", ["spec": spec])
  }

  @Test func `webhooks receive CRD, scale and status requests as in Kubernetes`() throws {
    scenario.validating(Scenario.webhook(["rules": Scenario.rules("*", "hks/*")]))
    let scale: JSONValue = [
      "specReplicasPath": ".spec.replicas", "statusReplicasPath": ".status.replicas",
    ]
    define(CRDCluster.version("v1", ["subresources": ["status": [:], "scale": scale]]))
    #expect(scenario.calls.first?.request["kind"]?["kind"] == "CustomResourceDefinition")
    scenario.create(Self.path, Self.object(["replicas": 1]))
    scenario.send(
      "PATCH", Self.path + "/h/scale", ["spec": ["replicas": 2]], fields: Scenario.merge)
    #expect(scenario.calls.map { $0.request["kind"]?["kind"] } == ["Scale"])
    #expect(scenario.calls.first?.request["object"]?["spec"] == ["replicas": 2])
    scenario.send(
      "PATCH", Self.path + "/h/status", ["status": ["replicas": 2]], fields: Scenario.merge)
    let recorded = try Reviews.recorded("patch of hks/h/status")
    #expect(scenario.calls.map { Reviews.trimmed($0.request) } == [recorded])
  }

  @Test func `fields that a webhook's patch adds are pruned and defaulted`() {
    let inner: JSONValue = [
      "type": "object", "properties": ["n": ["type": "integer", "default": 3]],
    ]
    define(CRDCluster.version("v1", CRDCluster.schema(["inner": inner])))
    scenario.mutating(Scenario.webhook(["rules": Scenario.rules("hks")]))
    scenario.respond = { _, _ in
      Scenario.patching(["op": "add", "path": "/spec/inner", "value": ["zz": 1]])
    }
    #expect(scenario.send("POST", Self.path, Self.object([:])).json["spec"] == ["inner": ["n": 3]])
  }

  @Test(
    arguments: [
      ("labels", ["a": 1]), ("finalizers", "f"), ("ownerReferences", [["controller": "yes"]]),
      ("managedFields", [["time": "never"]]),
    ] as [(String, JSONValue)])
  func `a patch whose metadata cannot be decoded is rejected`(field: String, value: JSONValue) {
    define(CRDCluster.version("v1"))
    scenario.mutating(Scenario.webhook(["rules": Scenario.rules("hks")]))
    scenario.respond = { _, _ in
      Scenario.patching(["op": "add", "path": .string("/metadata/\(field)"), "value": value])
    }
    #expect(scenario.send("POST", Self.path, Self.object([:])).code == 500)
    #expect(scenario.send("GET", Self.path + "/h").code == 404)
  }

  @Test func `a policy can use custom objects as params`() {
    define(CRDCluster.version("v1"))
    scenario.create(Self.path, Self.object(["max": 1]))
    scenario.enforce(
      [
        "paramKind": ["apiVersion": "e.example/v1", "kind": "Hk"],
        "validations": [["expression": "size(object.data) <= params.spec.max"]],
      ], ["paramRef": ["name": "h", "parameterNotFoundAction": "Deny"]])
    #expect(
      scenario.send("POST", Scenario.maps, Scenario.map(data: ["a": "", "b": ""])).code == 422)
    #expect(scenario.createMap().code == 201)
  }

  @Test func `objects are converted to and from the version that a webhook requests`() {
    let client: JSONValue = ["url": "https://127.0.0.1:9443/convert"]
    define(
      CRDCluster.version("v1"), CRDCluster.version("v2", storage: false),
      conversion: [
        "strategy": "Webhook",
        "webhook": ["clientConfig": client, "conversionReviewVersions": ["v1"]],
      ])
    scenario.mutating(Scenario.webhook(["rules": Scenario.rules("hks", versions: ["v2"])]))
    scenario.outcome = { request in
      var (group, kind) = ("admission", "AdmissionReview")
      var response = Scenario.patching(["op": "replace", "path": "/spec/new", "value": "patched"])
      if let object = request["objects"]?.array?.first, let version = request["desiredAPIVersion"] {
        let value = object["spec"]?["old"] ?? object["spec"]?["new"] ?? .null
        let spec: JSONValue = version == "e.example/v2" ? ["new": value] : ["old": value]
        (group, kind) = ("apiextensions", "ConversionReview")
        response = [
          "result": ["status": "Success"],
          "convertedObjects": [object.with(["apiVersion": version, "spec": spec])],
        ]
      }
      return Scenario.jsonOutcome([
        "apiVersion": .string("\(group).k8s.io/v1"), "kind": .string(kind),
        "response": response.with(["uid": request["uid"] ?? .null]),
      ])
    }
    #expect(
      scenario.send("POST", Self.path, Self.object(["old": "sent"])).json["spec"] == [
        "old": "patched"
      ]
    )
    #expect(scenario.paths == ["/convert", "/allow", "/convert"])
    #expect(scenario.calls.dropFirst().first?.request["object"]?["spec"] == ["new": "sent"])
  }

  @Test func `a controller can delegate admission of custom objects to the API server`() throws {
    define(CRDCluster.version("v1", ["subresources": ["status": [:]]]))
    scenario.create(Self.path, Self.object([:]))
    scenario.validating(Scenario.webhook(["rules": Scenario.rules("hks/*")]))
    let view = scenario.server.core.cache.view
    let kind = try #require(view.types.customKinds.first)
    let stored = try #require(view.objects(kind).first)
    var changed = stored.json
    changed["status"] = ["seen": true]
    var other = try #require(Self.object([:]).object)
    other["metadata"] = ["name": "other", "namespace": "default"]
    let intents: [WriteIntent] = [
      .create(kind, other), .updateStatus(from: stored, to: changed),
      .delete(stored, DeleteOptions()),
    ]
    let named: JSONValue = ["group": "e.example", "version": "v1", "kind": "Hk"]
    for intent in intents {
      let step = DelegatedAdmissionRequest(
        WriteStep([intent]), of: ObjectRegistry(writer: "w"), manager: nil)
      let response = scenario.send(
        "POST", DelegatedAdmissionRequest.path, try? JSONValue(parsing: step.body))
      #expect(response.json["writes"]?.array?.count == 1, "\(response.body)")
      #expect(scenario.calls.map { $0.request["kind"] } == [named])
    }
  }
}
