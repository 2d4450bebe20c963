import Base
import HTTP
import JSON
import Objects
import Testing

@testable import APIServerCore

/// Tests the paths that do not serve stored objects, against kube-apiserver 1.33's behavior.
@Suite struct `Legacy and auxiliary paths` {
  // MARK: - Legacy watch paths

  @Test func `a legacy watch path sends the same events as a watch query`() {
    let harness = APIHarness()
    for name in ["w", "v"] {
      harness.send(
        "POST", "/api/v1/namespaces",
        body: ["kind": "Namespace", "metadata": ["name": .string(name)]])
    }
    let all = harness.begin("GET", "/api/v1/watch/configmaps")
    let space = harness.begin("GET", "/api/v1/watch/namespaces/w/configmaps")
    let one = harness.begin("GET", "/api/v1/watch/namespaces/w/configmaps/b?resourceVersion=0")
    let query = harness.begin("GET", "/api/v1/configmaps?watch=True")
    for (namespace, name) in [("w", "a"), ("w", "b"), ("v", "b")] {
      harness.send(
        "POST", "/api/v1/namespaces/\(namespace)/configmaps",
        body: ["kind": "ConfigMap", "metadata": ["name": .string(name)]])
    }
    func names(_ id: RequestID) -> [String] {
      harness.frames(of: id).map {
        let meta = $0["object"]?["metadata"]
        return "\($0["type"]?.string ?? "") \(meta?["namespace"]?.string ?? "")/"
          + (meta?["name"]?.string ?? "")
      }
    }
    #expect(names(all) == ["ADDED w/a", "ADDED w/b", "ADDED v/b"])
    #expect(names(query) == names(all))
    #expect(names(space) == ["ADDED w/a", "ADDED w/b"])
    #expect(names(one) == ["ADDED w/b"])
  }

