import Base
import EtcdAPI
import HTTP
import JSON
import Testing

@testable import APIServerCore

/// The bodies and responses are from Kubernetes' own test
/// (test/integration/apiserver/field_validation_test.go). They show which errors strict decoding
/// reports, and in which order.
@Suite struct `Strict field validation` {
  private static let path = "/apis/apps/v1/namespaces/v/deployments"

  private static let json = """
    {"apiVersion": "apps/v1", "kind": "Deployment",
     "metadata": {"name": "d", "labels": {"app": "nginx"}},
     "spec": {
       "unknown1": "val1", "unknownDupe": "valDupe", "unknownDupe": "valDupe2",
       "paused": true, "paused": false,
       "selector": {"matchLabels": {"app": "nginx"}},
       "template": {
         "metadata": {"labels": {"app": "nginx"}},
         "spec": {"containers": [{
           "name": "nginx", "image": "nginx:latest", "unknownNested": "val1",
           "imagePullPolicy": "Always", "imagePullPolicy": "Never"}]}}}}
    """

  private static let yaml = """
    apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: d
      labels:
        app: nginx
    spec:
      unknown1: val1
      unknownDupe: valDupe
      unknownDupe: valDupe2
      paused: true
      paused: false
      selector:
        matchLabels:
          app: nginx
      template:
        metadata:
          labels:
            app: nginx
        spec:
          containers:
          - name: nginx
            image: nginx:latest
            unknownNested: val1
            imagePullPolicy: Always
            imagePullPolicy: Never
    """

  private static let nested = "spec.template.spec.containers[0]"
  private static let jsonErrors = [
    #"unknown field "spec.unknown1""#, #"unknown field "spec.unknownDupe""#,
    #"duplicate field "spec.paused""#, "unknown field \"\(nested).unknownNested\"",
    "duplicate field \"\(nested).imagePullPolicy\"",
  ]
  private static let unknown = [
    "unknown field \"\(nested).unknownNested\"", #"unknown field "spec.unknown1""#,
    #"unknown field "spec.unknownDupe""#,
  ]
  private static let repeatedLines = [
    #"line 10: key "unknownDupe" already set in map"#, #"line 12: key "paused" already set in map"#,
    #"line 26: key "imagePullPolicy" already set in map"#,
  ]
  private static let yamlError =
    "yaml: unmarshal errors:\n  " + repeatedLines.joined(separator: "\n  ")

  private func send(
    _ harness: APIHarness, _ method: String, _ target: String, _ type: String, _ body: String
  ) -> APIResponse {
    var request = APIRequest(
      method: method, target: target, fields: ["content-type": Bytes(type)], body: Bytes(body))
    request.certificate = .administrator
    let id = harness.server.begin(request)
    return harness.server.responses[id] ?? APIResponse(StatusCode(rawValue: 599))
  }

  private func harness(hasDeployment: Bool = false) -> APIHarness {
    let harness = APIHarness()
    harness.send("POST", "/api/v1/namespaces", body: ["metadata": ["name": "v"]])
    if hasDeployment {
      let created = send(
        harness, "POST", "\(Self.path)?fieldValidation=Ignore", "application/json", Self.json)
      #expect(created.code == 201)
    }
    return harness
  }

  private static func warnings(_ response: APIResponse) -> [String] {
    response.fields.values(of: "warning").map {
      String($0.text.dropFirst("299 - \"".count).dropLast()).replacing(#"\""#, with: "\"")
    }
  }

  @Test func `errors in a JSON body are reported in document order`() {
    let harness = harness()
    let strict = send(
      harness, "POST", "\(Self.path)?fieldValidation=Strict", "application/json", Self.json)
    #expect(strict.code == 400)
    #expect(
      strict.json["message"]?.string?.hasSuffix(
        "strict decoding error: " + Self.jsonErrors.joined(separator: ", ")) == true)
    let warned = send(harness, "POST", Self.path, "application/json", Self.json)
    #expect(warned.code == 201 && warned.json["spec"]?["paused"] == nil)
    #expect(Self.warnings(warned) == Self.jsonErrors)
  }

