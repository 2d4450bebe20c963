import JSON
public import Objects
public import ReconcilerKit
import Registry

/// Creates the default RBAC roles and bindings, and restores their missing rules and subjects, each
/// time it becomes active. kube-apiserver does the same on each start.
///
/// An administrator's additions are preserved. To remove permissions, set the autoupdate annotation
/// to `false`.
public struct BootstrapPolicyReconciler: Reconciler {
  public let name = "bootstrap-policy"
  public let collections: [KeyCollection] = [
    .objects(.clusterRole), .objects(.clusterRoleBinding), .objects(.namespace), .objects(.role),
    .objects(.roleBinding),
  ]

  /// If this annotation is `false`, the role or binding is not updated.
  static let autoupdateAnnotation = "rbac.authorization.kubernetes.io/autoupdate"

  /// The ClusterRole that allows reading Keelson's own metrics. The manifests of metrics-server and
  /// kube-prometheus also contain it, so uninstalling either deletes the role although it is still
  /// needed.
  private static let metricsReader = ObjectKey(
    .clusterRole, name: "system:aggregated-metrics-reader")

  public init() {}

  /// Changes to roles are assumed to be intentional, and are only reconciled on activation.
  /// Namespaced roles are created when their namespace appears.
  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    if new == nil, old?.objectKey == Self.metricsReader { return [.object(Self.metricsReader)] }
    guard old == nil, let key = new?.objectKey, key.kind == .namespace,
      BootstrapPolicy.kubernetes.namespaces.contains(key.name)
    else { return [] }
    return [.everything]
  }

  public func reconcile(
    _ key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> ReconcilePlan {
    switch key {
    case .everything:
      let policy = BootstrapPolicy.kubernetes
      let intents =
        policy.roles.compactMap {
          Self.createOrMergeIntent($0.key, $0.object, in: view, Self.mergedRole)
        }
        + policy.bindings.compactMap {
          Self.createOrMergeIntent($0.key, $0.object, in: view, Self.mergedBinding)
        }
      return ReconcilePlan(intents.map { WriteStep([$0]) }, order: .independent)
    case .key:
      guard view[Self.metricsReader] == nil,
        let role = BootstrapPolicy.kubernetes.roles.first(where: { $0.key == Self.metricsReader })
      else { return .nothing }
      return .singleWrite(.create(.clusterRole, role.object))
    }
  }

  private static func createOrMergeIntent(
    _ key: ObjectKey, _ desired: JSONObject, in view: ClusterView,
    _ merge: (JSONObject, JSONObject) -> JSONObject
  ) -> WriteIntent? {
    guard let old = view[key] else {
      let namespaceExists =
        !key.kind.isNamespaced || view[ObjectKey(.namespace, name: key.namespace)] != nil
      return namespaceExists ? .create(key.kind, desired) : nil
    }
    guard old.meta.annotations[autoupdateAnnotation] != "false", !old.meta.isBeingDeleted else {
      return nil
    }
    var object = AnyKind.Object(merge(old.json, desired))
    let metadata = AnyKind.Object(desired).metadata
    object.metadata.labels.merge(
      metadata.labels.dictionary.filter { old.meta.labels[$0.key] == nil })
    object.metadata.annotations.merge(
      metadata.annotations.dictionary.filter { old.meta.annotations[$0.key] == nil })
    return object.json == old.json ? nil : .update(from: old, to: object.json)
  }

  private static func mergedRole(_ old: JSONObject, _ desired: JSONObject) -> JSONObject {
    var role = RBACV1.ClusterRole(old)
    if let rule = RBACV1.ClusterRole(desired).aggregationRule {
      if role.aggregationRule == nil { role.aggregationRule = rule }
      return role.json
    }
    let missing = PolicyRule.uncoveredRules(
      from: PolicyRule.rules(of: old), of: PolicyRule.rules(of: desired))
    if !missing.isEmpty { role.rules += missing.map { .init(value: $0.json) } }
    return role.json
  }

  /// Adds the missing default subjects to an existing binding. A binding that refers to another
  /// role is left unchanged, because `roleRef` is immutable.
  private static func mergedBinding(_ old: JSONObject, _ desired: JSONObject) -> JSONObject {
    var binding = RBACV1.ClusterRoleBinding(old)
    let (desired, existing) = (RBACV1.ClusterRoleBinding(desired), binding.subjects)
    let missing = desired.subjects.filter { !existing.contains($0) }
    if binding.roleRef.name == desired.roleRef.name, !missing.isEmpty {
      binding.subjects += missing
    }
    return binding.json
  }
}
