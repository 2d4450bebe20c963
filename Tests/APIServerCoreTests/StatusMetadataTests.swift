import Base
import EtcdAPI
import HTTP
import JSON
import Objects
import Testing

@testable import APIServerCore

/// Tests which labels, annotations, finalizers and owners a status update can change, as in
/// kube-apiserver 1.33 (pkg/registry, PrepareForUpdate of each status strategy).
@Suite struct `Metadata in status updates` {
  private static let owner: JSONValue = [
    "apiVersion": "v1", "kind": "ConfigMap", "name": "o", "uid": "u",
  ]
  private static let sentMetadata: JSONValue = [
    "labels": ["l": "1"], "annotations": ["a": "1"], "finalizers": ["e.example/f"],
    "ownerReferences": [owner],
  ]

  private func harness() -> APIHarness {
    let harness = APIHarness()
    harness.send("POST", "/api/v1/namespaces", body: ["metadata": ["name": "v"]])
    return harness
  }

  private static let template: JSONValue = [
    "metadata": ["labels": ["app": "d"]], "spec": ["containers": [["name": "c", "image": "a"]]],
  ]
  private static let workload: JSONValue = [
    "selector": ["matchLabels": ["app": "d"]], "template": template,
  ]

  private func patch(
    _ harness: APIHarness, _ type: String, _ path: String, _ body: JSONValue
  ) -> APIResponse {
    harness.send(
      "PATCH", path, fields: ["content-type": Bytes("application/\(type)")], body: body)
  }

  private static let writeMethods = [
    "merge-patch+json", "strategic-merge-patch+json", "json-patch+json", "apply-patch+yaml", "PUT",
  ]

  @Test(arguments: writeMethods)
  func `a status update can change metadata with every write method`(writeMethod: String) throws {
    let harness = harness()
    let path = "/apis/apps/v1/namespaces/v/daemonsets"
    let created = harness.send(
      "POST", path, body: ["metadata": ["name": "d"], "spec": Self.workload])
    #expect(created.code == 201)
    let status = "\(path)/d/status"
    let response: APIResponse
    switch writeMethod {
    case "PUT":
      var object = try #require(created.json.object)
      object["metadata"] = Self.merged(object["metadata"], Self.sentMetadata)
      response = harness.send("PUT", status, body: .object(object))
    case "json-patch+json":
      let operations = (Self.sentMetadata.object?.members ?? []).map { member -> JSONValue in
        ["op": "add", "path": .string("/metadata/\(member.name)"), "value": member.value]
      }
      response = patch(harness, writeMethod, status, .array(operations))
    case "apply-patch+yaml":
      response = patch(
        harness, writeMethod, status + "?fieldManager=m",
        [
          "apiVersion": "apps/v1", "kind": "DaemonSet",
          "metadata": Self.merged(["name": "d"], Self.sentMetadata),
        ])
    default: response = patch(harness, writeMethod, status, ["metadata": Self.sentMetadata])
    }
    #expect(response.code == 200)
    let stored = harness.send("GET", "\(path)/d").json
    for member in Self.sentMetadata.object?.members ?? [] {
      #expect(Self.contains(stored["metadata"]?[member.name], member.value), "\(member.name)")
    }
    #expect(stored["metadata"]?["generation"] == 1)
    // The managed fields entry names the subresource.
    let fields = stored["metadata"]?["managedFields"]?.array?.last { $0["subresource"] == "status" }
    #expect(fields?["fieldsV1"]?["f:metadata"]?["f:annotations"]?["f:a"] != nil)
  }

  private static func merged(_ meta: JSONValue?, _ more: JSONValue) -> JSONValue {
    var object = meta?.object ?? JSONObject()
    for member in more.object?.members ?? [] { object[member.name] = member.value }
    return .object(object)
  }

