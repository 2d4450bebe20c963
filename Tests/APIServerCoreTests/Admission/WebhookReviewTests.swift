import Base
import Foundation
import HTTP
import JSON
import Testing

@testable import APIServerCore

/// Compares the reviews that webhooks receive with those in section 11 of
/// `Fixtures/registry/extensions.md`.
@Suite struct `The reviews that webhooks get` {
  private typealias Scenario = WebhookScenario
  private let scenario: Scenario
  private static let deployments = "/apis/apps/v1/namespaces/default/deployments"

  init() throws {
    scenario = try Scenario()
    scenario.create(Scenario.pods, Scenario.pod)
    let template: JSONValue = [
      "metadata": ["labels": ["a": "b"]], "spec": Scenario.pod["spec"] ?? .null,
    ]
    let spec: JSONValue = ["selector": ["matchLabels": ["a": "b"]], "template": template]
    scenario.create(Self.deployments, ["metadata": ["name": "d"], "spec": spec])
    scenario.validating(Scenario.webhook(["rules": Scenario.rules("*/*")]))
  }

  /// Sends a request, and returns the single review that it causes.
  private func review(
    _ method: String, _ target: String, _ body: JSONValue? = nil,
    source: SourceLocation = #_sourceLocation
  ) -> JSONValue {
    let response = scenario.send(
      method, target, body, fields: method == "PATCH" ? Scenario.merge : [:])
    #expect(scenario.calls.count == 1, "\(response.body)", sourceLocation: source)
    return scenario.calls.first?.request ?? .null
  }

  /// Checks the members that a row of the table of differences quotes, in the review or in its
  /// object. The caller checks the row's prose.
  private func expectQuotes(of title: String, in request: JSONValue?) throws {
    for quote in try RecordedTable.consumeRow(title, inSection: 11).quotes(0)
    where quote.hasPrefix("\"") {
      let text = quote.replacing("…", with: #""apiVersion":"meta.k8s.io/v1""#)
      for member in try JSONValue(parsing: Bytes("{\(text)}")).object?.members ?? [] {
        let found = request?[member.name] ?? request?["object"]?[member.name]
        #expect(found == .some(member.value), "\(title): \(member.name)")
      }
    }
  }

  /// Removes the fields that the recording omits or that differ between runs.
  static func trimmed(_ request: JSONValue) -> JSONValue {
    var json = Scenario.merged(request, ["uid": .null, "userInfo": .null]).object ?? JSONObject()
    for side in ["object", "oldObject"] {
      guard var object = json[side]?.object, let meta = object["metadata"] else { continue }
      let version: JSONValue = meta["resourceVersion"] == nil ? .null : "some"
      object["metadata"] = Scenario.merged(
        meta,
        [
          "uid": .null, "creationTimestamp": .null, "managedFields": .null,
          "resourceVersion": version,
        ])
      json[side] = .object(object)
    }
    return .object(json)
  }

  /// Returns the review on the line below a title.
  static func recorded(_ title: String) throws -> JSONValue {
    let page = try String(decoding: RecordedTable.data("extensions.md"), as: UTF8.self)
    let lines = page.split(separator: "\n")
    let position = try #require(lines.firstIndex { $0 == title })
    return trimmed(try JSONValue(parsing: Bytes(String(lines[position + 1]))))
  }

  @Test func `reviews match those recorded from Kubernetes`() throws {
    scenario.createMap()
    let reviews = [
      "create, dryRun=All": review("POST", Scenario.maps + "?dryRun=All", Scenario.map("c2")),
      "PUT": review("PUT", Scenario.maps + "/c", Scenario.map(data: ["k": "w"])),
      "patch of deployments/d/scale to 0":
        review("PATCH", Self.deployments + "/d/scale", ["spec": ["replicas": 0]]),
    ]
    for (title, request) in reviews { #expect(try Self.trimmed(request) == Self.recorded(title)) }
    for idea in ["create, dryRun=All", "PUT"] { try expectQuotes(of: idea, in: reviews[idea]) }
    try expectQuotes(of: "/scale", in: reviews["patch of deployments/d/scale to 0"])
    for field in ["uid", "resourceVersion"] {
      let values = ["object", "oldObject"].map { reviews["PUT"]?[$0]?["metadata"]?[field] }
      #expect(values[0] != nil && values[0] == values[1])
    }
    scenario.send("PUT", Scenario.maps + "/c", Scenario.map(data: ["k": "z"]))
    let deletion = review("DELETE", Scenario.maps + "/c", ["propagationPolicy": "Background"])
    #expect(try Self.trimmed(deletion) == Self.recorded("delete"))
    try expectQuotes(of: "delete", in: deletion)
  }

  @Test func `a review has Kubernetes' headers and shows the object as it is then stored`() throws {
    let created = scenario.send("POST", Scenario.maps, ["metadata": ["generateName": "g-"]]).json
    let (call, request) = try #require(scenario.calls.first)
    try expectQuotes(of: "create with generateName", in: request)
    #expect(call.method == "POST" && call.url == "https://127.0.0.1:9443/allow?timeout=2s")
    #expect(
      call.fields == [
        "content-type": "application/json", "accept": "application/json, */*",
        "user-agent": "kube-apiserver-admission",
      ])
    let user: JSONValue = [
      "username": "admin", "groups": ["system:masters", "system:authenticated"],
      "extra": ["authentication.kubernetes.io/credential-id": ["X509SHA256=0a1b"]],
    ]
    #expect(request["userInfo"] == user && request["name"] == created["metadata"]?["name"])
    #expect(
      request["object"]?["metadata"]
        == Scenario.merged(created["metadata"] ?? .null, ["resourceVersion": .null]))
    #expect(request["options"] == ["kind": "CreateOptions", "apiVersion": "meta.k8s.io/v1"])
  }

