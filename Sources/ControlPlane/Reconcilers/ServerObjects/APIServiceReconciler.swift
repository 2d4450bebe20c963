import JSON
public import Objects
public import ReconcilerKit

/// Says which groups and versions the API servers serve themselves, each time that it begins to act
/// (kube-apiserver's autoregistration: what somebody deletes or changes is made right by the next
/// start). Services of others are left alone.
public struct APIServiceReconciler: Reconciler {
  public let name = "apiservice-registration"
  public let electsLeader = true
  public let collections: [Collection] = [.objects(.apiService)]

  static let label = "kube-aggregator.kubernetes.io/automanaged"

  /// Version, group, priority of the group and of the version, as Kubernetes 1.33 has them: higher
  /// ones are preferred by clients that are told no group.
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
    ("v1", "storage.k8s.io", 16800, 15), ("v2", "autoscaling", 17500, 30),
    ("v1beta1", "metrics.k8s.io", 100, 100),
  ]

  /// The objects, in the order of their rows.
  static let objects: [(key: ObjectKey, object: JSONObject)] = rows.map { row in
    let name = "\(row.version).\(row.group)"
    var spec = JSONObject()
    if !row.group.isEmpty { spec["group"] = .string(row.group) }
    spec["version"] = .string(row.version)
    spec["groupPriorityMinimum"] = .number(row.of)
    spec["versionPriority"] = .number(row.own)
    let labels = JSONObject([.init(name: label, value: "onstart")])
    let metadata: JSONValue = ["name": .string(name), "labels": .object(labels)]
    let object = JSONObject([
      .init(name: "metadata", value: metadata), .init(name: "spec", value: .object(spec)),
    ])
    return (ObjectKey(.apiService, name: name), object)
  }

  public init() {}

  public func keys(old: StoredObject?, new: StoredObject?, in view: ClusterView) -> [WorkKey] {
    []
  }

  public func reconcile(
    _ key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> Plan {
    guard key == .everything else { return .nothing }
    let intents = Self.objects.compactMap { key, wanted -> Intent? in
      guard let old = view[key] else { return .create(.apiService, wanted) }
      // Without the label it is somebody's own. `kubectl apply` adds a Service and keeps the label.
      guard old.meta.labels[Self.label] != nil, old.json["spec"]?["service"] == nil,
        !old.meta.isBeingDeleted,
        old.json["spec"] != wanted["spec"]
      else { return nil }
      var object = old.json
      object["spec"] = wanted["spec"]
      return .update(from: old, to: object)
    }
    return Plan(intents.map { Step([$0]) }, order: .independent)
  }
}
