import HTTP
import JSON
import Testing

@testable import APIServerCore

/// A cluster in which the administrator creates roles and bindings, and other users send requests.
struct RBACScenario {
  let harness = APIHarness()

  init() {
    create("/api/v1/namespaces", ["kind": "Namespace", "metadata": ["name": "w"]])
    create("/api/v1/namespaces", ["kind": "Namespace", "metadata": ["name": "v"]])
  }

  private static let rbac = "/apis/rbac.authorization.k8s.io/v1"

  func create(_ path: String, _ body: JSONValue, source: SourceLocation = #_sourceLocation) {
    let response = harness.send("POST", path, body: body)
    #expect(response.code == 201, "\(response.body)", sourceLocation: source)
  }

  func clusterRole(_ name: String, _ rules: JSONValue) {
    create(
      Self.rbac + "/clusterroles",
      ["kind": "ClusterRole", "metadata": ["name": .string(name)], "rules": rules])
  }

  func role(_ name: String, in namespace: String = "w", _ rules: JSONValue) {
    create(
      Self.rbac + "/namespaces/\(namespace)/roles",
      ["kind": "Role", "metadata": ["name": .string(name)], "rules": rules])
  }

  func bindCluster(_ role: String, to subjects: JSONValue...) {
    create(
      Self.rbac + "/clusterrolebindings",
      [
        "kind": "ClusterRoleBinding", "metadata": ["name": .string(role)],
        "roleRef": [
          "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": .string(role),
        ],
        "subjects": .array(subjects),
      ])
  }

  func bind(
    _ role: String, kind: String = "Role", in namespace: String = "w", to subjects: JSONValue...
  ) {
    create(
      Self.rbac + "/namespaces/\(namespace)/rolebindings",
      [
        "kind": "RoleBinding", "metadata": ["name": .string(role)],
        "roleRef": [
          "apiGroup": "rbac.authorization.k8s.io", "kind": .string(kind), "name": .string(role),
        ],
        "subjects": .array(subjects),
      ])
  }

  static func user(_ name: String) -> JSONValue {
    ["apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": .string(name)]
  }

  static func group(_ name: String) -> JSONValue {
    ["apiGroup": "rbac.authorization.k8s.io", "kind": "Group", "name": .string(name)]
  }

  static func account(_ namespace: String, _ name: String) -> JSONValue {
    ["kind": "ServiceAccount", "namespace": .string(namespace), "name": .string(name)]
  }

  /// Returns the status code of a request by this user.
  func code(_ user: ClientCertificate?, _ method: String, _ target: String) -> Int {
    harness.send(method, target, user: user).code
  }

  /// Returns the Status with which a request is rejected.
  func forbiddenStatus(
    _ user: ClientCertificate?, _ method: String, _ target: String, body: JSONValue? = nil,
    source: SourceLocation = #_sourceLocation
  ) -> JSONValue {
    let response = harness.send(method, target, user: user, body: body)
    #expect(response.code == 403, "\(response.body)", sourceLocation: source)
    #expect(response.json["reason"] == "Forbidden", sourceLocation: source)
    return response.json
  }
}

extension ClientCertificate {
  static let alice = ClientCertificate(commonName: "alice", organizations: [])
  static let bob = ClientCertificate(commonName: "bob", organizations: ["team"])
}
