import Base
import HTTP
import JSON
import Objects
import Testing

@testable import APIServerCore

/// Clients with types generated from OpenAPI reject an object that lacks a required field.
@Suite struct `Required fields for clients generated from OpenAPI` {
  private static let inputs: [RecordedInput] = {
    do {
      return try RecordedInput.read("defaults-inputs.json")
    } catch {
      preconditionFailure("the recordings cannot be read: \(error)")
    }
  }()

  private func missing(_ object: JSONObject) -> [String] {
    guard let version = object["apiVersion"]?.string, let kind = object["kind"]?.string,
      let type = Schema.kubernetes.type(apiVersion: version, kind: kind)
    else { return ["a kind"] }
    // Go also encodes an empty list as null.
    return SchemaValidator.problems(in: object, type: type, requiresFields: true, problemsMax: 9)
      .filter { JSONValue.object(object).at(RecordedPath($0.path)) == nil }.map(\.path)
  }

  @Test(arguments: inputs)
  func `every new object has the fields that its type requires`(input: RecordedInput) throws {
    var cluster = RecordedCluster()
    let response = try cluster.response(to: input)
    #expect(missing(response.json.object ?? JSONObject()) == [])
  }

  /// A client may write a minimal status, but each condition must still have its required fields.
  @Test func `every status has the fields that its type requires`() throws {
    let cluster = RecordedCluster()
    let spec: JSONValue = ["containers": [["name": "c", "image": "i"]]]
    let cases: [(path: String, body: JSONValue, status: JSONValue)] = [
      (
        "/api/v1/nodes", ["kind": "Node", "metadata": ["name": "a"]],
        [
          "nodeInfo": ["kubeletVersion": "v1"],
          "conditions": [["type": "Ready", "status": "True"]],
          "images": [["sizeBytes": 1]],
        ]
      ),
      (
        "/api/v1/namespaces/v/pods",
        ["kind": "Pod", "metadata": ["name": "a"], "spec": spec],
        [
          "phase": "Running", "conditions": [["type": "Ready", "status": "True"]],
          "containerStatuses": [["name": "c", "state": ["terminated": ["reason": "Error"]]]],
        ]
      ),
      (
        "/apis/apps/v1/namespaces/v/daemonsets",
        [
          "kind": "DaemonSet", "metadata": ["name": "a"],
          "spec": [
            "selector": ["matchLabels": ["a": "b"]],
            "template": ["metadata": ["labels": ["a": "b"]], "spec": spec],
          ],
        ], ["numberReady": 1]
      ),
    ]
    for (path, body, status) in cases {
      let created = cluster.harness.send("POST", path, body: body)
      #expect(created.code == 201, "\(created.body)")
      let changed = cluster.harness.send(
        "PATCH", "\(path)/a/status", fields: ["content-type": "application/merge-patch+json"],
        body: ["status": status])
      #expect(changed.code == 200, "\(changed.body)")
      #expect(missing(changed.json.object ?? JSONObject()) == [])
      // Repeating the write changes nothing, although it has fewer fields than are stored.
      let again = cluster.harness.send(
        "PATCH", "\(path)/a/status", fields: ["content-type": "application/merge-patch+json"],
        body: ["status": status])
      #expect(
        again.json["metadata"]?["resourceVersion"] == changed.json["metadata"]?["resourceVersion"])
    }
  }
}
