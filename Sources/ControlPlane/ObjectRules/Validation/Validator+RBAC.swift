import Base
import JSON
import Objects

/// Validates rbac.authorization.k8s.io/v1 (apis/rbac/validation).
extension Validator {
  static let rbacGroup = "rbac.authorization.k8s.io"

  mutating func validateRole(_ object: JSONObject, isNamespaced: Bool) {
    let role = RBACV1.ClusterRole(object)
    forEach("rules", role.rules) { $0.validatePolicyRule($1, isNamespaced: isNamespaced) }
    withObjectIfPresent("aggregationRule", role.aggregationRule) { validator, rule in
      let field = "clusterRoleSelectors"
      if rule.clusterRoleSelectors.isEmpty {
        validator.reportRequired(
          field, "at least one clusterRoleSelector required if aggregationRule is non-nil")
      }
      validator.forEach(field, rule.clusterRoleSelectors) { validator, selector in
        let known = validator.errors.count
        validator.validateLabelSelector(selector)
        // Kubernetes also fails to convert the selector, and prints the nil result.
        if validator.errors.count > known {
          validator.reportInvalid(nil, "null", "invalid label selector.")
        }
      }
    }
  }

  private mutating func validatePolicyRule(_ rule: RBACV1.PolicyRule, isNamespaced: Bool) {
    if rule.verbs.isEmpty { reportRequired("verbs", "verbs must contain at least one value") }
    let paths = rule.nonResourceURLs
    if !paths.isEmpty {
      if isNamespaced {
        reportInvalid(
          "nonResourceURLs", list: paths, "namespaced rules cannot apply to non-resource URLs")
      }
      if !rule.apiGroups.isEmpty || !rule.resources.isEmpty || !rule.resourceNames.isEmpty {
        reportInvalid(
          "nonResourceURLs", list: paths,
          "rules cannot apply to both regular resources and non-resource URLs")
      }
      return
    }
    if rule.apiGroups.isEmpty {
      reportRequired("apiGroups", "resource rules must supply at least one api group")
    }
    if rule.resources.isEmpty {
      reportRequired("resources", "resource rules must supply at least one resource")
    }
  }

  mutating func validateRoleBinding(_ object: JSONObject, isNamespaced: Bool) {
    let binding = RBACV1.ClusterRoleBinding(object)
    let role = binding.roleRef
    withFieldPath("roleRef") { validator in
      validator.validateOneOf([Self.rbacGroup], "apiGroup", role.apiGroup)
      let kinds = isNamespaced ? ["Role", "ClusterRole"] : ["ClusterRole"]
      validator.validateOneOf(kinds, "kind", role.kind)
      validator.requireName("name", role.name, NameSyntax.validatePathSegment)
    }
    forEach("subjects", binding.subjects) { $0.validateSubject($1, isNamespaced: isNamespaced) }
  }

  private mutating func validateSubject(_ subject: RBACV1.Subject, isNamespaced: Bool) {
    let name = subject.name
    let group = subject.apiGroup
    if name.isEmpty { reportRequired("name") }
    switch subject.kind {
    case "ServiceAccount":
      if !name.isEmpty { reportInvalid("name", name, NameSyntax.validateSubdomain(name)) }
      if !group.isEmpty { reportUnsupported("apiGroup", group, [""]) }
      if !isNamespaced, subject.namespace.isEmpty { reportRequired("namespace") }
    case "User", "Group": validateOneOf([Self.rbacGroup], "apiGroup", group)
    case let kind: reportUnsupported("kind", kind, ["ServiceAccount", "User", "Group"])
    }
  }

  mutating func validateRoleBindingUpdate(_ object: JSONObject, replacing old: JSONObject) {
    guard object["roleRef"] != old["roleRef"] else { return }
    reportInvalid("roleRef", object["roleRef"], as: "rbac.RoleRef", "cannot change roleRef")
  }
}
