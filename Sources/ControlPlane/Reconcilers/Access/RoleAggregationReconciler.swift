import JSON
public import Objects
public import ReconcilerKit

/// Sets the rules of each ClusterRole with an aggregation rule to the union of the ClusterRoles
/// that it selects (kube-controller-manager's clusterrole-aggregation controller).
public struct RoleAggregationReconciler: Reconciler {
  public let name = "clusterrole-aggregation"
  public let collections: [KeyCollection] = [.objects(.clusterRole)]

  public init() {}

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    guard let changed = new ?? old else { return [] }
    let versions = [old, new].compactMap(\.self)
    return view.objects(.clusterRole).compactMap { role in
      let selectors = Self.aggregationSelectors(of: role)
      let isAffected = selectors.contains { selector in
        role.key == changed.key || versions.contains { selector.matches($0.meta.labels) }
      }
      return isAffected ? .key(role.key) : nil
    }
  }

  public func reconcile(
    _ key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> ReconcilePlan {
    guard case .key(let key) = key, let role = view[key], !role.meta.isBeingDeleted else {
      return .nothing
    }
    let selectors = Self.aggregationSelectors(of: role)
    guard !selectors.isEmpty else { return .nothing }
    var rules: [RBACV1.PolicyRule] = []
    var seen: Set<JSONValue> = []
    // The roles are sorted by name.
    for other in view.objects(.clusterRole)
    where other.key != key && selectors.contains(where: { $0.matches(other.meta.labels) }) {
      for rule in RBACV1.ClusterRole(other).rules where seen.insert(rule.value).inserted {
        rules.append(rule)
      }
    }
    var updated = RBACV1.ClusterRole(role)
    guard rules != updated.rules else { return .nothing }
    updated.rules = rules
    return .singleWrite(.update(from: role, to: updated.json))
  }

  private static func aggregationSelectors(of role: StoredObject) -> [LabelSelector] {
    let selectors = RBACV1.ClusterRole(role).aggregationRule?.clusterRoleSelectors ?? []
    return selectors.map { LabelSelector($0) }.filter { !$0.isNothing }
  }
}
