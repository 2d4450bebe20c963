import Base
import HTTP
import JSON
import Testing

@testable import APIServerCore

extension ClientCertificate {
  fileprivate static let n1 = ClientCertificate(
    commonName: "system:node:n1", organizations: ["system:nodes"])
}

/// Tests a kubelet with its own certificate against kube-apiserver's Node authorizer and
/// NodeRestriction admission rules.
@Suite struct `Node authorization` {
  private let scenario = RBACScenario()

  /// Creates one pod on each of two nodes, and all objects that they reference.
  init() {
    for node in ["n1", "n2"] {
      let name = JSONValue.string
      scenario.create("/api/v1/nodes", ["metadata": ["name": name(node)]])
      for plural in ["secrets", "configmaps"] {
        scenario.create(
          "/api/v1/namespaces/w/\(plural)", ["metadata": ["name": name("env-\(node)")]])
      }
      for secret in ["tls-\(node)", "disk-\(node)"] {
        scenario.create("/api/v1/namespaces/w/secrets", ["metadata": ["name": name(secret)]])
      }
      createStorage(node)
      scenario.create(
        "/api/v1/namespaces/w/pods",
        [
          "metadata": ["name": name("p-\(node)")],
          "spec": [
            "nodeName": name(node), "serviceAccountName": name("acc-\(node)"),
            "containers": [
              [
                "name": "c", "image": "none",
                "envFrom": [
                  ["secretRef": ["name": name("env-\(node)")]],
                  ["configMapRef": ["name": name("env-\(node)")]],
                ],
              ]
            ],
            "volumes": [
              ["name": "t", "secret": ["secretName": name("tls-\(node)")]],
              [
                "name": "a", "projected": ["sources": [["serviceAccountToken": ["path": "token"]]]],
              ],
              ["name": "d", "persistentVolumeClaim": ["claimName": name("data-\(node)")]],
            ],
          ],
        ])
    }
  }

  private func createStorage(_ node: String) {
    let amount: JSONValue = ["storage": "1Gi"]
    scenario.create(
      "/api/v1/persistentvolumes",
      [
        "metadata": ["name": .string("disk-\(node)")],
        "spec": [
          "capacity": amount, "accessModes": ["ReadWriteOnce"],
          "claimRef": ["namespace": "w", "name": .string("data-\(node)")],
          "csi": [
            "driver": "d", "volumeHandle": "h",
            "nodeStageSecretRef": ["namespace": "w", "name": .string("disk-\(node)")],
          ],
        ],
      ])
    scenario.create(
      "/api/v1/namespaces/w/persistentvolumeclaims",
      [
        "metadata": ["name": .string("data-\(node)")],
        "spec": [
          "accessModes": ["ReadWriteOnce"], "resources": ["requests": amount],
          "volumeName": .string("disk-\(node)"), "storageClassName": "",
        ],
      ])
  }

  private static let namespacePath = "/api/v1/namespaces/w"

  @Test(arguments: [
    "\(namespacePath)/secrets/env-", "\(namespacePath)/secrets/tls-",
    "\(namespacePath)/secrets/disk-",
    "\(namespacePath)/configmaps/env-", "\(namespacePath)/persistentvolumeclaims/data-",
    "/api/v1/persistentvolumes/disk-", "\(namespacePath)/pods/p-", "/api/v1/nodes/",
  ]) func `a node can read the objects that its pods use but not those of other nodes`(
    _ path: String
  ) {
    #expect(scenario.code(.n1, "GET", path + "n1") == 200)
    #expect(scenario.code(.n1, "GET", path + "n2") == 403)
    #expect(scenario.code(.n1, "DELETE", path + "n2") == 403)
  }

