import JSON
import Objects
import Registry
import Testing

@testable import APIServerCore

@Suite struct `RBAC authorization` {
  private let scenario = RBACScenario()
  private let read: JSONValue = [
    ["apiGroups": [""], "resources": ["configmaps"], "verbs": ["get"]]
  ]

  /// A request by alice, and kube-apiserver 1.33's rejection of it.
  private struct ExpectedRejection {
    let method: String
    let target: String
    let message: String
    let details: JSONValue
  }

  private static let rejections = [
    ExpectedRejection(
      method: "GET", target: "/api/v1/namespaces/v/pods",
      message: """
        pods is forbidden: User "alice" cannot list resource "pods" in API group "" in the \
        namespace "v"
        """, details: ["kind": "pods"]),
    ExpectedRejection(
      method: "GET", target: "/api/v1/namespaces/v/secrets/im",
      message: """
        secrets "im" is forbidden: User "alice" cannot get resource "secrets" in API group "" in \
        the namespace "v"
        """, details: ["name": "im", "kind": "secrets"]),
    ExpectedRejection(
      method: "GET", target: "/api/v1/nodes",
      message: """
        nodes is forbidden: User "alice" cannot list resource "nodes" in API group "" at the \
        cluster scope
        """, details: ["kind": "nodes"]),
    ExpectedRejection(
      method: "PATCH", target: "/apis/apps/v1/namespaces/v/deployments/u/scale",
      message: """
        deployments.apps "u" is forbidden: User "alice" cannot patch resource "deployments/scale" \
        in API group "apps" in the namespace "v"
        """, details: ["name": "u", "group": "apps", "kind": "deployments"]),
    ExpectedRejection(
      method: "GET", target: "/metrics",
      message: #"forbidden: User "alice" cannot get path "/metrics""#,
      details: .object(JSONObject())),
  ]

  @Test func `a rejection names the missing permission`() {
    for rejection in Self.rejections {
      let status = scenario.forbiddenStatus(.alice, rejection.method, rejection.target)
      #expect(status["message"]?.string == rejection.message)
      #expect(status["details"] == rejection.details)
    }
  }

  @Test func `a request without credentials is rejected as the anonymous user`() {
    let status = scenario.forbiddenStatus(nil, "GET", "/api/v1/pods")
    #expect(
      status["message"]
        == #"pods is forbidden: User "system:anonymous" cannot list resource "pods" in API group "" at the cluster scope"#
    )
    #expect(scenario.code(nil, "GET", "/healthz") == 200)
  }

  @Test func `a Role applies only in its namespace`() {
    scenario.role("reader", read)
    scenario.bind("reader", to: RBACScenario.user("alice"))
    #expect(scenario.code(.alice, "GET", "/api/v1/namespaces/w/configmaps/a") == 404)
    #expect(scenario.code(.alice, "GET", "/api/v1/namespaces/v/configmaps/a") == 403)
    #expect(scenario.code(.alice, "GET", "/api/v1/namespaces/w/secrets/a") == 403)
    #expect(scenario.code(.alice, "DELETE", "/api/v1/namespaces/w/configmaps/a") == 403)
    #expect(scenario.code(.bob, "GET", "/api/v1/namespaces/w/configmaps/a") == 403)
  }

  @Test func `a ClusterRole applies cluster-wide or in the namespace of its RoleBinding`() {
    scenario.clusterRole("reader", read)
    scenario.bindCluster("reader", to: RBACScenario.group("team"))
    scenario.bind("reader", kind: "ClusterRole", to: RBACScenario.user("alice"))
    #expect(scenario.code(.bob, "GET", "/api/v1/namespaces/v/configmaps/a") == 404)
    #expect(scenario.code(.alice, "GET", "/api/v1/namespaces/w/configmaps/a") == 404)
    #expect(scenario.code(.alice, "GET", "/api/v1/namespaces/v/configmaps/a") == 403)
  }

  @Test func `rules distinguish resource names and subresources`() {
    scenario.clusterRole(
      "narrow",
      [
        [
          "apiGroups": [""], "resources": ["configmaps"], "verbs": ["get", "list"],
          "resourceNames": ["one"],
        ],
        ["apiGroups": ["apps"], "resources": ["*/scale"], "verbs": ["*"]],
      ])
    scenario.bindCluster("narrow", to: RBACScenario.user("alice"))
    #expect(scenario.code(.alice, "GET", "/api/v1/namespaces/w/configmaps/one") == 404)
    #expect(scenario.code(.alice, "GET", "/api/v1/namespaces/w/configmaps/two") == 403)
    #expect(scenario.code(.alice, "GET", "/api/v1/namespaces/w/configmaps") == 403)
    let one = "/api/v1/namespaces/w/configmaps?fieldSelector=metadata.name%3Done"
    #expect(scenario.code(.alice, "GET", one) != 403)
    #expect(scenario.code(.alice, "GET", "/apis/apps/v1/namespaces/w/deployments/d/scale") != 403)
    #expect(scenario.code(.alice, "GET", "/apis/apps/v1/namespaces/w/deployments/d") == 403)
  }

  @Test func `a Role in a namespace can grant access to the Namespace object`() {
    scenario.role("own", [["apiGroups": [""], "resources": ["namespaces"], "verbs": ["get"]]])
    scenario.bind("own", to: RBACScenario.user("alice"))
    #expect(scenario.code(.alice, "GET", "/api/v1/namespaces/w") == 200)
    #expect(
      scenario.forbiddenStatus(.alice, "GET", "/api/v1/namespaces/v")["message"]
        == #"namespaces "v" is forbidden: User "alice" cannot get resource "namespaces" in API group "" in the namespace "v""#
    )
  }

  @Test func `non-resource paths are matched exactly or by prefix`() {
    scenario.clusterRole("paths", [["nonResourceURLs": ["/logs/*", "/exact"], "verbs": ["get"]]])
    scenario.bindCluster("paths", to: RBACScenario.user("alice"))
    #expect(scenario.code(.alice, "GET", "/logs/kube/x") == 404)
    #expect(scenario.code(.alice, "GET", "/exact") == 404)
    #expect(scenario.code(.alice, "GET", "/exact/more") == 403)
    #expect(scenario.code(.alice, "POST", "/exact") == 403)
  }

  @Test func `a grant or revocation applies to the next request on every server`() {
    let other = scenario.harness.startServer()
    scenario.role("reader", read)
    other.holdsDeliveries = true
    scenario.bind("reader", to: RBACScenario.user("alice"))
    // The other server's view is older than the grant, so it refreshes before it rejects.
    let requestID = other.begin("GET", "/api/v1/namespaces/w/configmaps/a", user: .alice)
    #expect(other.responses[requestID] == nil)
    other.holdsDeliveries = false
    scenario.harness.runUntilIdle()
    #expect(other.responses[requestID]?.code == 404)
  }
}

