import Base
import JSON

/// The audit policy without `--audit-policy-file`. It logs no request or response bodies, and omits
/// the requests that an idle cluster makes.
enum DefaultAuditPolicy {
  static var document: Bytes {
    let discovery: JSONValue = [
      "/healthz*", "/livez*", "/readyz*", "/metrics", "/version*", "/api*", "/openapi*",
    ]
    let policy: JSONValue = [
      "apiVersion": "audit.k8s.io/v1", "kind": "Policy", "omitStages": ["RequestReceived"],
      "rules": [
        ["level": "Metadata", "resources": [["group": "", "resources": ["secrets"]]]],
        ["level": "None", "verbs": ["get", "head"], "nonResourceURLs": discovery],
        [
          "level": "None", "verbs": ["get", "list", "watch", "update", "patch"],
          "resources": [["group": "coordination.k8s.io", "resources": ["leases"]]],
        ],
        ["level": "None", "users": ["system:kube-controller-manager", "system:kube-scheduler"]],
        ["level": "None", "userGroups": ["system:nodes"]],
        ["level": "Metadata"],
      ],
    ]
    return Bytes(policy.text())
  }
}
