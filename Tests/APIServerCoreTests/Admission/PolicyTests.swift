import Base
import EtcdAPI
import HTTP
import JSON
import Testing

@testable import APIServerCore

@Suite struct `Validating admission policies` {
  private typealias Story = ExtensionStory
  private let story: Story

  init() throws { story = try Story() }

  private func require(_ expression: String, _ more: JSONValue = [:], _ binding: JSONValue = [:]) {
    story.enforce(
      Story.merged(["validations": [["expression": .string(expression)]]], more), binding)
  }

  @Test func `act from their binding's creation to its deletion, and never on themselves`() {
    story.policy([
      "matchConstraints": ["resourceRules": Story.rules("*/*")],
      "validations": [["expression": "false"]],
    ])
    #expect(story.send("POST", Story.maps, Story.map("early")).code == 201)
    story.binding()
    #expect(story.createMap().code == 422)
    #expect(story.send("DELETE", Story.group + "/validatingadmissionpolicybindings/p").code == 200)
    #expect(story.createMap().code == 201)
  }

  @Test func `see the request, the namespace and both objects`() {
    story.createMap()
    require(
      """
      request.operation == 'UPDATE' && request.resource.resource == 'configmaps' && request.dryRun
      && request.name == 'c' && namespaceObject.metadata.name == 'default'
      && oldObject.data.k == 'v' && object.data.k == 'w'
      """)
    func code(_ query: String, _ value: JSONValue) -> Int {
      story.send("PATCH", Story.maps + "/c" + query, ["data": ["k": value]], fields: Story.merge)
        .code
    }
    #expect(
      [code("?dryRun=All", "w"), code("?dryRun=All", "x"), code("", "w")] == [200, 422, 422])
  }

  @Test func `ask the authorizer about the user and about service accounts`() {
    let rbac = "/apis/rbac.authorization.k8s.io/v1/namespaces/default"
    let grants: [(String, String, JSONValue)] = [
      ("writers", "create", ["kind": "User", "name": "alice"]),
      ("judges", "approve", ["kind": "ServiceAccount", "name": "judge"]),
    ]
    for (name, verb, subject) in grants {
      let rule: JSONValue = [
        "apiGroups": [""], "resources": ["configmaps"], "verbs": [.string(verb)],
      ]
      story.make(rbac + "/roles", ["metadata": ["name": .string(name)], "rules": [rule]])
      story.make(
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
      story.server.send("POST", Story.maps, user: .alice, body: Story.map($0)).code
    }
    #expect(codes == [422, 201] && story.createMap().code == 201)
  }

  @Test func `a variable's error counts only where the evaluation gets to it`() {
    require(
      "object.metadata.name == 'spared' || variables.bad == 1",
      ["variables": [["name": "bad", "expression": "object.data.nope"]]])
    #expect(story.send("POST", Story.maps, Story.map("spared")).code == 201)
    let message = story.createMap().json["message"]?.string ?? ""
    #expect(message.hasSuffix("composited variable \"bad\" fails to evaluate: no such key: nope"))
  }

  @Test func `a long chain of variables does not exhaust the stack`() {
    let chain = (0..<3000).map { index -> JSONValue in
      let expression = index == 0 ? "0" : "variables.v\(index - 1) + 1"
      return ["name": .string("v\(index)"), "expression": .string(expression)]
    }
    let spec: JSONValue = [
      "matchConstraints": ["resourceRules": Story.rules("configmaps")], "variables": .array(chain),
      "validations": [["expression": "variables.v2999 != 2999"]],
    ]
    // It goes to the store directly: managed fields for so long a list take seconds in debug.
    let policy: JSONValue = ["metadata": ["name": "p"], "spec": spec]
    let put = PutRequest(
      key: "/registry/validatingadmissionpolicies/p", value: Bytes(policy.text()))
    _ = story.harness.store.answer(.txn(TxnRequest(success: [RequestOp(request: .put(put))])))
    story.binding()
    #expect(story.createMap().json["message"]?.string?.contains("failed expression") == true)
  }

  @Test func `an expression that costs too much is stopped`() {
    let costly = "object.data.k.split('').all(a, object.data.k.split('').all(b, a == b))"
    require(costly)
    let large = Story.map(data: ["k": .string(String(repeating: "a", count: 5000))])
    let message = story.send("POST", Story.maps, large).json["message"]?.string ?? ""
    #expect(message.hasSuffix("operation cancelled: actual cost limit exceeded"))
    #expect(story.createMap().code == 201)
  }

  @Test func `a binding narrows by namespace, by name and by exclusion`() {
    story.make("/api/v1/namespaces", ["metadata": ["name": "strict", "labels": ["level": "high"]]])
    let spared = Story.merged(
      Story.rules("configmaps").array?[0] ?? .null, ["resourceNames": ["free"]])
    let resources: JSONValue = [
      "namespaceSelector": ["matchLabels": ["level": "high"]], "excludeResourceRules": [spared],
    ]
    require("false", [:], ["matchResources": resources])
    let codes = ["c", "free"].map {
      story.send("POST", "/api/v1/namespaces/strict/configmaps", Story.map($0)).code
    }
    #expect(codes == [422, 201] && story.createMap().code == 201)
  }

  @Test func `judge what webhooks have made of the object, and spare validating ones the call`() {
    story.mutating(Story.webhook(path: "/change"))
    story.validating(Story.webhook())
    story.respond = { _, _ in Story.patching(["op": "add", "path": "/data/k", "value": "w"]) }
    require("object.data.k == 'v'")
    #expect(story.createMap().code == 422 && story.paths == ["/change"])
  }
}
