import Base
import EtcdAPI
import HTTP
import JSON
import Testing

@testable import APIServerCore

@Suite struct `Validating admission policies` {
  private typealias Scenario = WebhookScenario
  private let scenario: Scenario

  init() throws { scenario = try Scenario() }

  private func require(_ expression: String, _ more: JSONValue = [:], _ binding: JSONValue = [:]) {
    scenario.enforce(
      Scenario.merged(["validations": [["expression": .string(expression)]]], more), binding)
  }

  @Test func `a policy applies while its binding exists and never to policies themselves`() {
    scenario.policy([
      "matchConstraints": ["resourceRules": Scenario.rules("*/*")],
      "validations": [["expression": "false"]],
    ])
    #expect(scenario.send("POST", Scenario.maps, Scenario.map("early")).code == 201)
    scenario.binding()
    #expect(scenario.createMap().code == 422)
    #expect(
      scenario.send("DELETE", Scenario.group + "/validatingadmissionpolicybindings/p").code == 200)
    #expect(scenario.createMap().code == 201)
  }

  @Test func `expressions can read the request, the namespace and both objects`() {
    scenario.createMap()
    require(
      """
      request.operation == 'UPDATE' && request.resource.resource == 'configmaps' && request.dryRun
      && request.name == 'c' && namespaceObject.metadata.name == 'default'
      && oldObject.data.k == 'v' && object.data.k == 'w'
      """)
    func code(_ query: String, _ value: JSONValue) -> Int {
      scenario.send(
        "PATCH", Scenario.maps + "/c" + query, ["data": ["k": value]], fields: Scenario.merge
      )
      .code
    }
    #expect(
      [code("?dryRun=All", "w"), code("?dryRun=All", "x"), code("", "w")] == [200, 422, 422])
  }

  @Test func `expressions can query the authorizer for the user and for service accounts`() {
    let rbac = "/apis/rbac.authorization.k8s.io/v1/namespaces/default"
    let grants: [(String, String, JSONValue)] = [
      ("writers", "create", ["kind": "User", "name": "alice"]),
      ("judges", "approve", ["kind": "ServiceAccount", "name": "judge"]),
    ]
    for (name, verb, subject) in grants {
      let rule: JSONValue = [
        "apiGroups": [""], "resources": ["configmaps"], "verbs": [.string(verb)],
      ]
      scenario.create(rbac + "/roles", ["metadata": ["name": .string(name)], "rules": [rule]])
      scenario.create(
        rbac + "/rolebindings",
        [
          "metadata": ["name": .string(name)], "roleRef": ["kind": "Role", "name": .string(name)],
          "subjects": [subject],
        ])
    }
    require(
      """
      authorizer.requestResource.check('approve').allowed() || authorizer
        .serviceAccount('default', object.metadata.name).group('').resource('configmaps')
        .namespace('default').check('approve').reason().contains('judges')
      """)
    let codes = ["other", "judge"].map {
      scenario.server.send("POST", Scenario.maps, user: .alice, body: Scenario.map($0)).code
    }
    #expect(codes == [422, 201] && scenario.createMap().code == 201)
  }

  @Test func `an error in a variable fails the policy only if the variable is evaluated`() {
    require(
      "object.metadata.name == 'spared' || variables.bad == 1",
      ["variables": [["name": "bad", "expression": "object.data.nope"]]])
    #expect(scenario.send("POST", Scenario.maps, Scenario.map("spared")).code == 201)
    let message = scenario.createMap().json["message"]?.string ?? ""
    #expect(message.hasSuffix("composited variable \"bad\" fails to evaluate: no such key: nope"))
  }

  @Test func `a long chain of variables does not exhaust the stack`() {
    let chain = (0..<3000).map { index -> JSONValue in
      let expression = index == 0 ? "0" : "variables.v\(index - 1) + 1"
      return ["name": .string("v\(index)"), "expression": .string(expression)]
    }
    let spec: JSONValue = [
      "matchConstraints": ["resourceRules": Scenario.rules("configmaps")],
      "variables": .array(chain),
      "validations": [["expression": "variables.v2999 != 2999"]],
    ]
    // Writes directly to the store, because managed fields for such a long list take seconds in a
    // debug build.
    let policy: JSONValue = ["metadata": ["name": "p"], "spec": spec]
    let put = PutRequest(
      key: "/registry/validatingadmissionpolicies/p", value: Bytes(policy.text()))
    _ = scenario.harness.store.execute(.txn(TxnRequest(success: [RequestOp(request: .put(put))])))
    scenario.binding()
    #expect(scenario.createMap().json["message"]?.string?.contains("failed expression") == true)
  }

  @Test func `an expression that exceeds the cost limit is stopped`() {
    let costly = "object.data.k.split('').all(a, object.data.k.split('').all(b, a == b))"
    require(costly)
    let large = Scenario.map(data: ["k": .string(String(repeating: "a", count: 5000))])
    let message = scenario.send("POST", Scenario.maps, large).json["message"]?.string ?? ""
    #expect(message.hasSuffix("operation cancelled: actual cost limit exceeded"))
    #expect(scenario.createMap().code == 201)
  }

  @Test func `a binding can select by namespace, by name and by exclusion`() {
    scenario.create(
      "/api/v1/namespaces", ["metadata": ["name": "strict", "labels": ["level": "high"]]])
    let excluded = Scenario.merged(
      Scenario.rules("configmaps").array?[0] ?? .null, ["resourceNames": ["free"]])
    let resources: JSONValue = [
      "namespaceSelector": ["matchLabels": ["level": "high"]], "excludeResourceRules": [excluded],
    ]
    require("false", [:], ["matchResources": resources])
    let codes = ["c", "free"].map {
      scenario.send("POST", "/api/v1/namespaces/strict/configmaps", Scenario.map($0)).code
    }
    #expect(codes == [422, 201] && scenario.createMap().code == 201)
  }

  @Test func `policies run after mutating webhooks and before validating webhooks`() {
    scenario.mutating(Scenario.webhook(path: "/change"))
    scenario.validating(Scenario.webhook())
    scenario.respond = { _, _ in Scenario.patching(["op": "add", "path": "/data/k", "value": "w"]) }
    require("object.data.k == 'v'")
    #expect(scenario.createMap().code == 422 && scenario.paths == ["/change"])
  }
}
