import Base
import HTTP
import JSON
import Testing

@testable import APIServerCore

/// The expected codes, reasons and messages are those of kube-apiserver 1.33.13.
@Suite struct `Decoding of request bodies` {
  private static let maps = "/api/v1/namespaces/v/configmaps"
  private static let services = "/api/v1/namespaces/v/services"
  private static let pods = "/api/v1/namespaces/v/pods"

  private func post(
    _ text: String, to path: String = maps, query: String = "",
    type: String? = "application/json"
  ) -> APIResponse {
    let harness = APIHarness()
    harness.send("POST", "/api/v1/namespaces", body: ["metadata": ["name": "v"]])
    var request = APIRequest(method: "POST", target: path + query, body: Bytes(text))
    if let type { request.fields.append("content-type", Bytes(type)) }
    request.certificate = .administrator
    let id = harness.server.begin(request)
    return harness.server.responses[id] ?? APIResponse(StatusCode(rawValue: 599))
  }

  @Test(arguments: [
    nil, "application/json", "application/json; charset=utf-8", "APPLICATION/JSON",
    "application/yaml",
  ])
  func `a body is decoded by its content type, and as JSON without one`(type: String?) {
    let response = post(#"{"metadata":{"name":"cf"},"data":{"a":"1"}}"#, type: type)
    #expect(response.code == 201 && response.json["data"] == ["a": "1"])
    #expect(response.json["kind"] == "ConfigMap" && response.json["apiVersion"] == "v1")
  }

  @Test func `an unsupported content type is rejected`() {
    let response = post("a=b", type: "application/x-www-form-urlencoded")
    #expect(response.code == 415 && response.json["reason"] == "UnsupportedMediaType")
    #expect(
      response.json["message"] == """
        the body of the request was in an unknown format - accepted media types include: \
        application/json, application/yaml, application/vnd.kubernetes.protobuf
        """)
  }