  @Test func `a legacy watch of one object rejects a selector for another name`() {
    let harness = APIHarness()
    let path = "/api/v1/watch/namespaces/default"
    let response = harness.send("GET", path + "?fieldSelector=metadata.name%3Dother")
    #expect(response.code == 400)
    #expect(
      response.json["message"] == "fieldSelector metadata.name doesn't match requested name")
    #expect(harness.send("POST", path).code == 405)
    #expect(harness.send("GET", "/api/v1/watch/pods/nowhere").code == 404)
    #expect(harness.send("GET", "/api/v1/watch/nothings").code == 404)
  }

  // MARK: - Components

  private func components() -> APIHarness {
    let harness = APIHarness()
    harness.store.put("/election/scheduler/0000000000000001", "scheduler-1")
    return harness
  }

  @Test func `a ComponentStatus is healthy while an instance takes part in leader election`() {
    let harness = components()
    let list = harness.send("GET", "/api/v1/componentstatuses")
    #expect(list.json["kind"] == "ComponentStatusList" && list.json["metadata"] == [:])
    #expect(list.fields["warning"] == #"299 - "v1 ComponentStatus is deprecated in v1.19+""#)
    #expect(
      list.json["items"]
        == [
          Self.component("scheduler", "True", "ok"),
          Self.component("controller-manager", "False", "no instance has joined leader election"),
          Self.component("etcd-0", "True", "ok"),
        ])
    harness.store.put("/election/deployment/0000000000000002", "controller-manager-2")
    let one = harness.send("GET", "/api/v1/componentstatuses/controller-manager")
    #expect(one.json["kind"] == "ComponentStatus" && one.json["apiVersion"] == "v1")
    #expect(one.json["conditions"]?[0]?["status"] == "True")
    #expect(
      one.json["metadata"] == ["name": "controller-manager"])
  }

  private static func component(
    _ name: String, _ status: JSONValue, _ message: JSONValue
  ) -> JSONValue {
    [
      "metadata": ["name": .string(name)],
      "conditions": [["type": "Healthy", "status": status, "message": message]],
    ]
  }

  @Test func `component statuses are served as a table`() {
    let table = components().send(
      "GET", "/api/v1/componentstatuses",
      fields: ["accept": "application/json;as=Table;v=v1;g=meta.k8s.io"]
    ).json
    #expect(
      table["columnDefinitions"]?.array?.map { $0["name"] } == [
        "Name", "Status", "Message", "Error",
      ])
    #expect(
      table["rows"]?.array?.map { $0["cells"] }
        == [
          ["scheduler", "Healthy", "ok", ""],
          ["controller-manager", "Unhealthy", "no instance has joined leader election", ""],
          ["etcd-0", "Healthy", "ok", ""],
        ])
  }

  @Test func `the error for an unknown component uses the singular resource name`() {
    let response = components().send("GET", "/api/v1/componentstatuses/nope")
    #expect(response.code == 404)
    #expect(response.json["message"] == "componentstatus \"nope\" not found")
    #expect(response.json["details"] == ["name": "nope", "kind": "componentstatus"])
  }

  @Test func `an unresponsive store is reported as unhealthy`() {
    let harness = APIHarness()
    harness.server.holds = { _ in true }
    let requestID = harness.begin("GET", "/api/v1/componentstatuses")
    harness.server.loseHeldCalls()
    let items = harness.server.responses[requestID]?.json["items"]?.array ?? []
    #expect(items.count == 3)
    #expect(items.allSatisfy { $0["conditions"]?[0]?["status"] == "False" })
  }

  // MARK: - The token issuer

  @Test func `the token issuer and its keys are served`() {
    var settings = APISettings()
    settings.tokenKeys = #"{"keys":[]}"#
    let harness = APIHarness(settings: settings)
    var request = APIRequest(method: "GET", target: "/.well-known/openid-configuration")
    request.certificate = .administrator
    request.authority = "10.0.0.1:6443"
    let id = harness.server.begin(request)
    let response = harness.server.responses[id]
    #expect(
      response?.json == [
        "issuer": "https://kubernetes.default.svc.cluster.local",
        "jwks_uri": "https://10.0.0.1:6443/openid/v1/jwks",
        "response_types_supported": ["id_token"], "subject_types_supported": ["public"],
        "id_token_signing_alg_values_supported": ["ES256"],
      ])
    #expect(response?.fields["cache-control"] == "public, max-age=3600")
    let keys = harness.send("GET", "/openid/v1/jwks")
    #expect(keys.code == 200 && keys.body == #"{"keys":[]}"#)
    #expect(keys.fields["content-type"] == "application/jwk-set+json")
    let rejected = harness.send(
      "GET", "/openid/v1/jwks", fields: ["accept": "application/json"])
    #expect(rejected.code == 406)
    // Without signing keys, the paths are not served.
    #expect(APIHarness().send("GET", "/openid/v1/jwks").code == 404)
  }

  // MARK: - Formats and warnings

  private static let review: JSONValue = [
    "kind": "SelfSubjectAccessReview", "apiVersion": "authorization.k8s.io/v1",
    "spec": ["resourceAttributes": ["verb": "get", "resource": "pods"]],
  ]

  @Test func `a review cannot be served as a table`() {
    let harness = APIHarness()
    let path = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews"
    let table = "application/json;as=Table;v=v1;g=meta.k8s.io"
    let rejected = harness.send("POST", path, fields: ["accept": Bytes(table)], body: Self.review)
    #expect(rejected.code == 406 && rejected.json["reason"] == "NotAcceptable")
    let plain = harness.send(
      "POST", path, fields: ["accept": Bytes("\(table),application/json")], body: Self.review)
    #expect(plain.code == 201 && plain.json["kind"] == "SelfSubjectAccessReview")
    let partial = harness.send(
      "POST", path,
      fields: ["accept": "application/json;as=PartialObjectMetadata;v=v1;g=meta.k8s.io"],
      body: Self.review)
    #expect(partial.code == 201 && partial.json["kind"] == "PartialObjectMetadata")
  }

  @Test(arguments: ["bindings", "pods/p/binding", "pods/p/eviction"])
  func `a subresource POST that requests a Table gets a 406`(path: String) {
    let harness = APIHarness(namespace: "w", maps: 0)
    let rejected = harness.send(
      "POST", "/api/v1/namespaces/w/\(path)",
      fields: ["accept": "application/json;as=Table;v=v1;g=meta.k8s.io"], body: [:])
    #expect(rejected.code == 406)
  }

  @Test(arguments: [
    "/api/v1/endpoints", "/api/v1/namespaces/w/endpoints", "/api/v1/namespaces/w/endpoints/none",
    "/api/v1/endpoints?watch=true", "/api/v1/watch/endpoints",
  ])
  func `reading a deprecated kind returns a warning`(path: String) {
    let harness = APIHarness()
    let id = harness.begin("GET", path)
    let fields = (harness.server.responses[id] ?? harness.server.heads[id])?.fields
    #expect(
      fields?["warning"]
        == "299 - \"v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice\"")
  }
}
