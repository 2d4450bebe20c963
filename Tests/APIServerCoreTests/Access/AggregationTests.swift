import Base
import HTTP
import JSON
import Testing

@testable import APIServerCore

@Suite final class `Extension APIs` {
  private let scenario = RBACScenario()
  private var harness: APIHarness { scenario.harness }
  private var isDown = false
  private let resources: JSONValue = [
    ["name": "fish", "singularName": "fish", "namespaced": true, "kind": "Fish", "verbs": ["get"]],
    ["name": "fish/scale", "group": "autoscaling", "version": "v1", "kind": "Scale", "verbs": [1]],
  ]

  private static let services = "/apis/apiregistration.k8s.io/v1/apiservices"
  private static let fish = "/apis/sea.example/v1/namespaces/w/fish"
  private static let merge: HeaderFields = ["content-type": "application/merge-patch+json"]

  init() {
    harness.externalServer = { [unowned self] call in
      guard !isDown else { return .failed("connection refused") }
      let address: JSONValue = ["serverRelativeURL": "https://elsewhere.example/doc?hash=H"]
      let body: JSONValue =
        call.target == "/openapi/v3"
        ? ["paths": ["apis/sea.example/v1": address]] : ["resources": resources]
      return .responded(APIResponse(.ok, body: Bytes(body.text())))
    }
  }

  private func register(_ group: String = "sea.example", _ version: String = "v1") {
    scenario.create(
      Self.services,
      [
        "kind": "APIService", "metadata": ["name": .string("\(version).\(group)")],
        "spec": [
          "group": .string(group), "version": .string(version), "groupPriorityMinimum": 100,
          "versionPriority": 10, "service": ["namespace": "w", "name": "sea"], "caBundle": "Q0E=",
        ],
      ])
  }

  private func createService() {
    scenario.create(
      "/api/v1/namespaces/w/services",
      ["kind": "Service", "metadata": ["name": "sea"], "spec": ["ports": [["port": 443]]]])
  }

  private func createEndpoints() {
    scenario.create(
      "/api/v1/namespaces/w/endpoints",
      [
        "kind": "Endpoints", "metadata": ["name": "sea"],
        "subsets": [["addresses": [["ip": "10.244.0.9"]], "ports": [["port": 8443]]]],
      ])
  }

  private func serve() {
    createService()
    createEndpoints()
    register()
  }

  private func condition(_ name: String = "v1.sea.example") -> JSONValue? {
    harness.send("GET", "\(Self.services)/\(name)").json["status"]?["conditions"]?[0]
  }

  private func delegated(
    _ path: String, user: ClientCertificate? = .administrator, fields: HeaderFields = [:]
  ) -> ExtensionServerRequest? {
    let id = harness.begin("GET", path, user: user, fields: fields)
    return harness.server.delegated[id]
  }

  private func aggregatedVersions(of group: JSONValue) -> JSONValue? {
    let accept: Bytes = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"
    let groups = harness.send("GET", "/apis", fields: ["accept": accept]).json["items"]?.array
    return groups?.first { $0["metadata"]?["name"] == group }?["versions"]
  }

  @Test func `an extension API is available only if its Service and server are`() {
    harness.startServer()
    register()
    #expect(condition()?["message"] == #"service/sea in "w" is not present"#)
    #expect(harness.send("GET", Self.fish).code == 503)
    createService()
    #expect(condition()?["reason"] == "EndpointsNotFound")
    createEndpoints()
    #expect(condition()?["status"] == "True" && condition()?["reason"] == "Passed")
    let revision = harness.store.revision
    harness.advance(.seconds(60))
    #expect(harness.store.revision == revision)
    isDown = true
    harness.advance(ExtensionAPIs.interval)
    #expect(condition()?["status"] == "False" && condition()?["reason"] == "FailedDiscoveryCheck")
    #expect(harness.send("GET", Self.fish).code == 503)
    isDown = false
    harness.advance(ExtensionAPIs.interval)
    #expect(condition()?["status"] == "True" && delegated(Self.fish) != nil)
  }

