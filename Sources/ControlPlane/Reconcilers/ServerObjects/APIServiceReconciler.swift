import JSON
public import Objects
public import ReconcilerKit

/// Registers an APIService for each built-in group and version whenever it becomes active. As with
/// kube-apiserver's autoregistration, deletions and changes are reverted at the next start. Other
/// APIServices are not modified.
public struct APIServiceReconciler: Reconciler {
  public let name = "apiservice-registration"
  public let collections: [KeyCollection] = [.objects(.apiService)]

  static let label = "kube-aggregator.kubernetes.io/automanaged"

  /// The version, group, group priority and version priority, as in Kubernetes. Clients prefer
  /// higher priorities if no group is specified.
  private static let rows: [(version: String, group: String, of: Int64, own: Int64)] = [
    ("v1", "", 18000, 1), ("v1", "admissionregistration.k8s.io", 16700, 15),
    ("v1", "apiextensions.k8s.io", 16700, 15), ("v1", "apps", 17800, 15),
    ("v1", "authentication.k8s.io", 17700, 15), ("v1", "authorization.k8s.io", 17600, 15),
    ("v1", "autoscaling", 17500, 15), ("v1", "batch", 17400, 15),
    ("v1", "certificates.k8s.io", 17300, 15), ("v1", "coordination.k8s.io", 16500, 15),
    ("v1", "discovery.k8s.io", 16200, 15), ("v1", "events.k8s.io", 17750, 15),
    ("v1", "flowcontrol.apiserver.k8s.io", 16100, 21), ("v1", "networking.k8s.io", 17200, 15),
    ("v1", "node.k8s.io", 16300, 15), ("v1", "policy", 17100, 15),
    ("v1", "rbac.authorization.k8s.io", 17000, 15), ("v1", "scheduling.k8s.io", 16600, 15),
    ("v1", "resource.k8s.io", 16200, 21), ("v1", "storage.k8s.io", 16800, 15),
    ("v2", "autoscaling", 17500, 30),
    ("v1beta1", "metrics.k8s.io", 100, 100),
  ]

  static let objects: [(key: ObjectKey, object: JSONObject)] = rows.map { row in
    let name = "\(row.version).\(row.group)"
    var service = APIRegistrationV1.APIService.empty
    service.metadata.name = name
    service.metadata.labels[label] = "onstart"
    service.spec = .init {
      ($0.group, $0.version) = (row.group, row.version)
      ($0.groupPriorityMinimum, $0.versionPriority) = (row.of, row.own)
    }
    return (ObjectKey(.apiService, name: name), service.json)
  }

  public init() {}

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    []
  }

  public func reconcile(
    _ key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> ReconcilePlan {
    guard key == .everything else { return .nothing }
    let intents = Self.objects.compactMap { key, desired -> WriteIntent? in
      guard let old = view[key] else { return .create(.apiService, desired) }
      // Skip an APIService that is user-managed: one without the label, or one with a Service,
      // because `kubectl apply` adds a Service but keeps the label.
      var updated = APIRegistrationV1.APIService(old)
      let spec = APIRegistrationV1.APIService(desired).spec
      guard old.meta.labels[Self.label] != nil, updated.spec.service == nil,
        !old.meta.isBeingDeleted, updated.spec != spec
      else { return nil }
      updated.spec = spec
      return .update(from: old, to: updated.json)
    }
    return ReconcilePlan(intents.map { WriteStep([$0]) }, order: .independent)
  }
}
