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
  private typealias Story = ExtensionStory
  private typealias Reviews = `The reviews that webhooks get`
  private let story: Story
  private static let path = DefinedCluster.path("Hk")

  init() throws { story = try Story() }

  private func define(_ versions: JSONValue..., conversion: JSONValue = .null) {
    let spec: JSONValue = [
      "group": "e.example", "scope": "Namespaced", "names": ["plural": "hks", "kind": "Hk"],
      "versions": .array(versions),
    ]
    story.make(
      DefinedCluster.definitions,
      [
        "metadata": ["name": "hks.e.example"],
        "spec": Story.merged(spec, ["conversion": conversion]),
      ])
  }

  private static func object(_ spec: JSONValue) -> JSONValue {
    DefinedCluster.object("Hk", "h", ["spec": spec])
  }

  @Test func `shows the definition, a Scale and a status as Kubernetes did`() throws {
    story.validating(Story.webhook(["rules": Story.rules("*", "hks/*")]))
    let scale: JSONValue = [
      "specReplicasPath": ".spec.replicas", "statusReplicasPath": ".status.replicas",
    ]
    define(DefinedCluster.version("v1", ["subresources": ["status": [:], "scale": scale]]))
    #expect(story.calls.first?.request["kind"]?["kind"] == "CustomResourceDefinition")
    story.make(Self.path, Self.object(["replicas": 1]))
    story.send("PATCH", Self.path + "/h/scale", ["spec": ["replicas": 2]], fields: Story.merge)
    #expect(story.calls.map { $0.request["kind"]?["kind"] } == ["Scale"])
    #expect(story.calls.first?.request["object"]?["spec"] == ["replicas": 2])
    story.send("PATCH", Self.path + "/h/status", ["status": ["replicas": 2]], fields: Story.merge)
    let recorded = try Reviews.recorded("patch of hks/h/status")
    #expect(story.calls.map { Reviews.trimmed($0.request) } == [recorded])
  }

  @Test func `prunes and defaults what a patch has added`() {
    let inner: JSONValue = [
      "type": "object", "properties": ["n": ["type": "integer", "default": 3]],
    ]
    define(DefinedCluster.version("v1", DefinedCluster.schema(["inner": inner])))
    story.mutating(Story.webhook(["rules": Story.rules("hks")]))
    story.respond = { _, _ in
      Story.patching(["op": "add", "path": "/spec/inner", "value": ["zz": 1]])
    }
    #expect(story.send("POST", Self.path, Self.object([:])).json["spec"] == ["inner": ["n": 3]])
  }

  @Test(
    arguments: [
      ("labels", ["a": 1]), ("finalizers", "f"), ("ownerReferences", [["controller": "yes"]]),
      ("managedFields", [["time": "never"]]),
    ] as [(String, JSONValue)])
  func `refuses a patch whose metadata cannot be decoded`(field: String, value: JSONValue) {
    define(DefinedCluster.version("v1"))
    story.mutating(Story.webhook(["rules": Story.rules("hks")]))
    story.respond = { _, _ in
      Story.patching(["op": "add", "path": .string("/metadata/\(field)"), "value": value])
    }
    #expect(story.send("POST", Self.path, Self.object([:])).code == 500)
    #expect(story.send("GET", Self.path + "/h").code == 404)
  }

  @Test func `takes them as params`() {
    define(DefinedCluster.version("v1"))
    story.make(Self.path, Self.object(["max": 1]))
    story.enforce(
      [
        "paramKind": ["apiVersion": "e.example/v1", "kind": "Hk"],
        "validations": [["expression": "size(object.data) <= params.spec.max"]],
      ], ["paramRef": ["name": "h", "parameterNotFoundAction": "Deny"]])
    #expect(story.send("POST", Story.maps, Story.map(data: ["a": "", "b": ""])).code == 422)
    #expect(story.createMap().code == 201)
  }

  @Test func `has them converted for a webhook that speaks another version, and back`() {
    let client: JSONValue = ["url": "https://127.0.0.1:9443/convert"]
    define(
      DefinedCluster.version("v1"), DefinedCluster.version("v2", storage: false),
      conversion: [
        "strategy": "Webhook",
        "webhook": ["clientConfig": client, "conversionReviewVersions": ["v1"]],
      ])
    story.mutating(Story.webhook(["rules": Story.rules("hks", versions: ["v2"])]))
    story.outcome = { request in
      var (group, kind) = ("admission", "AdmissionReview")
      var response = Story.patching(["op": "replace", "path": "/spec/new", "value": "patched"])
      if let object = request["objects"]?.array?.first, let version = request["desiredAPIVersion"] {
        let value = object["spec"]?["old"] ?? object["spec"]?["new"] ?? .null
        let spec: JSONValue = version == "e.example/v2" ? ["new": value] : ["old": value]
        (group, kind) = ("apiextensions", "ConversionReview")
        response = [
          "result": ["status": "Success"],
          "convertedObjects": [object.with(["apiVersion": version, "spec": spec])],
        ]
      }
      return Story.answered([
        "apiVersion": .string("\(group).k8s.io/v1"), "kind": .string(kind),
        "response": response.with(["uid": request["uid"] ?? .null]),
      ])
    }
    #expect(
      story.send("POST", Self.path, Self.object(["old": "sent"])).json["spec"] == ["old": "patched"]
    )
    #expect(story.paths == ["/convert", "/allow", "/convert"])
    #expect(story.calls.dropFirst().first?.request["object"]?["spec"] == ["new": "sent"])
  }

  @Test func `is asked for by reconcilers as for any kind`() throws {
    define(DefinedCluster.version("v1", ["subresources": ["status": [:]]]))
    story.make(Self.path, Self.object([:]))
    story.validating(Story.webhook(["rules": Story.rules("hks/*")]))
    let view = story.server.core.cache.view
    let kind = try #require(view.types.customKinds.first)
    let stored = try #require(view.objects(kind).first)
    var changed = stored.json
    changed["status"] = ["seen": true]
    var other = try #require(Self.object([:]).object)
    other["metadata"] = ["name": "other", "namespace": "default"]
    let intents: [Intent] = [
      .create(kind, other), .updateStatus(from: stored, to: changed),
      .delete(stored, DeleteOptions()),
    ]
    let named: JSONValue = ["group": "e.example", "version": "v1", "kind": "Hk"]
    for intent in intents {
      let step = DelegatedStep(Step([intent]), of: ObjectRegistry(writer: "w"), manager: nil)
      let answer = story.send("POST", DelegatedStep.path, try? JSONValue(parsing: step.body))
      #expect(answer.json["writes"]?.array?.count == 1, "\(answer.body)")
      #expect(story.calls.map { $0.request["kind"] } == [named])
    }
  }
}