  @Test func `a node can list its own pods and single objects by name`() {
    #expect(scenario.code(.n1, "GET", "/api/v1/pods?fieldSelector=spec.nodeName%3Dn1") == 200)
    #expect(scenario.code(.n1, "GET", "/api/v1/pods?fieldSelector=spec.nodeName%3Dn2") == 403)
    #expect(scenario.code(.n1, "GET", "/api/v1/nodes?fieldSelector=metadata.name%3Dn1") == 200)
    #expect(scenario.code(.n1, "GET", "\(Self.namespacePath)/secrets") == 403)
    let selected = "\(Self.namespacePath)/secrets?fieldSelector=metadata.name%3D"
    #expect(scenario.code(.n1, "GET", selected + "tls-n1") == 200)
    #expect(scenario.code(.n1, "GET", selected + "tls-n2") == 403)
    #expect(scenario.code(.n1, "GET", "/api/v1/services") == 200)
    let status = scenario.forbiddenStatus(.n1, "GET", "\(Self.namespacePath)/secrets/tls-n2")
    #expect(
      status["message"] == """
        secrets "tls-n2" is forbidden: User "system:node:n1" cannot get resource "secrets" in API \
        group "" in the namespace "w": no relationship found between node 'n1' and this object
        """)
  }

  @Test func `a node identity requires both the system:node: prefix and the system:nodes group`() {
    for (name, groups) in [("system:node:n1", []), ("n1", ["system:nodes"])] {
      let user = ClientCertificate(commonName: name, organizations: groups)
      #expect(scenario.code(user, "GET", "/api/v1/nodes/n1") == 403)
    }
  }

  /// Returns the status code of a write by the node.
  private func write(_ method: String, _ target: String, _ body: JSONValue) -> Int {
    scenario.harness.send(method, target, user: .n1, body: body).code
  }

  @Test func `a node can write its own Node, its Lease and its pods' status`() {
    let status: JSONValue = ["status": ["capacity": ["cpu": "4"]]]
    let merge: HeaderFields = ["content-type": "application/merge-patch+json"]
    func patch(_ target: String, _ body: JSONValue) -> Int {
      scenario.harness.send("PATCH", target, user: .n1, fields: merge, body: body).code
    }
    #expect(patch("/api/v1/nodes/n1/status", status) == 200)
    #expect(patch("/api/v1/nodes/n2/status", status) == 403)
    let phase: JSONValue = ["status": ["phase": "Running"]]
    #expect(patch("\(Self.namespacePath)/pods/p-n1/status", phase) == 200)
    #expect(patch("\(Self.namespacePath)/pods/p-n2/status", phase) == 403)
    #expect(patch("\(Self.namespacePath)/pods/gone/status", phase) == 404)
    scenario.create("/api/v1/namespaces", ["metadata": ["name": "kube-node-lease"]])
    let leases = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"
    func lease(_ name: String) -> JSONValue {
      ["metadata": ["name": .string(name)], "spec": ["holderIdentity": .string(name)]]
    }
    #expect(write("POST", leases, lease("n1")) == 201)
    #expect(write("POST", leases, lease("n2")) == 403)
    #expect(scenario.code(.n1, "GET", leases + "/n1") == 200)
    #expect(scenario.code(.n1, "GET", leases) == 403)
  }

  @Test func `a node cannot attract pods with labels, taints or pods that it creates`() {
    let merge: HeaderFields = ["content-type": "application/merge-patch+json"]
    func patch(_ body: JSONValue) -> APIResponse {
      scenario.harness.send("PATCH", "/api/v1/nodes/n1", user: .n1, fields: merge, body: body)
    }
    func labels(_ name: String) -> JSONValue {
      ["metadata": ["labels": .object(JSONObject([.init(name: name, value: "x")]))]]
    }
    #expect(patch(labels("topology.kubernetes.io/zone")).code == 200)
    #expect(patch(labels("example.com/kind")).code == 200)
    #expect(patch(labels("node-role.kubernetes.io/control-plane")).code == 403)
    let rejection = patch(labels("node-restriction.kubernetes.io/fips"))
    #expect(
      rejection.json["message"] == """
        nodes "n1" is forbidden: node "n1" is not allowed to modify labels: \
        node-restriction.kubernetes.io/fips
        """)
    #expect(patch(["spec": ["taints": []]]).code == 403)
  }

  /// Returns an owner reference to the node, with `changes` applied.
  private func owner(_ changes: [String: JSONValue] = [:]) -> JSONValue {
    let uid = scenario.harness.send("GET", "/api/v1/nodes/n1").json["metadata"]?["uid"]?.string
    var owner = JSONObject([
      .init(name: "apiVersion", value: "v1"), .init(name: "kind", value: "Node"),
      .init(name: "name", value: "n1"), .init(name: "uid", value: .string(uid ?? "")),
      .init(name: "controller", value: true),
    ])
    for (name, value) in changes { owner[name] = value }
    return .object(owner)
  }

  @Test func `a node can create only mirror pods that it alone owns`() {
    let container: JSONValue = ["name": "c", "image": "none"]
    let itself = owner()
    func pod(
      _ name: String, mirror: Bool, node: String, _ more: JSONValue = [],
      owners: [JSONValue]? = nil
    ) -> JSONValue {
      let annotations: JSONValue = mirror ? ["kubernetes.io/config.mirror": "h"] : [:]
      return [
        "metadata": [
          "name": .string(name), "annotations": annotations,
          "ownerReferences": .array(owners ?? [itself]),
        ],
        "spec": ["nodeName": .string(node), "containers": [container], "volumes": more],
      ]
    }
    let pods = "\(Self.namespacePath)/pods"
    #expect(write("POST", pods, pod("a", mirror: false, node: "n1")) == 403)
    #expect(write("POST", pods, pod("b", mirror: true, node: "n2")) == 403)
    let secret: JSONValue = [["name": "s", "secret": ["secretName": "tls-n2"]]]
    #expect(write("POST", pods, pod("c", mirror: true, node: "n1", secret)) == 403)
    for owners: [JSONValue] in [
      [], [itself, owner(["name": "n2"])],
      [owner(["kind": "ReplicaSet", "apiVersion": "apps/v1"])],
      [owner(["uid": "another"])], [owner(["controller": false])],
      [owner(["blockOwnerDeletion": true])],
    ] {
      #expect(write("POST", pods, pod("e", mirror: true, node: "n1", owners: owners)) == 403)
    }
    #expect(write("POST", pods, pod("d", mirror: true, node: "n1")) == 201)
    #expect(scenario.code(.n1, "DELETE", "\(pods)/d") == 200)
    #expect(scenario.code(.n1, "DELETE", "\(pods)/p-n2") == 403)
  }

  @Test func `a node gets tokens only for its own pods`() {
    for node in ["n1", "n2"] {
      scenario.create(
        "\(Self.namespacePath)/serviceaccounts", ["metadata": ["name": .string("acc-\(node)")]])
    }
    func code(_ node: String, _ pod: String?, namesUID: Bool = true) -> Int {
      var spec = JSONObject()
      if let pod {
        let found = scenario.harness.send("GET", "\(Self.namespacePath)/pods/\(pod)").json
        spec["boundObjectRef"] = [
          "apiVersion": "v1", "kind": "Pod", "name": .string(pod),
          "uid": namesUID ? found["metadata"]?["uid"] ?? "" : "",
        ]
      }
      return write(
        "POST", "\(Self.namespacePath)/serviceaccounts/acc-\(node)/token", ["spec": .object(spec)])
    }
    #expect(code("n1", "p-n1") == 201)
    #expect(code("n1", nil) == 403)
    #expect(code("n1", "p-n1", namesUID: false) == 403)
    #expect(code("n2", "p-n2") == 403)
  }
}

