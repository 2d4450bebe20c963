import JSON
public import Objects
public import ReconcilerKit

/// Maintains a Lease in `kube-node-lease` for every node that runs a Keelson agent, because
/// `kubectl describe node` and monitoring expect one.
///
/// The Lease is written once, without a time: the node's heartbeat is renewed without a write, and
/// API servers fill in `renewTime` in responses. Leases that a kubelet renews are not modified.
public struct NodeLeaseReconciler: Reconciler {
  public let name = "node-lease"
  public let collections: [KeyCollection] = [
    .objects(.lease), .objects(.namespace), .objects(.node), .nodes,
  ]

  /// The TTL of an agent's heartbeat.
  static let leaseSeconds: Int64 = 10

  public init() {}

  public func affectedKeys(old: StoredObject?, new: StoredObject?, in view: ClusterView)
    -> [WorkKey]
  {
    switch (new ?? old)?.key {
    case .heartbeat(let node), .actualNode(let node):
      old == nil || new == nil ? [.object(NodeLifecycleReconciler.nodeKey(of: node))] : []
    case .object(let key) where key.kind == .node: old == nil ? [.object(key)] : []
    case .object(let key)
    where key.kind == .lease && key.namespace == ClusterView.nodeLeaseNamespace:
      [.object(NodeLifecycleReconciler.nodeKey(of: key.name))]
    case .object(let key)
    where key.kind == .namespace && key.name == ClusterView.nodeLeaseNamespace:
      old == nil ? view.objects(.node).map { .key($0.key) } : []
    default: []
    }
  }

  public func reconcile(
    _ key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> ReconcilePlan {
    guard case .key(.object(let key)) = key, let node = view[key], !node.meta.isBeingDeleted,
      let heartbeat = view[.heartbeat(key.name)], view[.actualNode(key.name)] != nil,
      let namespace = view[ObjectKey(.namespace, name: ClusterView.nodeLeaseNamespace)],
      !namespace.meta.isBeingDeleted
    else { return .nothing }
    let guards: [StepPrecondition] = [.exists(node), .exists(heartbeat)]
    guard let lease = view[NodeLiveness.leaseKey(of: key.name)] else {
      return .singleWrite(.create(.lease, Self.makeLease(of: node)), guards: guards)
    }
    // Remove `renewTime`. A client that reads the Lease and writes it back also stores the time
    // that the API server filled in.
    var updated = CoordinationV1.Lease(lease)
    guard updated.spec.renewTime != nil, !lease.meta.isBeingDeleted else { return .nothing }
    updated.spec.renewTime = nil
    return .singleWrite(.update(from: lease, to: updated.json), guards: guards)
  }

  private static func makeLease(of node: StoredObject) -> JSONObject {
    let (name, uid) = (node.meta.name, node.meta.uid)
    var lease = CoordinationV1.Lease.empty
    lease.metadata = .init { ($0.name, $0.namespace) = (name, ClusterView.nodeLeaseNamespace) }
    lease.metadata.ownerReferences = [
      .init { ($0.apiVersion, $0.kind, $0.name, $0.uid) = ("v1", "Node", name, uid) }
    ]
    lease.spec = .init { ($0.holderIdentity, $0.leaseDurationSeconds) = (name, leaseSeconds) }
    return lease.json
  }
}