  @Test func `errors in a YAML body are reported by line and then by name`() {
    let harness = harness()
    let type = "application/yaml"
    let strict = send(harness, "POST", "\(Self.path)?fieldValidation=Strict", type, Self.yaml)
    #expect(strict.code == 400)
    #expect(
      strict.json["message"]?.string?.hasSuffix(
        "strict decoding error: "
          + ([Self.yamlError] + Self.unknown).joined(separator: ", ")) == true)
    let ignored = send(
      harness, "POST", "\(Self.path)?fieldValidation=Ignore&dryRun=All", type, Self.yaml)
    #expect(ignored.code == 201 && ignored.fields["warning"] == nil)
    let warned = send(harness, "POST", Self.path, type, Self.yaml)
    #expect(warned.code == 201)
    #expect(Self.warnings(warned) == Self.repeatedLines + Self.unknown)
    let container = warned.json["spec"]?["template"]?["spec"]?["containers"]?[0]
    #expect(container?["imagePullPolicy"] == "Never")
  }

  private static let patch = """
    {"spec": {"unknown1": "val1", "unknownDupe": "valDupe", "unknownDupe": "valDupe2",
      "paused": true, "paused": false,
      "template": {"spec": {"containers": [{
        "name": "nginx", "image": "nginx:latest", "unknownNested": "val1",
        "imagePullPolicy": "Always", "imagePullPolicy": "Never"}]}}}}
    """

  private static let operations = """
    [{"op": "add", "path": "/spec/unknown1", "value": "val1", "foo": "bar"},
     {"op": "add", "path": "/spec/unknown2", "path": "/spec/unknown3", "value": "val1"},
     {"op": "add", "path": "/spec/unknownDupe", "value": "valDupe"},
     {"op": "add", "path": "/spec/unknownDupe", "value": "valDupe2"},
     {"op": "add", "path": "/spec/template/spec/containers/0/unknownNested", "value": "val1"}]
    """

  @Test(arguments: ["merge-patch+json", "strategic-merge-patch+json", "json-patch+json"])
  func `errors in a patch are reported before errors in its result`(type: String) {
    let harness = harness(hasDeployment: true)
    let isList = type == "json-patch+json"
    let errors =
      isList
      ? [
        #"json patch unknown field "[0].foo""#, #"json patch duplicate field "[1].path""#,
        Self.unknown[0], Self.unknown[1], #"unknown field "spec.unknown3""#, Self.unknown[2],
      ]
      : [
        #"duplicate field "spec.unknownDupe""#, #"duplicate field "spec.paused""#,
        "duplicate field \"\(Self.nested).imagePullPolicy\"",
      ] + Self.unknown
    let body = isList ? Self.operations : Self.patch
    let warned = send(harness, "PATCH", "\(Self.path)/d", "application/\(type)", body)
    #expect(warned.code == 200)
    #expect(Self.warnings(warned) == errors)
    let strict = send(
      harness, "PATCH", "\(Self.path)/d?fieldValidation=Strict", "application/\(type)", body)
    #expect(strict.code == 422)
    #expect(
      strict.json["message"]?.string?.hasSuffix(
        "strict decoding error: " + errors.joined(separator: ", ")) == true)
  }

  private static let applied = """
    {
    \t"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "a"},
    \t"spec": {
    \t\t"paused": false,
    \t\t"paused": true,
    \t\t"selector": {"matchLabels": {"app": "nginx"}},
    \t\t"template": {
    \t\t\t"metadata": {"labels": {"app": "nginx"}},
    \t\t\t"spec": {"containers": [{"name": "nginx", "image": "nginx"}]}
    \t\t}
    \t}
    }
    """

  @Test func `the last value of a duplicate field in an apply is used`() {
    let harness = harness()
    let type = "application/apply-patch+yaml"
    let path = "\(Self.path)/a?fieldManager=m"
    let strict = send(harness, "PATCH", "\(path)&fieldValidation=Strict", type, Self.applied)
    #expect(strict.code == 400)
    #expect(
      strict.json["message"]?.string
        == "error strict decoding YAML: error converting YAML to JSON: yaml: unmarshal errors:\n"
        + "  line 5: key \"paused\" already set in map")
    let warned = send(harness, "PATCH", path, type, Self.applied)
    #expect(warned.code == 201 && warned.json["spec"]?["paused"] == true)
    #expect(Self.warnings(warned) == [#"line 5: key "paused" already set in map"#])
  }

  // encoding/json: unquote replaces each invalid byte, and each half of a surrogate pair.
  @Test func `invalid UTF-8 and lone surrogates are decoded as in Go`() {
    let harness = harness()
    let path = "/api/v1/namespaces/v/configmaps"
    let start = Array(#"{"metadata":{"name":"m"},"data":{"a":"x"#.utf8)
    let middle = Array(#"y","b":"\ud800A\udc00","c":"\ud83d\ude00"}}"#.utf8)
    var request = APIRequest(
      method: "POST", target: path, fields: ["content-type": "application/json"],
      body: Bytes(start + [0xE2, 0x82, 0xFF] + middle))
    request.certificate = .administrator
    let id = harness.server.begin(request)
    let response = harness.server.responses[id]
    #expect(response?.code == 201)
    #expect(
      harness.send("GET", "\(path)/m").json["data"]
        == ["a": "x\u{FFFD}\u{FFFD}\u{FFFD}y", "b": "\u{FFFD}A\u{FFFD}", "c": "\u{1F600}"])
  }
}