@Suite struct `Updates of RBAC roles and bindings` {
  private static func object(
    _ kind: Kind, _ name: String, in namespace: String = "", _ rest: JSONValue
  ) -> StoredObject {
    var json = rest.object ?? JSONObject()
    json["metadata"] = ["name": .string(name), "namespace": .string(namespace)]
    let key = StoreKey.object(ObjectKey(kind, namespace: namespace, name: name))
    return StoredObject(key: key, json: json, createRevision: 1, modRevision: 1)
  }

  private static func role(_ verbs: [String]) -> StoredObject {
    object(
      .clusterRole, "r",
      [
        "rules": [["apiGroups": [""], "resources": ["pods"], "verbs": .strings(verbs)]]
      ])
  }

  private static func binding(_ subjects: [JSONValue]) -> StoredObject {
    object(
      .clusterRoleBinding, "b",
      ["roleRef": ["kind": "ClusterRole", "name": "r"], "subjects": .array(subjects)])
  }

  private static let get = AccessAttributes(verb: "get", .resource(.init(plural: "pods")))

  @Test func `each change of a role or a binding takes effect`() {
    var access = RBACIndex()
    let alice = UserInfo(name: "alice")
    let role = Self.role(["get"])
    let binding = Self.binding([RBACScenario.user("alice"), RBACScenario.user("alice")])
    access.apply([ObjectChange(revision: 1, old: nil, new: binding)])
    #expect(access.allowReason(alice, may: Self.get) == nil)
    access.apply([ObjectChange(revision: 2, old: nil, new: role)])
    #expect(
      access.allowReason(alice, may: Self.get)
        == #"RBAC: allowed by ClusterRoleBinding "b" of ClusterRole "r" to User "alice""#)
    let weaker = Self.role(["list"])
    access.apply([ObjectChange(revision: 3, old: role, new: weaker)])
    #expect(access.allowReason(alice, may: Self.get) == nil)
    access.apply([ObjectChange(revision: 4, old: weaker, new: role)])
    let others = Self.binding([RBACScenario.user("bob"), RBACScenario.account("w", "robot")])
    access.apply([ObjectChange(revision: 5, old: binding, new: others)])
    #expect(access.allowReason(alice, may: Self.get) == nil)
    #expect(
      access.allowReason(UserInfo(serviceAccount: "robot", in: "w"), may: Self.get)
        == #"RBAC: allowed by ClusterRoleBinding "b" of ClusterRole "r" to ServiceAccount "robot/w""#
    )
    access.apply([ObjectChange(revision: 6, old: others, new: nil)])
    #expect(access.allowReason(UserInfo(name: "bob"), may: Self.get) == nil)
    access.apply([ObjectChange(revision: 7, old: nil, new: binding)])
    access.apply([ObjectChange(revision: 8, old: role, new: nil)])
    #expect(access.allowReason(alice, may: Self.get) == nil)
  }

  @Test func `malformed roles and bindings grant nothing and cause no failure`() {
    var access = RBACIndex()
    let malformed: [JSONValue] = [
      ["subjects": "x", "roleRef": []], ["subjects": [1, ["kind": "User"], ["kind": 7]]],
      ["subjects": [["kind": "ServiceAccount", "name": "n"]], "roleRef": ["kind": "Role"]],
      ["rules": [1, ["verbs": "get"], ["verbs": [1], "resources": nil]]],
    ]
    for json in malformed {
      for kind in [Kind.role, .clusterRole, .roleBinding, .clusterRoleBinding] {
        let object = Self.object(kind, "n", in: kind.isNamespaced ? "w" : "", json)
        access.apply([ObjectChange(revision: 1, old: nil, new: object)])
        access.apply([ObjectChange(revision: 2, old: object, new: nil)])
      }
    }
    #expect(access.allowReason(UserInfo(name: ""), may: Self.get) == nil)
    #expect(access.rules(of: UserInfo(name: ""), in: "w").isEmpty)
  }
}
