import APICalls
import JSON

extension AddOn {
  /// Returns a role with these rules, and its binding to the process of the named add-on. Without a
  /// namespace the rights hold in the whole cluster.
  static func rights(of name: String, in namespace: String? = nil, _ rules: JSONValue)
    -> [JSONValue]
  {
    let (group, user) = ("rbac.authorization.k8s.io", user(of: name))
    let kind = namespace == nil ? "ClusterRole" : "Role"
    return [
      ObjectAddress(group + "/v1", kind, namespace: namespace, name: user).object(["rules": rules]),
      ObjectAddress(group + "/v1", kind + "Binding", namespace: namespace, name: user).object([
        "roleRef": ["apiGroup": .string(group), "kind": .string(kind), "name": .string(user)],
        "subjects": [["apiGroup": .string(group), "kind": "User", "name": .string(user)]],
      ]),
    ]
  }
}