/// The Lease of a node that keeps a heartbeat in the store.
@Suite struct `A node's Lease` {
  private let scenario = RBACScenario()
  private static let path = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"

  private func renewTime(_ target: String = path + "/n1") -> String? {
    let json = scenario.harness.send("GET", target).json
    return (json["items"]?[0] ?? json)["spec"]?["renewTime"]?.string
  }

  private func setReady(_ status: String, since: String) {
    let condition: JSONValue = [
      "type": "Ready", "status": .string(status), "lastTransitionTime": .string(since),
    ]
    let response = scenario.harness.send(
      "PATCH", "/api/v1/nodes/n1/status", fields: ["content-type": "application/merge-patch+json"],
      body: ["status": ["conditions": [condition]]])
    #expect(response.code == 200)
  }

  init() {
    scenario.create("/api/v1/namespaces", ["metadata": ["name": "kube-node-lease"]])
    scenario.create("/api/v1/nodes", ["metadata": ["name": "n1"]])
    scenario.create(
      Self.path,
      [
        "metadata": ["name": "n1"],
        "spec": ["holderIdentity": "n1", "leaseDurationSeconds": 10],
      ])
  }

  @Test func `renewTime advances without a store write while the node is ready`() throws {
    #expect(renewTime() == nil)
    setReady("True", since: "2026-01-01T00:00:00Z")
    let revision = scenario.harness.store.revision
    let first = try #require(renewTime())
    scenario.harness.advance(.seconds(7))
    let second = try #require(renewTime())
    let (before, after) = (WallTime(rfc3339: first), WallTime(rfc3339: second))
    #expect(try #require(after).milliseconds - #require(before).milliseconds == 7000)
    #expect(renewTime(Self.path) == second)
    #expect(renewTime(Self.path + "?resourceVersion=\(revision)&limit=1") == second)
    #expect(scenario.harness.store.revision == revision)
    setReady("Unknown", since: "2026-01-01T00:00:09Z")
    #expect(renewTime() == "2026-01-01T00:00:09.000000Z")
    #expect(renewTime(Self.path) == "2026-01-01T00:00:09.000000Z")
  }

  @Test func `a renewTime written by a kubelet is returned unchanged`() {
    setReady("True", since: "2026-01-01T00:00:00Z")
    let response = scenario.harness.send(
      "PATCH", Self.path + "/n1", fields: ["content-type": "application/merge-patch+json"],
      body: ["spec": ["renewTime": "2026-01-01T00:00:03.000000Z"]])
    #expect(response.code == 200)
    #expect(renewTime() == "2026-01-01T00:00:03.000000Z")
  }
}
