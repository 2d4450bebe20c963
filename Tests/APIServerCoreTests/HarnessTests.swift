import JSON
import Testing

@testable import APIServerCore

@Suite struct `API servers that share one store` {
  private let map: JSONValue = [
    "apiVersion": "v1", "kind": "ConfigMap", "metadata": ["name": "cf"], "data": ["a": "1"],
  ]

  private func harness() -> APIHarness {
    let harness = APIHarness()
    harness.send(
      "POST", "/api/v1/namespaces",
      body: ["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "w"]])
    return harness
  }

  @Test func `a write acknowledged by one server is immediately readable on another`() {
    let harness = harness()
    let other = harness.startServer()
    other.holdsDeliveries = true
    let created = harness.send("POST", "/api/v1/namespaces/w/configmaps", body: map)
    #expect(created.code == 201)
    #expect(created.json["metadata"]?["resourceVersion"]?.string == "\(harness.store.revision)")
    let read = other.begin("GET", "/api/v1/namespaces/w/configmaps/cf")
    other.holdsDeliveries = false
    harness.runUntilIdle()
    #expect(other.responses[read]?.json["data"]?["a"] == "1")
  }

  @Test func `a missing object returns 404`() {
    let response = harness().send("GET", "/api/v1/namespaces/w/configmaps/none")
    #expect(response.code == 404)
    #expect(response.json["message"] == "configmaps \"none\" not found")
  }
}