  @Test
  func `an extension server gets the authenticated identity, not client-set identity headers`()
    throws
  {
    serve()
    let call = try #require(
      delegated(
        Self.fish + "?watch=1",
        fields: [
          "impersonate-user": "bob", "impersonate-group": "system:masters", "impersonate-uid": "7",
          "impersonate-extra-a%2fb": "c", "x-remote-user": "root", "x_remote_group": "gods",
          "x-remote-extra-scope": "all", "authorization": "Basic secret", "accept": "text/plain",
        ]))
    #expect(call.verifiesServer && call.call.caBundle == "CA")
    #expect(call.call.host == "sea.w.svc" && call.call.address == "10.244.0.9")
    #expect(call.call.port == 8443 && call.call.target == Self.fish + "?watch=1")
    #expect(
      call.call.fields.filter { !$0.name.hasPrefix("x-forwarded-") }.map {
        "\($0.name) \($0.value)"
      }
        == [
          "accept text/plain", "x-remote-user bob", "x-remote-group system:masters",
          "x-remote-group system:authenticated", "x-remote-uid 7", "x-remote-extra-a%2fb c",
        ])
  }

  @Test func `unauthorized or ambiguous requests are not forwarded`() {
    serve()
    #expect(scenario.code(.alice, "GET", Self.fish) == 403)
    #expect(scenario.code(.administrator, "GET", Self.fish + "/../../v/fish") == 400)
    #expect(scenario.code(.administrator, "GET", Self.fish + "/a%2Fb") == 400)
    for name in ["a\r\nx-remote-group: b", " padded"] {
      let user = ClientCertificate(commonName: name, organizations: ["system:masters"])
      #expect(scenario.code(user, "GET", Self.fish) == 400)
    }
  }

  @Test func `an extension API is in every discovery format until it is deleted`() throws {
    let before = harness.send("GET", "/apis")
    serve()
    register("sea.example", "v2beta1")
    let tag = try #require(before.fields["etag"])
    let groups = harness.send("GET", "/apis", fields: ["if-none-match": tag])
    let names = groups.json["groups"]?.array?.last?["versions"]?.array?.map { $0["version"] }
    #expect(names == ["v1", "v2beta1"])
    #expect(groups.json["groups"]?.array?.dropLast() == before.json["groups"]?.array?[...])
    let newTag = try #require(groups.fields["etag"])
    #expect(harness.send("GET", "/apis", fields: ["if-none-match": newTag]).code == 304)
    #expect(harness.send("GET", "/apis/sea.example").json["preferredVersion"]?["version"] == "v1")
    let scale: JSONValue = ["group": "autoscaling", "version": "v1", "kind": "Scale"]
    let fish: JSONValue = [
      "resource": "fish", "scope": "Namespaced", "singularResource": "fish", "verbs": ["get"],
      "responseKind": ["group": "sea.example", "version": "v1", "kind": "Fish"],
      "subresources": [["subresource": "scale", "responseKind": scale, "verbs": []]],
    ]
    #expect(aggregatedVersions(of: "sea.example")?[0]?["resources"] == [fish])
    let paths = harness.send("GET", "/openapi/v3").json["paths"]
    #expect(
      paths?["apis/sea.example/v1"] == [
        "serverRelativeURL": "/openapi/v3/apis/sea.example/v1?hash=H"
      ])
    #expect(delegated("/openapi/v3/apis/sea.example/v1?hash=H") != nil)
    for version in ["v1", "v2beta1"] {
      harness.send("DELETE", "\(Self.services)/\(version).sea.example")
    }
    #expect(harness.send("GET", "/apis").body == before.body)
    #expect(harness.send("GET", Self.fish).code == 404)
  }

  @Test func `an unavailable extension API is Stale in discovery and does not affect other groups`()
  {
    serve()
    isDown = true
    harness.advance(ExtensionAPIs.interval)
    #expect(aggregatedVersions(of: "sea.example")?[0]?["freshness"] == "Stale")
    #expect(aggregatedVersions(of: "apps")?[0]?["freshness"] == "Current")
    let paths = harness.send("GET", "/openapi/v3").json["paths"]
    #expect(paths?["apis/sea.example/v1"] == nil && paths?["apis/apps/v1"] != nil)
    #expect(harness.send("GET", "/readyz").code == 200)
  }

  @Test func `an extension API can replace built-in metrics but no other built-in group`() {
    let (nodes, name) = ("/apis/metrics.k8s.io/v1beta1/nodes", "v1beta1.metrics.k8s.io")
    serve()
    register("metrics.k8s.io", "v1beta1")
    register("apps", "v1")
    #expect(delegated(nodes) != nil)
    #expect(aggregatedVersions(of: "metrics.k8s.io")?.array?.count == 1)
    #expect(aggregatedVersions(of: "metrics.k8s.io")?[0]?["resources"]?[0]?["resource"] == "fish")
    #expect(harness.send("GET", "/apis/apps/v1/deployments").code == 200)
    harness.send(
      "PATCH", "\(Self.services)/\(name)", fields: Self.merge,
      body: ["spec": ["service": nil, "caBundle": nil]])
    #expect(harness.send("GET", nodes).json["kind"] == "NodeMetricsList")
    #expect(condition(name)?["reason"] == "Local")
  }
}
