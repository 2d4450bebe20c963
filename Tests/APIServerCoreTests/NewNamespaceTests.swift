import JSON
import Testing

@testable import APIServerCore

/// Kubernetes' ServiceAccount admission waits only for the account `default`, which is created soon
/// after its namespace.
@Suite struct `A pod in a new namespace` {
  private func harness() -> APIHarness {
    var settings = APISettings()
    settings.hasServiceAccounts = true
    let harness = APIHarness(settings: settings)
    harness.send(
      "POST", "/api/v1/namespaces",
      body: ["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "w"]])
    return harness
  }

  private func pod(account: String? = nil) -> JSONValue {
    var spec = JSONObject([.init(name: "containers", value: [["name": "c", "image": "a"]])])
    if let account { spec["serviceAccountName"] = .string(account) }
    return [
      "apiVersion": "v1", "kind": "Pod", "metadata": ["name": "p"], "spec": .object(spec),
    ]
  }

  private let path = "/api/v1/namespaces/w/pods"

  @Test func `pod creation waits for the default service account`() {
    let harness = harness()
    let id = harness.begin("POST", path, body: pod())
    #expect(harness.server.responses[id] == nil)
    harness.send(
      "POST", "/api/v1/namespaces/w/serviceaccounts",
      body: ["apiVersion": "v1", "kind": "ServiceAccount", "metadata": ["name": "default"]])
    #expect(harness.server.responses[id]?.code == 201)
  }

  @Test func `the pod is rejected if the account is not created in time`() {
    let harness = harness()
    let id = harness.begin("POST", path, body: pod())
    harness.advance(.seconds(2))
    let response = harness.server.responses[id]
    #expect(response?.code == 403)
    #expect(
      response?.json["message"]?.string
        == "pods \"p\" is forbidden: error looking up service account w/default: serviceaccount "
        + "\"default\" not found")
  }

  @Test func `pod creation does not wait for another account or a missing namespace`() {
    let harness = harness()
    #expect(harness.send("POST", path, body: pod(account: "robot")).code == 403)
    #expect(harness.send("POST", "/api/v1/namespaces/none/pods", body: pod()).code == 404)
  }
}