  @Test func `a body above the size limit is rejected`() {
    let long = String(repeating: "x", count: 3 << 20)
    let response = post(#"{"metadata":{"name":"cf"},"data":{"a":"\#(long)"}}"#)
    #expect(response.code == 413 && response.json["reason"] == "RequestEntityTooLarge")
    #expect(response.json["message"] == "Request entity too large: limit is 3145728")
  }

  @Test(arguments: [(1 << 20, 201), ((1 << 20) + 1, 422)])
  func `the size of a ConfigMap's binary data does not include padding`(size: Int, code: Int) {
    let data = Base64.encode(Bytes([UInt8](repeating: 7, count: size)))
    #expect(post(#"{"metadata":{"name":"cf"},"binaryData":{"a":"\#(data)"}}"#).code == code)
  }

  private static let unrecognized =
    "the object provided is unrecognized (must be of type ConfigMap): "

  @Test(arguments: [
    ("", "couldn't get version/kind; json parse error: unexpected end of JSON input (<empty>)"),
    ("{", "couldn't get version/kind; json parse error: unexpected end of JSON input ({)"),
    (
      "[]",
      #"couldn't get version/kind; json parse error: json: cannot unmarshal array into Go value "#
        + #"of type struct { APIVersion string "json:\"apiVersion,omitempty\""; "#
        + #"Kind string "json:\"kind,omitempty\"" } (5b5d)"#
    ),
  ])
  func `a body that is not an object is rejected with Go's message`(text: String, reason: String) {
    let response = post(text)
    #expect(response.code == 400 && response.json["reason"] == "BadRequest")
    #expect(response.json["message"]?.string == Self.unrecognized + reason)
  }

  /// Go's encoding/json, scanner.go.
  @Test(arguments: [
    ("{x", "invalid character 'x' looking for beginning of object key string"),
    (#"{"a"x"#, "invalid character 'x' after object key"),
    (#"{"a":1 "b""#, #"invalid character '"' after object key:value pair"#),
    ("[1 2]", "invalid character '2' after array element"),
    ("{} x", "invalid character 'x' after top-level value"),
    ("nope", "invalid character 'o' in literal null (expecting 'u')"),
    ("-x", "invalid character 'x' in numeric literal"),
    ("1.x", "invalid character 'x' after decimal point in numeric literal"),
    ("1e+x", "invalid character 'x' in exponent of numeric literal"),
    (#""\x""#, "invalid character 'x' in string escape code"),
    (#""\u00z""#, #"invalid character 'z' in \u hexadecimal character escape"#),
    ("\"\n\"", #"invalid character '\n' in string literal"#),
    ("'", #"invalid character '\'' looking for beginning of value"#),
    (#"{"a":[{}, [], "#, "unexpected end of JSON input"),
  ])
  func `invalid JSON gets the same message as in Go`(text: String, reason: String) {
    #expect(GoJSONSyntaxChecker.errorMessage(of: Bytes(text)) == reason)
  }

  @Test(arguments: [
    "{}", "[]", "1", "-0.5e-3", #"{"a":[{"b":[1,2,{}]},[],"\u00e4\n"],"c":null}"#, " true\n",
  ])
  func `valid JSON has no syntax error`(text: String) {
    #expect(GoJSONSyntaxChecker.errorMessage(of: Bytes(text)) == nil)
  }

  @Test(arguments: [
    (
      pods, #"{"metadata":{"name":"p"},"spec":"x"}"#,
      "Pod in version \"v1\" cannot be handled as a Pod: json: cannot unmarshal string into Go "
        + "struct field Pod.spec of type v1.PodSpec"
    ),
    (
      services, #"{"metadata":{"name":"s"},"spec":{"ports":[{"port":99999999999}]}}"#,
      "Service in version \"v1\" cannot be handled as a Service: json: cannot unmarshal number "
        + "99999999999 into Go struct field ServicePort.spec.ports.port of type int32"
    ),
    (
      services, #"{"metadata":{"name":"s"},"spec":{"ports":[{"port":80.5}]}}"#,
      "Service in version \"v1\" cannot be handled as a Service: json: cannot unmarshal number "
        + "80.5 into Go struct field ServicePort.spec.ports.port of type int32"
    ),
    (
      maps, #"{"metadata":{"name":"c","creationTimestamp":"yesterday"}}"#,
      "ConfigMap in version \"v1\" cannot be handled as a ConfigMap: parsing time \"yesterday\" as "
        + "\"2006-01-02T15:04:05Z07:00\": cannot parse \"yesterday\" as \"2006\""
    ),
    (
      maps, #"{"metadata":{"name":"c","labels":{"a":1}}}"#,
      "ConfigMap in version \"v1\" cannot be handled as a ConfigMap: json: cannot unmarshal number "
        + "into Go struct field ObjectMeta.metadata.labels of type string"
    ),
    (
      maps, #"{"apiVersion":"v1","kind":"Secret","metadata":{"name":"c"}}"#,
      "Secret in version \"v1\" cannot be handled as a ConfigMap: converting (v1.Secret) to "
        + "(core.ConfigMap): unknown conversion"
    ),
    (
      maps, #"{"apiVersion":"apps/v1","kind":"ConfigMap","metadata":{"name":"c"}}"#,
      "ConfigMap in version \"v1\" cannot be handled as a ConfigMap: no kind \"ConfigMap\" is "
        + "registered for version \"apps/v1\" in scheme \"pkg/api/legacyscheme/scheme.go:30\""
    ),
  ])
  func `a body that does not match the kind is rejected with the invalid field`(
    path: String, text: String, message: String
  ) {
    let response = post(text, to: path)
    #expect(response.code == 400 && response.json["reason"] == "BadRequest")
    #expect(response.json["message"]?.string == message)
  }

  // MARK: - Unknown fields

  private static let unknown = #"{"metadata":{"name":"cf"},"zz":1}"#

  @Test(arguments: ["", "?fieldValidation=Warn", "?fieldValidation="])
  func `an unknown field is dropped with a warning`(query: String) {
    let response = post(Self.unknown, query: query)
    #expect(response.code == 201 && response.json["zz"] == nil)
    #expect(response.fields.values(of: "warning") == ["299 - \"unknown field \\\"zz\\\"\""])
  }

  @Test func `fieldValidation=Ignore drops an unknown field without a warning`() {
    let response = post(Self.unknown, query: "?fieldValidation=Ignore")
    #expect(response.code == 201 && response.json["zz"] == nil)
    #expect(response.fields["warning"] == nil)
  }

  @Test(arguments: [
    (maps, unknown, #"unknown field "zz""#, "ConfigMap"),
    (
      maps, #"{"metadata":{"name":"cf"},"data":{"a":"1"},"data":{"b":"2"}}"#,
      #"duplicate field "data""#, "ConfigMap"
    ),
    (
      pods,
      #"{"metadata":{"name":"p","yy":1},"spec":{"containers":[{"name":"c","image":"a","zz":1}]}}"#,
      #"unknown field "metadata.yy", unknown field "spec.containers[0].zz""#, "Pod"
    ),
    (maps, #"{"metadata":{"name":"cf"},"Data":{}}"#, #"unknown field "Data""#, "ConfigMap"),
  ])
  func `strict decoding rejects unknown and duplicate fields`(
    path: String, text: String, errors: String, kind: String
  ) {
    let response = post(text, to: path, query: "?fieldValidation=Strict")
    #expect(response.code == 400 && response.json["reason"] == "BadRequest")
    #expect(response.json["details"] == nil)
    #expect(
      response.json["message"]?.string
        == "\(kind) in version \"v1\" cannot be handled as a \(kind): strict decoding error: "
        + errors)
  }

  private static func pod(_ container: String) -> String {
    #"{"metadata":{"name":"p"},"spec":{"containers":[{"name":"c","image":"a:1",\#(container)}]}}"#
  }

  @Test(arguments: [
    (
      #""resources":{"requests":{"memory":"100m"}}"#,
      #"299 - "spec.containers[0].resources.requests[memory]: fractional byte value \"100m\" is "#
        + #"invalid, must be an integer""#
    ),
    (
      #""ports":[{"containerPort":80},{"containerPort":80}]"#,
      #"299 - "spec.containers[0].ports[1]: duplicate port definition with "#
        + #"spec.containers[0].ports[0]""#
    ),
    (
      #""env":[{"name":"A","value":"1"},{"name":"A","value":"2"}]"#,
      #"299 - "spec.containers[0].env[1]: hides previous definition of \"A\", which may be "#
        + #"dropped when using apply""#
    ),
  ])
  func `a pod with a likely mistake gets a warning`(container: String, warning: String) {
    let response = post(Self.pod(container), to: Self.pods)
    #expect(response.code == 201)
    #expect(response.fields.values(of: "warning") == [Bytes(warning)])
    #expect(
      post(Self.pod(#""env":[{"name":"A"},{"name":"A","value":"$(A)x"}]"#), to: Self.pods)
        .fields["warning"] == nil)
  }

  @Test func `Endpoints get a deprecation warning even if they are rejected`() {
    let path = "/api/v1/namespaces/v/endpoints"
    let text =
      #"299 - "v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice""#
    let created = post(#"{"metadata":{"name":"e"}}"#, to: path)
    #expect(created.code == 201 && created.fields.values(of: "warning") == [Bytes(text)])
    let rejected = post(#"{"metadata":{"name":"E_"}}"#, to: path)
    #expect(rejected.code == 422 && rejected.fields.values(of: "warning") == [Bytes(text)])
  }

  private static func pod(_ name: String, _ spec: String) -> String {
    #"{"metadata":{"name":"\#(name)"},"spec":{\#(spec)}}"#
  }

  /// The messages are from kube-apiserver's api/pod/warnings.go and its kinds' strategies.
  @Test func `likely mistakes get warnings if the object is accepted`() {
    func warnings(_ response: APIResponse) -> [String] {
      response.fields.values(of: "warning").map {
        String($0.text.dropFirst(7).dropLast()).replacing("\\\"", with: "\"")
      }
    }
    let container = #""containers":[{"name":"c","image":"a"}]"#
    let old = #""nodeSelector":{"beta.kubernetes.io/os":"linux"},"imagePullSecrets":[{"name":""}],"#
    let reported = post(Self.pod("a.b", old + container), to: Self.pods)
    #expect(reported.code == 201)
    #expect(
      warnings(reported).first
        == "metadata.name: this is used in the Pod's hostname, which can result in surprising "
        + "behavior; a DNS label is recommended: [must not contain dots]")
    #expect(
      warnings(reported).dropFirst() == [
        "spec.nodeSelector[beta.kubernetes.io/os]: deprecated since v1.14; "
          + "use \"kubernetes.io/os\" instead",
        "spec.imagePullSecrets[0].name: invalid empty name \"\"",
      ])
    // A rejected object gets no warnings.
    let rejected = post(Self.pod("a.b", old + #""containers":[]"#), to: Self.pods)
    #expect(rejected.code == 422 && warnings(rejected) == [])
    let ingress = post(
      #"{"metadata":{"name":"i","annotations":{"kubernetes.io/ingress.class":"n"}},"#
        + #""spec":{"defaultBackend":{"service":{"name":"s","port":{"number":80}}}}}"#,
      to: "/apis/networking.k8s.io/v1/namespaces/v/ingresses")
    #expect(ingress.code == 201)
    #expect(
      warnings(ingress) == [
        "annotation \"kubernetes.io/ingress.class\" is deprecated, please use "
          + "'spec.ingressClassName' instead"
      ])
  }

  @Test func `only the update that introduces a problem gets a warning`() {
    let harness = APIHarness()
    harness.send("POST", "/api/v1/namespaces", body: ["metadata": ["name": "v"]])
    let path = "/apis/apps/v1/namespaces/v/deployments"
    let created = harness.send(
      "POST", path,
      body: [
        "metadata": ["name": "d"],
        "spec": [
          "selector": ["matchLabels": ["a": "b"]],
          "template": [
            "metadata": ["labels": ["a": "b"]],
            "spec": ["containers": [["name": "c", "image": "a"]]],
          ],
        ],
      ])
    #expect(created.code == 201 && created.fields["warning"] == nil)
    func warning(_ patch: JSONValue, _ query: String = "") -> String? {
      let response = harness.send(
        "PATCH", "\(path)/d\(query)",
        fields: ["content-type": "application/merge-patch+json"], body: patch)
      #expect(response.code == 200)
      return response.fields["warning"]?.text
    }
    let old: JSONValue = [
      "spec": ["template": ["spec": ["nodeSelector": ["beta.kubernetes.io/arch": "arm64"]]]]
    ]
    let text =
      #"299 - "spec.template.spec.nodeSelector[beta.kubernetes.io/arch]: deprecated since v1.14; "#
      + #"use \"kubernetes.io/arch\" instead""#
    #expect(warning(old, "?dryRun=All") == text)
    #expect(warning(old) == text)
    #expect(warning(["spec": ["replicas": 2]]) == nil)
  }

  @Test func `a duplicate field gets a warning and its last value is used`() {
    let response = post(#"{"metadata":{"name":"cf"},"data":{"a":"1"},"data":{"b":"2"}}"#)
    #expect(response.code == 201 && response.json["data"] == ["b": "2"])
    #expect(response.fields.values(of: "warning") == ["299 - \"duplicate field \\\"data\\\"\""])
  }

  @Test func `YAML is interpreted as kubectl does`() {
    let yaml = "metadata:\n  name: y\n"
    let response = post(yaml, type: "application/yaml")
    #expect(response.code == 400)
    #expect(
      response.json["message"] == """
        ConfigMap in version "v1" cannot be handled as a ConfigMap: json: cannot unmarshal bool \
        into Go struct field ObjectMeta.metadata.name of type string
        """)
    let twice = post(
      "metadata:\n  name: a\n  name: b\n", query: "?fieldValidation=Strict",
      type: "application/yaml")
    #expect(twice.code == 400)
    #expect(
      twice.json["message"]?.string
        == "ConfigMap in version \"v1\" cannot be handled as a ConfigMap: strict decoding error: "
        + "yaml: unmarshal errors:\n  line 3: key \"name\" already set in map")
  }

  @Test func `nulls and empty statuses are treated as absent`() {
    let response = post(
      #"{"metadata":{"name":"p","creationTimestamp":null,"annotations":null},"status":{},"#
        + #""spec":{"nodeName":null,"containers":[{"name":"c","image":"a","resources":{}}]}}"#,
      to: Self.pods, query: "?fieldValidation=Strict")
    #expect(response.code == 201)
    #expect(response.json["metadata"]?["creationTimestamp"]?.string != nil)
    #expect(response.json["metadata"]?["annotations"] == nil)
    #expect(response.json["spec"]?["nodeName"] == nil)
    #expect(response.json["status"]?["phase"] == "Pending")
  }

  // MARK: - Options

  @Test(arguments: [
    (
      "fieldValidation=Bad", "fieldValidation", "FieldValueNotSupported",
      #"Unsupported value: "Bad": supported values: "", "Ignore", "Strict", "Warn""#
    ),
    (
      "dryRun=Bad", "dryRun", "FieldValueNotSupported",
      #"Unsupported value: []string{"Bad"}: supported values: "All""#
    ),
    (
      "dryRun=", "dryRun", "FieldValueNotSupported",
      #"Unsupported value: []string{""}: supported values: "All""#
    ),
    (
      "fieldManager=\(String(repeating: "m", count: 129))", "fieldManager", "FieldValueTooLong",
      "Too long: may not be more than 128 bytes"
    ),
  ])
  func `invalid query options are rejected`(
    query: String, field: String, reason: String, message: String
  ) {
    let response = post(#"{"metadata":{"name":"cf"}}"#, query: "?\(query)")
    #expect(response.code == 422 && response.json["reason"] == "Invalid")
    #expect(
      response.json["details"]?["causes"] == [
        ["reason": .string(reason), "message": .string(message), "field": .string(field)]
      ])
    #expect(response.json["details"]?["kind"] == "CreateOptions")
    #expect(response.json["details"]?["group"] == "meta.k8s.io")
  }

  @Test func `unknown query parameters are ignored`() {
    #expect(post(#"{"metadata":{"name":"cf"}}"#, query: "?zz=1&pretty=false").code == 201)
  }
}
