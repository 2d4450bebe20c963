import Base
import JSON
import Objects
import Registry

/// The cluster's RBAC roles and bindings, indexed by subject and updated as the cache changes. A
/// decision reads only the bindings of the user.
struct RBACIndex: Sendable {
  private var rules: [ObjectKey: [PolicyRule]] = [:]
  private var clusterGrants: [Subject: [Grant]] = [:]
  /// The grants of RoleBindings, by namespace.
  private var grants: [String: [Subject: [Grant]]] = [:]

  /// A service account counts as a user.
  private enum Subject: Hashable {
    case user(ByteComparedString)
    case group(ByteComparedString)
  }

  private struct Grant: Equatable {
    let binding: ObjectKey
    /// Nil if the binding's role reference is invalid.
    let role: ObjectKey?
    /// The subject as it is written in the binding.
    let subject: String
  }

  // MARK: - Cache changes

  mutating func apply(_ changes: [ObjectChange]) {
    for change in changes {
      guard let key = (change.new ?? change.old)?.objectKey else { continue }
      switch key.kind {
      case .role, .clusterRole:
        rules[key] = change.new.map { PolicyRule.rules(of: $0.json) }
      case .roleBinding, .clusterRoleBinding:
        if let old = change.old { removeBinding(old, key) }
        if let new = change.new { addBinding(new, key) }
      default: break
      }
    }
  }

  private mutating func addBinding(_ object: StoredObject, _ key: ObjectKey) {
    let binding = RBACV1.ClusterRoleBinding(object)
    let role = Self.role(of: binding, in: key.namespace)
    for (subject, text) in Self.subjects(of: binding, in: key.namespace) {
      let grant = Grant(binding: key, role: role, subject: text)
      if key.kind == .clusterRoleBinding {
        Self.insert(grant, into: &clusterGrants[subject, default: []])
      } else {
        Self.insert(grant, into: &grants[key.namespace, default: [:]][subject, default: []])
      }
    }
  }

  private mutating func removeBinding(_ binding: StoredObject, _ key: ObjectKey) {
    for (subject, _) in Self.subjects(of: .init(binding), in: key.namespace) {
      if key.kind == .clusterRoleBinding {
        clusterGrants[subject]?.removeAll { $0.binding == key }
        if clusterGrants[subject]?.isEmpty == true { clusterGrants[subject] = nil }
      } else {
        grants[key.namespace]?[subject]?.removeAll { $0.binding == key }
        if grants[key.namespace]?[subject]?.isEmpty == true {
          grants[key.namespace]?[subject] = nil
        }
        if grants[key.namespace]?.isEmpty == true { grants[key.namespace] = nil }
      }
    }
  }

  /// Inserts the grant in the order of binding names, unless it is already present.
  private static func insert(_ grant: Grant, into list: inout [Grant]) {
    let name = ByteComparedString(grant.binding.name)
    let position = list.firstIndex { ByteComparedString($0.binding.name) >= name } ?? list.count
    if position < list.count, list[position].binding == grant.binding { return }
    list.insert(grant, at: position)
  }

  private static func subjects(
    of binding: RBACV1.ClusterRoleBinding, in namespace: String
  ) -> [(Subject, String)] {
    binding.subjects.compactMap { subject in
      let name = subject.name
      switch subject.kind {
      case "User":
        return (.user(ByteComparedString(name)), "User \(GoStringFormatting.quoted(name))")
      case "Group":
        return (.group(ByteComparedString(name)), "Group \(GoStringFormatting.quoted(name))")
      case "ServiceAccount":
        let accountNamespace = subject.namespace.isEmpty ? namespace : subject.namespace
        guard !accountNamespace.isEmpty else { return nil }
        return (
          .user(ByteComparedString(UserInfo.serviceAccountName(accountNamespace, name))),
          "ServiceAccount \(GoStringFormatting.quoted("\(name)/\(accountNamespace)"))"
        )
      default: return nil
      }
    }
  }

  /// Returns the role that a binding refers to, or nil if the reference is invalid. A RoleBinding
  /// has the same fields as a ClusterRoleBinding.
  static func role(of binding: RBACV1.ClusterRoleBinding, in namespace: String) -> ObjectKey? {
    let name = binding.roleRef.name
    guard !name.isEmpty else { return nil }
    switch binding.roleRef.kind {
    case "ClusterRole": return ObjectKey(.clusterRole, name: name)
    case "Role" where !namespace.isEmpty:
      return ObjectKey(.role, namespace: namespace, name: name)
    default: return nil
    }
  }

  // MARK: - Queries

  /// Returns why the action is allowed, as a SubjectAccessReview reports it, or nil if it is not
  /// allowed.
  func allowReason(_ user: UserInfo, may attributes: AccessAttributes) -> String? {
    if user.isMaster { return "" }
    var found: Grant?
    forEachGrant(user, in: attributes.namespace) { grant, rules in
      guard rules.contains(where: { $0.allows(attributes) }) else { return true }
      found = grant
      return false
    }
    return found.map(Self.describe)
  }

  func allows(_ user: UserInfo, _ attributes: AccessAttributes) -> Bool {
    allowReason(user, may: attributes) != nil
  }

  /// Returns all rules that apply to the user: first the cluster-wide rules, then those of the
  /// namespace.
  func rules(of user: UserInfo, in namespace: String) -> [PolicyRule] {
    var held = user.isMaster ? PolicyRule.everything : []
    forEachGrant(user, in: namespace) { _, rules in
      held += rules
      return true
    }
    return held
  }

  func rules(of role: ObjectKey) -> [PolicyRule]? { rules[role] }

  /// Calls `body` for each of the user's grants until it returns false.
  private func forEachGrant(
    _ user: UserInfo, in namespace: String, _ body: (Grant, [PolicyRule]) -> Bool
  ) {
    let subjects =
      [Subject.user(ByteComparedString(user.name))]
      + user.groups.map { Subject.group(ByteComparedString($0)) }
    for table in [clusterGrants, namespace.isEmpty ? nil : grants[namespace]] {
      guard let table else { continue }
      for subject in subjects {
        for grant in table[subject] ?? [] {
          guard let role = grant.role, let rules = rules[role] else { continue }
          if !body(grant, rules) { return }
        }
      }
    }
  }

  private static func describe(_ grant: Grant) -> String {
    let binding =
      grant.binding.kind == .clusterRoleBinding
      ? "ClusterRoleBinding \(GoStringFormatting.quoted(grant.binding.name))"
      : "RoleBinding \(GoStringFormatting.quoted("\(grant.binding.name)/\(grant.binding.namespace)"))"
    let role = grant.role.map { "\($0.kind.name) \(GoStringFormatting.quoted($0.name))" } ?? ""
    return "RBAC: allowed by \(binding) of \(role) to \(grant.subject)"
  }
}

extension UserInfo {
  /// Whether the user may do everything regardless of bindings. This prevents a lockout from the
  /// cluster.
  var isMaster: Bool { groups.contains("system:masters") }

  static func serviceAccountName(_ namespace: String, _ name: String) -> String {
    "system:serviceaccount:\(namespace):\(name)"
  }
}