  /// Whether the value contains the expected members. Defaults may have added others.
  private static func contains(_ value: JSONValue?, _ expected: JSONValue) -> Bool {
    guard case .object(let members) = expected else { return value == expected }
    return members.members.allSatisfy { value?[$0.name] == $0.value }
  }

  @Test func `a Deployment's status update changes its metadata except for labels`() throws {
    let harness = harness()
    let path = "/apis/apps/v1/namespaces/v/deployments"
    harness.send("POST", path, body: ["metadata": ["name": "d"], "spec": Self.workload])
    #expect(
      patch(harness, "merge-patch+json", "\(path)/d/status", ["metadata": Self.sentMetadata]).code
        == 200)
    let meta = harness.send("GET", "\(path)/d").json["metadata"]
    #expect(meta?["labels"] == nil && meta?["annotations"] == ["a": "1"])
    #expect(meta?["finalizers"] == ["e.example/f"] && meta?["ownerReferences"] == [Self.owner])
  }

  @Test func `a pod's status update changes its metadata except for owners`() throws {
    let harness = harness()
    let path = "/api/v1/namespaces/v/pods"
    harness.send(
      "POST", path,
      body: ["metadata": ["name": "p"], "spec": ["containers": [["name": "c", "image": "a"]]]])
    #expect(
      patch(harness, "merge-patch+json", "\(path)/p/status", ["metadata": Self.sentMetadata]).code
        == 200)
    let meta = harness.send("GET", "\(path)/p").json["metadata"]
    #expect(meta?["ownerReferences"] == nil && meta?["labels"] == ["l": "1"])
    #expect(meta?["finalizers"] == ["e.example/f"] && meta?["annotations"] == ["a": "1"])
  }

  @Test func `for some kinds a status update changes no metadata`() throws {
    let harness = harness()
    let path = "/apis/networking.k8s.io/v1/servicecidrs"
    harness.send(
      "POST", path, body: ["metadata": ["name": "s"], "spec": ["cidrs": ["10.97.0.0/16"]]])
    let response = patch(
      harness, "merge-patch+json", "\(path)/s/status", ["metadata": Self.sentMetadata])
    #expect(response.code == 200)
    let meta = harness.send("GET", "\(path)/s").json["metadata"]
    for field in ["labels", "annotations", "finalizers", "ownerReferences"] {
      #expect(meta?[field] == nil, "\(field)")
    }
  }

  @Test func `a certificate approval can also add annotations`() throws {
    let harness = harness()
    let path = "/apis/certificates.k8s.io/v1/certificatesigningrequests"
    let request = "-----BEGIN CERTIFICATE REQUEST-----\nMAA=\n-----END CERTIFICATE REQUEST-----\n"
    let created = harness.send(
      "POST", path,
      body: [
        "metadata": ["name": "c"],
        "spec": [
          "request": .string(Base64.encode(Bytes(request))), "signerName": "e.example/s",
          "usages": ["client auth"],
        ],
      ])
    #expect(created.code == 201, "\(created.json)")
    let response = patch(
      harness, "merge-patch+json", "\(path)/c/approval",
      ["metadata": ["annotations": ["by": "me"]]])
    #expect(response.code == 200)
    #expect(harness.send("GET", "\(path)/c").json["metadata"]?["annotations"] == ["by": "me"])
  }

  @Test func `a status update that removes the last finalizer deletes the object`() throws {
    let harness = harness()
    let path = "/apis/apps/v1/namespaces/v/daemonsets"
    harness.send(
      "POST", path,
      body: ["metadata": ["name": "d", "finalizers": ["e.example/f"]], "spec": Self.workload])
    harness.send("DELETE", "\(path)/d")
    #expect(harness.send("GET", "\(path)/d").code == 200)
    let response = patch(
      harness, "merge-patch+json", "\(path)/d/status", ["metadata": ["finalizers": nil]])
    #expect(response.code == 200)
    #expect(harness.send("GET", "\(path)/d").code == 404)
  }
}