  @Test func `a patch is reviewed as an update even if it changes nothing`() throws {
    scenario.createMap()
    let request = review("PATCH", Scenario.maps + "/c", [:])
    #expect(request["operation"] == "UPDATE" && request["options"]?["kind"] == "UpdateOptions")
    #expect(request["object"] == request["oldObject"])
    try expectQuotes(of: "any patch", in: request)
  }

  @Test func `an apply that creates an object is reviewed as a create`() throws {
    scenario.send(
      "PATCH", Scenario.maps + "/c?fieldManager=m",
      Scenario.merged(Scenario.map(), ["apiVersion": "v1", "kind": "ConfigMap"]),
      fields: ["content-type": "application/apply-patch+yaml"])
    #expect(scenario.calls.map { $0.request["operation"] } == ["CREATE"])
    try expectQuotes(of: "server-side apply that creates", in: scenario.calls.first?.request)
  }

  @Test(arguments: ["", "?dryRun=All"])
  func `deleting a collection sends one review per object, without a name`(query: String) throws {
    scenario.create(Scenario.maps, ["metadata": ["name": "a", "finalizers": ["e.example/hold"]]])
    scenario.createMap()
    #expect(scenario.send("DELETE", Scenario.maps + query).code == 200)
    #expect(scenario.calls.map { $0.request["oldObject"]?["metadata"]?["name"] } == ["a", "c"])
    #expect(
      scenario.calls.allSatisfy { $0.request["name"] == nil && $0.request["operation"] == "DELETE" }
    )
    try expectQuotes(of: "deletecollection", in: scenario.calls.first?.request)
  }

  @Test func `a status review shows the stored spec`() throws {
    let patch: JSONValue = ["spec": ["replicas": 7], "status": ["replicas": 2]]
    let request = review("PATCH", Self.deployments + "/d/status", patch)
    try expectQuotes(of: "/status", in: request)
    #expect(request["kind"]?["kind"] == "Deployment")
    #expect(
      request["object"]?["spec"]?["replicas"] == 1 && request["object"]?["status"]?["replicas"] == 2
    )
  }

  @Test func `the review of a binding, eviction or token request contains the posted kind`() throws
  {
    scenario.create("/api/v1/namespaces/default/serviceaccounts", ["metadata": ["name": "p"]])
    let named: JSONValue = ["metadata": ["name": "p"]]
    let posts: [(String, JSONValue, group: JSONValue, kind: JSONValue)] = [
      ("pods/p/binding", Scenario.merged(named, ["target": ["name": "n1"]]), "", "Binding"),
      ("pods/p/eviction", named, "policy", "Eviction"),
      ("serviceaccounts/p/token", [:], "authentication.k8s.io", "TokenRequest"),
    ]
    for (path, body, group, kind) in posts {
      let request = review("POST", "/api/v1/namespaces/default/" + path, body)
      #expect(request["kind"] == ["group": group, "version": "v1", "kind": kind])
      #expect(request["operation"] == "CREATE" && request["name"] == "p")
      #expect(request["subResource"]?.string == path.split(separator: "/").last.map(String.init))
      try expectQuotes(of: path.replacing("/p/", with: "/"), in: request)
    }
    #expect(scenario.calls.first?.request["object"]?["spec"]?["expirationSeconds"] == 3600)
  }

  @Test func `the review of an exec request contains PodExecOptions`() throws {
    let request = review("POST", Scenario.pods + "/p/exec?command=ls&stdout=true")
    try expectQuotes(of: "pods/exec", in: request)
    #expect(request["kind"] == ["group": "", "version": "v1", "kind": "PodExecOptions"])
  }

  @Test func `a Namespace's review has its own name as the namespace`() throws {
    let request = review("POST", "/api/v1/namespaces", ["metadata": ["name": "n"]])
    #expect(request["namespace"] == "n")
    try expectQuotes(of: "namespace", in: request)
  }

  @Test
  func `a review uses the API version in the webhook's rules, and its patch is converted back`()
    throws
  {
    scenario.mutating(
      Scenario.webhook(
        ["rules": Scenario.rules("horizontalpodautoscalers", versions: ["v1"])], path: "/v1"),
      Scenario.webhook(
        [
          "name": "exact.e.example", "matchPolicy": "Exact",
          "rules": Scenario.rules("horizontalpodautoscalers", versions: ["v1"]),
        ], path: "/exact"))
    scenario.respond = { path, _ in
      path == "/v1"
        ? Scenario.patching([
          "op": "add", "path": "/spec/targetCPUUtilizationPercentage", "value": 33,
        ])
        : ["allowed": true]
    }
    let spec: JSONValue = [
      "maxReplicas": 2,
      "scaleTargetRef": ["apiVersion": "apps/v1", "kind": "Deployment", "name": "d"],
    ]
    let created = scenario.send(
      "POST", "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers",
      ["metadata": ["name": "h"], "spec": spec]
    ).json
    #expect(scenario.paths == ["/v1", "/allow"])
    let request = try #require(scenario.calls.first?.request)
    try expectQuotes(of: "autoscaling/v2 object, rule for v1, matchPolicy Equivalent", in: request)
    let versions = ["kind", "resource", "requestKind", "requestResource"].map {
      request[$0]?["version"]
    }
    #expect(
      versions == ["v1", "v1", "v2", "v2"] && request["object"]?["apiVersion"] == "autoscaling/v1")
    #expect(
      created["spec"]?["metrics"]?.array?.first?["resource"]?["target"]?["averageUtilization"] == 33
    )
  }

  @Test func `webhooks see events, leases and access reviews, but not reads or admission config`() {
    let event: JSONValue = ["metadata": ["name": "e"], "involvedObject": ["namespace": "default"]]
    _ = review("POST", "/api/v1/namespaces/default/events", event)
    _ = review(
      "POST", "/apis/coordination.k8s.io/v1/namespaces/default/leases", ["metadata": ["name": "l"]])
    let question: JSONValue = ["spec": ["user": "u", "resourceAttributes": ["verb": "get"]]]
    _ = review("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", question)
    let unseen: [() -> APIResponse] = [
      { scenario.send("GET", Scenario.pods) }, { scenario.policy([:]) }, { scenario.binding() },
      { scenario.send("DELETE", Scenario.group + "/validatingwebhookconfigurations/v") },
    ]
    for send in unseen { #expect(send().code < 300 && scenario.calls.isEmpty) }
  }
}
