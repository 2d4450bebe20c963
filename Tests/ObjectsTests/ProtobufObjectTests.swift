import Base
import Foundation
import JSON
import Protobuf
import Testing

@testable import Objects

/// Uses request bodies recorded from stock kubectl; see `Fixtures/kubectl-protobuf/README.md`.
@Suite struct `Objects in protobuf` {
  private static let directory = Foundation.URL(filePath: #filePath).deletingLastPathComponent()
    .deletingLastPathComponent().deletingLastPathComponent()
    .appending(path: "Fixtures/kubectl-protobuf")

  static let recorded = [
    "clusterrole", "clusterrolebinding", "configmap", "deployment", "dockersecret", "externalname",
    "headless", "ingress", "namespace", "pdbcount", "poddisruptionbudget", "priorityclass", "quota",
    "rolebinding", "secret", "service", "serviceaccount",
  ]

  private static func bytes(_ file: String) throws -> Bytes {
    Bytes([UInt8](try Data(contentsOf: directory.appending(path: file))))
  }

  @Test(arguments: recorded)
  func `a protobuf body from kubectl decodes to the JSON that kubectl prints`(name: String) throws {
    let sent = try ProtobufObject.decode(try Self.bytes("\(name).bin"))
    let printed = try #require(try JSONValue(parsing: try Self.bytes("\(name).json")).object)
    #expect(Self.normalized(.object(sent)) == Self.normalized(.object(printed)))
  }

  /// Removes the namespace, which kubectl sets only in the body that it sends.
  private static func normalized(_ value: JSONValue) -> JSONValue {
    guard case .object(var object) = value else { return value }
    object.edit("metadata") { $0["namespace"] = nil }
    return .object(object)
  }

  @Test func `a Job body is decoded`() throws {
    let job = JSONValue.object(try ProtobufObject.decode(try Self.bytes("job.bin")))
    #expect(job["kind"] == "Job" && job["apiVersion"] == "batch/v1")
    let spec = job["spec"]?["template"]?["spec"]
    #expect(spec?["containers"]?[0]?["image"] == "example.org/j")
    #expect(spec?["containers"]?[0]?["command"] == ["sh", "-c", "true"])
    #expect(spec?["restartPolicy"] == "Never")
  }

  @Test func `a CronJob body is decoded`() throws {
    let job = JSONValue.object(try ProtobufObject.decode(try Self.bytes("cronjob.bin")))
    #expect(job["kind"] == "CronJob" && job["spec"]?["schedule"] == "*/5 * * * *")
    let pod = job["spec"]?["jobTemplate"]?["spec"]?["template"]?["spec"]
    #expect(pod?["restartPolicy"] == "OnFailure" && pod?["containers"]?[0]?["command"] == ["true"])
  }

  @Test func `a TokenRequest body is decoded`() throws {
    let request = JSONValue.object(try ProtobufObject.decode(try Self.bytes("token.bin")))
    #expect(request["kind"] == "TokenRequest")
    #expect(request["spec"]?["audiences"] == ["a"])
    #expect(request["spec"]?["expirationSeconds"] == 600)
    #expect(request["spec"]?["boundObjectRef"]?["uid"] == "u")
  }

  @Test func `access review bodies are decoded`() throws {
    let review = JSONValue.object(try ProtobufObject.decode(try Self.bytes("access.bin")))
    #expect(review["kind"] == "SelfSubjectAccessReview")
    #expect(review["spec"]?["resourceAttributes"]?["subresource"] == "log")
    let rules = JSONValue.object(try ProtobufObject.decode(try Self.bytes("rules.bin")))
    #expect(rules["kind"] == "SelfSubjectRulesReview" && rules["spec"]?["namespace"] == "w")
  }

  @Test(arguments: recorded + ["access", "cronjob", "job", "rules", "token"])
  func `an object survives an encode and decode round trip`(name: String) throws {
    let object = try ProtobufObject.decode(try Self.bytes("\(name).bin"))
    #expect(try ProtobufObject.decode(try ProtobufObject.encode(object)) == object)
  }

  @Test func `quantities, IntOrString values, times and managed fields survive a round trip`()
    throws
  {
    let text = """
      {"kind":"Pod","apiVersion":"v1","metadata":{"name":"a","labels":{"x":"y"},
       "creationTimestamp":"2026-11-22T01:02:03Z","managedFields":[{"manager":"m",
       "operation":"Apply","fieldsV1":{"f:spec":{}},"time":"2026-11-22T01:02:03Z"}]},
       "spec":{"containers":[{"name":"c","resources":{"limits":{"cpu":"1500m"}},
       "livenessProbe":{"httpGet":{"port":"web","path":"/"}},
       "readinessProbe":{"tcpSocket":{"port":80}}}]},"status":{}}
      """
    let pod = try #require(try JSONValue(parsing: Bytes(text)).object)
    let again = try ProtobufObject.decode(try ProtobufObject.encode(pod))
    let container = again["spec"]?["containers"]?[0]
    #expect(container?["resources"]?["limits"]?["cpu"] == "1500m")
    #expect(container?["livenessProbe"]?["httpGet"]?["port"] == "web")
    #expect(container?["readinessProbe"]?["tcpSocket"]?["port"] == 80)
    #expect(again["metadata"] == pod["metadata"])
  }

  @Test func `a Lease's MicroTime and an Event without a time survive a round trip`() throws {
    let text = """
      {"kind":"Lease","apiVersion":"coordination.k8s.io/v1","metadata":{"name":"l"},
       "spec":{"renewTime":"2026-11-22T01:02:03.000456Z"}}
      """
    let lease = try #require(try JSONValue(parsing: Bytes(text)).object)
    let again = try ProtobufObject.decode(try ProtobufObject.encode(lease))
    #expect(again["spec"]?["renewTime"] == "2026-11-22T01:02:03.000456Z")
    #expect(again["metadata"]?["creationTimestamp"] == .null)
  }

  @Test func `a recursive schema is converted without endless recursion`() throws {
    let text = """
      {"kind":"CustomResourceDefinition","apiVersion":"apiextensions.k8s.io/v1",
       "metadata":{"name":"c"},"spec":{"group":"g","scope":"Namespaced","names":{"plural":"cs",
       "kind":"C"},"versions":[{"name":"v1","served":true,"storage":true,"schema":{
       "openAPIV3Schema":{"type":"object","properties":{"a":{"type":"array",
       "items":{"type":"number","minimum":1.5}},"b":{"additionalProperties":false}},
       "default":{"x":[1]}}}}]}}
      """
    let definition = try #require(try JSONValue(parsing: Bytes(text)).object)
    let again = try ProtobufObject.decode(try ProtobufObject.encode(definition))
    let schema = again["spec"]?["versions"]?[0]?["schema"]?["openAPIV3Schema"]
    #expect(
      schema?["properties"]?["a"]?["items"]?["minimum"] == .number(try #require(JSONNumber(1.5))))
    #expect(schema?["properties"]?["b"]?["additionalProperties"] == false)
    #expect(schema?["default"] == ["x": [1]])
  }

  @Test(arguments: ["", "k8s", "{}", "k8s\0", "k8s\u{0}\n\u{1}"])
  func `input that is not an object is rejected`(text: String) {
    #expect(throws: ProtobufObjectError.self) { try ProtobufObject.decode(Bytes(text)) }
  }

  @Test func `mutated bodies never trap`() throws {
    var random = PRNG(seed: 11)
    for name in Self.recorded + ["access", "job", "token"] {
      let body = try Self.bytes("\(name).bin").array
      for _ in 0..<200 {
        var mutant = body
        for _ in 0...random.randomBelow(4) {
          let index = Int(random.randomBelow(UInt64(mutant.count)))
          switch random.randomBelow(3) {
          case 0: mutant[index] = UInt8(truncatingIfNeeded: random.next())
          case 1: mutant.remove(at: index)
          default: mutant.insert(UInt8(truncatingIfNeeded: random.next()), at: index)
          }
        }
        do {
          let object = try ProtobufObject.decode(Bytes(mutant))
          _ = try ProtobufObject.decode(try ProtobufObject.encode(object))
        } catch {}
      }
    }
  }

  /// Two bytes expand to a container with two dozen fields.
  @Test func `a body that expands to too many values is rejected`() throws {
    var spec = ByteBuffer()
    for _ in 0..<1_000_000 { spec.write(bytes: Bytes(), field: 2) }
    var pod = ByteBuffer()
    pod.write(bytes: spec.take(), field: 2)
    let body = ProtobufObject.wrapInEnvelope(pod.take(), apiVersion: "v1", kind: "Pod")
    #expect(throws: ProtobufObjectError.tooManyValues) { try ProtobufObject.decode(body) }
  }

  @Test func `an object that is nested too deeply is not encoded`() throws {
    var schema: JSONValue = ["type": "object"]
    for _ in 0..<300 { schema = ["type": "object", "properties": ["a": schema]] }
    let definition: JSONValue = [
      "kind": "CustomResourceDefinition", "apiVersion": "apiextensions.k8s.io/v1",
      "spec": [
        "versions": [["name": "v1", "schema": ["openAPIV3Schema": schema]]]
      ],
    ]
    let object = try #require(definition.object)
    #expect(throws: ProtobufObjectError.tooDeep) { try ProtobufObject.encode(object) }
  }

  @Test func `a body that is nested too deeply is not decoded`() throws {
    // JSONSchemaProps.not, field 28, holds another one (apiextensions/v1 generated.proto).
    var schema = Bytes()
    for _ in 0..<300 {
      var outer = ByteBuffer()
      outer.write(bytes: schema, field: 28)
      schema = outer.take()
    }
    // spec 2, versions 7, schema 4, openAPIV3Schema 1.
    for number in [UInt32(1), 4, 7, 2] {
      var outer = ByteBuffer()
      outer.write(bytes: schema, field: number)
      schema = outer.take()
    }
    let body = ProtobufObject.wrapInEnvelope(
      schema, apiVersion: "apiextensions.k8s.io/v1", kind: "CustomResourceDefinition")
    #expect(throws: ProtobufObjectError.tooDeep) { try ProtobufObject.decode(body) }
  }
}

extension JSONObject {
  fileprivate mutating func edit(_ name: String, _ body: (inout JSONObject) -> Void) {
    guard var inner = self[name]?.object else { return }
    body(&inner)
    self[name] = .object(inner)
  }
}
