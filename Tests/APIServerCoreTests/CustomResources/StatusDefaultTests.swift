import JSON
import Testing

@testable import APIServerCore

/// Gateway API kinds use such a default to show that no controller has seen an object yet.
@Suite struct `Default values for the status of a custom object` {
  @Test func `the default status is returned by create, get and list`() {
    let cluster = CRDCluster()
    let status: JSONValue = [
      "type": "object", "default": ["phase": "Pending"],
      "properties": ["phase": ["type": "string"], "tries": ["type": "integer", "default": 0]],
    ]
    let more: JSONValue = [
      "subresources": ["status": [:]],
      "schema": ["openAPIV3Schema": ["type": "object", "properties": ["status": status]]],
    ]
    cluster.define("Gate", versions: [CRDCluster.version("v1", more)])
    let expected: JSONValue = ["phase": "Pending", "tries": 0]
    #expect(cluster.create("Gate", "g", ["status": ["phase": "Open"]]).json["status"] == expected)
    let gates = CRDCluster.path("Gate")
    #expect(cluster.get(gates + "/g").json["status"] == expected)
    #expect(cluster.get(gates).json["items"]?[0]?["status"] == expected)
  }
}
