import JSON
import KubeClientCore

/// The roles and bindings of add-ons.
enum RBACManifests {
  private static let group = "rbac.authorization.k8s.io"

  static func rule(_ group: JSONValue, _ resources: JSONValue, _ verbs: JSONValue) -> JSONValue {
    ["apiGroups": [group], "resources": resources, "verbs": verbs]
  }

  /// Returns a role and a binding that grant `rules` to the add-on's process, in one namespace or
  /// cluster-wide.
  static func roleAndBinding(of addOn: String, in namespace: String? = nil, _ rules: JSONValue)
    -> [JSONValue]
  {
    let name = AddOn.userName(of: addOn)
    return roleAndBinding(name, in: namespace, rules, for: userSubject(name))
  }

  static func userSubject(_ name: String) -> JSONValue {
    ["apiGroup": .string(group), "kind": "User", "name": .string(name)]
  }

  static func serviceAccountWithRole(_ name: String, in namespace: String, _ rules: JSONValue)
    -> [JSONValue]
  {
    let subject: JSONValue = [
      "kind": "ServiceAccount", "namespace": .string(namespace), "name": .string(name),
    ]
    return [
      APIObjectReference("v1", "ServiceAccount", namespace: namespace, name: name).makeObject()
    ]
      + roleAndBinding(name, in: namespace, rules, for: subject)
  }

  /// Without a namespace, the role and its binding are cluster-wide.
  static func roleAndBinding(
    _ name: String, in namespace: String?, _ rules: JSONValue, for subject: JSONValue
  ) -> [JSONValue] {
    let kind = namespace == nil ? "ClusterRole" : "Role"
    let role = APIObjectReference(group + "/v1", kind, namespace: namespace, name: name)
    return [
      role.makeObject(["rules": rules]), binding(name, in: namespace, to: name, for: subject),
    ]
  }

  /// Returns a RoleBinding or, without a namespace, a ClusterRoleBinding.
  static func binding(
    _ name: String, in namespace: String?, to role: String, for subject: JSONValue
  ) -> JSONValue {
    let kind = namespace == nil ? "ClusterRole" : "Role"
    let address = APIObjectReference(
      group + "/v1", kind + "Binding", namespace: namespace, name: name)
    return address.makeObject([
      "roleRef": ["apiGroup": .string(group), "kind": .string(kind), "name": .string(role)],
      "subjects": [subject],
    ])
  }

  /// Returns ClusterRoles that aggregate an add-on's resources into the built-in roles `view` and
  /// `edit`.
  static func userRoles(
    of addOn: String, _ resources: JSONValue, readOnly: [JSONValue] = [],
    group apiGroup: String = "keelson.dev"
  ) -> [JSONValue] {
    let additions: [(role: String, verbs: JSONValue)] = [
      ("view", ["get", "list", "watch"]),
      ("edit", ["create", "update", "patch", "delete", "deletecollection"]),
    ]
    return additions.map { role, verbs in
      APIObjectReference(group + "/v1", "ClusterRole", name: "keelson:\(addOn):\(role)").makeObject(
        [
          "metadata": ["labels": ["\(group)/aggregate-to-\(role)": "true"]],
          "rules": [
            rule(
              .string(apiGroup), .array(resources.elements + (role == "view" ? readOnly : [])),
              verbs)
          ],
        ])
    }
  }
}
