import Base
import HTTP
import JSON
import Registry
import Testing

@testable import APIServerCore

/// The expected messages are those of kube-apiserver 1.33.
@Suite struct `Privilege escalation prevention` {
  private let scenario = RBACScenario()
  private let roles = "/apis/rbac.authorization.k8s.io/v1/namespaces/w/roles"
  private let bindings = "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings"
  private let writes: JSONValue = [
    "apiGroups": ["rbac.authorization.k8s.io"], "resources": ["*"], "verbs": ["create"],
  ]

  private func role(_ rules: JSONValue) -> JSONValue {
    ["kind": "Role", "metadata": ["name": "esc"], "rules": rules]
  }

  private func binding(of role: String) -> JSONValue {
    [
      "kind": "ClusterRoleBinding", "metadata": ["name": "esc"],
      "roleRef": [
        "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": .string(role),
      ],
      "subjects": [RBACScenario.user("alice")],
    ]
  }

  @Test func `a user cannot create a role with permissions that they do not hold`() {
    scenario.clusterRole("writer", [writes])
    scenario.bindCluster("writer", to: RBACScenario.user("alice"))
    let status = scenario.forbiddenStatus(
      .alice, "POST", roles,
      body: role([["apiGroups": [""], "resources": ["secrets"], "verbs": ["get", "list"]]]))
    #expect(
      status["message"]
        == """
        roles.rbac.authorization.k8s.io "esc" is forbidden: user "alice" \
        (groups=["system:authenticated"]) is attempting to grant RBAC permissions not currently \
        held:\n{APIGroups:[""], Resources:["secrets"], Verbs:["get" "list"]}
        """)
    #expect(
      status["details"]
        == ["name": "esc", "group": "rbac.authorization.k8s.io", "kind": "roles"])
  }

  @Test(arguments: ["POST", "PUT", "PATCH", "apply"])
  func `a dry run that escalates privileges is also rejected`(method: String) {
    scenario.clusterRole(
      "writer",
      [
        [
          "apiGroups": ["rbac.authorization.k8s.io"], "resources": ["*"],
          "verbs": ["create", "update", "patch", "get", "delete"],
        ]
      ])
    scenario.bindCluster("writer", to: RBACScenario.user("alice"))
    let more = role([["apiGroups": [""], "resources": ["secrets"], "verbs": ["get"]]])
    if method != "POST" {
      scenario.create(
        roles,
        role([
          [
            "apiGroups": ["rbac.authorization.k8s.io"], "resources": ["*"],
            "verbs": ["get"],
          ]
        ]))
    }
    var (target, fields) = (roles, HeaderFields())
    switch method {
    case "POST": break
    case "PATCH":
      target += "/esc"
      fields.append("content-type", "application/merge-patch+json")
    case "apply":
      target += "/esc"
      fields.append("content-type", "application/apply-patch+yaml")
    default: target += "/esc"
    }
    let verb = method == "apply" ? "PATCH" : method
    let body =
      method == "apply" ? more.adding("apiVersion", "rbac.authorization.k8s.io/v1") : more
    let query = method == "apply" ? "fieldManager=m&force=true&" : ""
    let revision = scenario.harness.store.revision
    for dryRun in ["dryRun=All", ""] {
      let response = scenario.harness.send(
        verb, "\(target)?\(query)\(dryRun)", user: .alice, fields: fields, body: body)
      #expect(response.code == 403, "\(response.body.text)")
      #expect(
        response.json["message"]?.string?.contains(
          "is attempting to grant RBAC permissions not currently held") == true)
    }
    #expect(scenario.harness.store.revision == revision)
  }

  @Test func `deleting a role needs no escalation check`() {
    scenario.clusterRole(
      "remover",
      [
        [
          "apiGroups": ["rbac.authorization.k8s.io"], "resources": ["*"], "verbs": ["delete"],
        ]
      ])
    scenario.bindCluster("remover", to: RBACScenario.user("alice"))
    let rule: JSONValue = ["apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]]
    scenario.create(
      roles,
      ["kind": "Role", "metadata": ["name": "esc", "finalizers": ["a.b/c"]], "rules": [rule]])
    scenario.clusterRole("all", [rule])
    scenario.create(
      bindings,
      [
        "kind": "ClusterRoleBinding", "metadata": ["name": "esc", "finalizers": ["a.b/c"]],
        "roleRef": [
          "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "all",
        ],
        "subjects": [RBACScenario.user("bob")],
      ])
    #expect(scenario.code(.alice, "DELETE", "\(roles)/esc") == 200)
    #expect(scenario.code(.alice, "DELETE", "\(bindings)/esc") == 200)
  }

  @Test func `a user cannot bind a role with permissions that they do not hold`() {
    scenario.clusterRole("writer", [writes])
    scenario.bindCluster("writer", to: RBACScenario.user("alice"))
    scenario.clusterRole(
      "all",
      [
        ["apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]],
        ["nonResourceURLs": ["*"], "verbs": ["*"]],
      ])
    let status = scenario.forbiddenStatus(.alice, "POST", bindings, body: binding(of: "all"))
    #expect(
      status["message"]
        == """
        clusterrolebindings.rbac.authorization.k8s.io "esc" is forbidden: user "alice" \
        (groups=["system:authenticated"]) is attempting to grant RBAC permissions not currently \
        held:\n{APIGroups:["*"], Resources:["*"], Verbs:["*"]}\n{NonResourceURLs:["*"], Verbs:["*"]}
        """)
    let none = scenario.harness.send("POST", bindings, user: .alice, body: binding(of: "none"))
    #expect(none.code == 404)
    #expect(none.json["message"] == #"clusterroles.rbac.authorization.k8s.io "none" not found"#)
  }

  @Test func `a user can grant a permission if they hold it or have the escalate or bind verb`() {
    let secrets: JSONValue = [
      "apiGroups": [""], "resources": ["secrets"], "verbs": ["get", "list"],
    ]
    scenario.clusterRole("holder", [writes, secrets])
    scenario.bindCluster("holder", to: RBACScenario.user("alice"))
    scenario.clusterRole(
      "trusted",
      [
        writes,
        [
          "apiGroups": ["rbac.authorization.k8s.io"], "resources": ["roles", "clusterroles"],
          "verbs": ["escalate", "bind"],
        ],
      ])
    scenario.bindCluster("trusted", to: RBACScenario.group("team"))
    #expect(
      scenario.harness.send("POST", roles, user: .alice, body: role([secrets])).code == 201)
    #expect(
      scenario.harness.send("POST", bindings, user: .bob, body: binding(of: "holder")).code == 201)
    let more: JSONValue = [
      "kind": "Role", "metadata": ["name": "more"],
      "rules": [["apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]]],
    ]
    #expect(scenario.harness.send("POST", roles, user: .bob, body: more).code == 201)
  }

  @Test func `an aggregated role requires cluster-admin privileges`() {
    scenario.clusterRole("writer", [writes])
    scenario.bindCluster("writer", to: RBACScenario.user("alice"))
    let status = scenario.forbiddenStatus(
      .alice, "POST", "/apis/rbac.authorization.k8s.io/v1/clusterroles",
      body: [
        "kind": "ClusterRole", "metadata": ["name": "agg"],
        "aggregationRule": ["clusterRoleSelectors": [["matchLabels": ["a": "b"]]]],
      ])
    #expect(
      status["message"]
        == """
        clusterroles.rbac.authorization.k8s.io "agg" is forbidden: must have cluster-admin \
        privileges to use the aggregationRule
        """)
  }
}

