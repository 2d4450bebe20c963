import JSON
import Testing

@testable import APIServerCore

/// Gateway API's kinds tell by such a default that no controller has seen an object yet.
@Suite struct `The default of a custom status` {
  @Test func `is in the answer to a create, in a get and in a list`() {
    let cluster = DefinedCluster()
    let status: JSONValue = [
      "type": "object", "default": ["phase": "Pending"],
      "properties": ["phase": ["type": "string"], "tries": ["type": "integer", "default": 0]],
    ]
    let more: JSONValue = [
      "subresources": ["status": [:]],
      "schema": ["openAPIV3Schema": ["type": "object", "properties": ["status": status]]],
    ]
    cluster.define("Gate", versions: [DefinedCluster.version("v1", more)])
    let wanted: JSONValue = ["phase": "Pending", "tries": 0]
    #expect(cluster.create("Gate", "g", ["status": ["phase": "Open"]]).json["status"] == wanted)
    let gates = DefinedCluster.path("Gate")
    #expect(cluster.get(gates + "/g").json["status"] == wanted)
    #expect(cluster.get(gates).json["items"]?[0]?["status"] == wanted)
  }
}