@Suite struct `Coverage of policy rules` {
  private func rule(
    _ verbs: [String], _ resources: [String], names: [String] = [], groups: [String] = [""]
  ) -> PolicyRule {
    PolicyRule(verbs: verbs, groups: groups, resources: resources, names: names)
  }

  @Test func `several rules together can cover one rule`() {
    let held = [rule(["get"], ["pods"]), rule(["list"], ["pods", "secrets"])]
    #expect(PolicyRule.uncoveredRules(from: held, of: [rule(["get", "list"], ["pods"])]).isEmpty)
    #expect(
      PolicyRule.uncoveredRules(
        from: held, of: [rule(["get", "list", "watch"], ["pods", "secrets"])])
        == [rule(["watch"], ["pods"]), rule(["get", "watch"], ["secrets"])])
  }

  @Test func `coverage accounts for names, subresources and wildcards`() {
    #expect(
      PolicyRule.uncoveredRules(
        from: [rule(["get"], ["pods"], names: ["a"])], of: [rule(["get"], ["pods"])])
        == [rule(["get"], ["pods"])])
    #expect(
      PolicyRule.uncoveredRules(
        from: [rule(["get"], ["pods"])], of: [rule(["get"], ["pods"], names: ["a"])]
      ).isEmpty)
    #expect(
      PolicyRule.uncoveredRules(
        from: [rule(["*"], ["*/scale"], groups: ["*"])],
        of: [rule(["get"], ["deployments/scale", "deployments"], groups: ["apps"])])
        == [rule(["get"], ["deployments"], groups: ["apps"])])
    #expect(
      PolicyRule.uncoveredRules(
        from: [PolicyRule(verbs: ["get"], paths: ["/api/*"])],
        of: [PolicyRule(verbs: ["get"], paths: ["/api/v1", "/api/*", "/apis"])])
        == [PolicyRule(verbs: ["get"], paths: ["/apis"])])
  }

  @Test func `a rule with too many combinations counts as not covered`() {
    let many = (0..<200).map { "r\($0)" }
    let huge = rule(many, many)
    #expect(PolicyRule.uncoveredRules(from: [rule(["get"], ["pods"])], of: [huge]) == [huge])
    #expect(PolicyRule.uncoveredRules(from: PolicyRule.everything, of: [huge]).isEmpty)
  }
}

extension JSONValue {
  fileprivate func adding(_ name: String, _ value: JSONValue) -> JSONValue {
    var object = object ?? JSONObject()
    object[name] = value
    return .object(object)
  }
}
