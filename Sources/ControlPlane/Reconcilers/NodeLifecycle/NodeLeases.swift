import JSON
public import Objects
public import ReconcilerKit

/// Keeps a Lease in `kube-node-lease` for every node that one of Keelson's agents speaks for, where
/// `kubectl describe node` and monitoring look for it.
///
/// It is written once, and says no time: the node's heartbeat is renewed without a write, and API
/// servers fill in `renewTime` as they answer. Leases that a kubelet renews are left alone.
public struct NodeLeases: Reconciler {
  public let name = "node-lease"
  public let electsLeader = true
  public let collections: [Collection] = [
    .objects(.lease), .objects(.namespace), .objects(.node), .nodes,
  ]

  /// As long as an agent's heartbeat outlives its last renewal.
  static let leaseSeconds: Int64 = 10

  public init() {}

  public func keys(old: StoredObject?, new: StoredObject?, in view: ClusterView) -> [WorkKey] {
    switch (new ?? old)?.key {
    case .heartbeat(let node), .actualNode(let node):
      old == nil || new == nil ? [.object(NodeLifecycle.key(of: node))] : []
    case .object(let key) where key.kind == .node: old == nil ? [.object(key)] : []
    case .object(let key) where key.kind == .lease && key.namespace == ClusterView.nodeLeases:
      [.object(NodeLifecycle.key(of: key.name))]
    case .object(let key) where key.kind == .namespace && key.name == ClusterView.nodeLeases:
      old == nil ? view.objects(.node).map { .key($0.key) } : []
    case .object, .desiredPod, .grant, .actualPod, .candidate, .policy, .balancer, .allocation,
      .actualProxy, .actualBalancer, .desiredIngress, .actualIngress,
      .desiredVolume, .actualVolume, .record,
      .drain, nil:
      []
    }
  }

  public func reconcile(
    _ key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> Plan {
    guard case .key(.object(let key)) = key, let node = view[key], !node.meta.isBeingDeleted,
      let heartbeat = view[.heartbeat(key.name)], view[.actualNode(key.name)] != nil,
      let namespace = view[ObjectKey(.namespace, name: ClusterView.nodeLeases)],
      !namespace.meta.isBeingDeleted
    else { return .nothing }
    let guards: [Guard] = [.exists(node), .exists(heartbeat)]
    guard let lease = view[NodeSession.lease(of: key.name)] else {
      return Plan([Step([.create(.lease, Self.lease(of: node))], guards: guards)])
    }
    // Who writes back what he was shown writes the time too.
    guard lease.json["spec"]?["renewTime"] != nil, !lease.meta.isBeingDeleted else {
      return .nothing
    }
    var object = lease.json
    object.edit("spec") { $0["renewTime"] = nil }
    return Plan([Step([.update(from: lease, to: object)], guards: guards)])
  }

  private static func lease(of node: StoredObject) -> JSONObject {
    let name = JSONValue.string(node.meta.name)
    let owner: JSONValue = [
      "apiVersion": "v1", "kind": "Node", "name": name, "uid": .string(node.meta.uid),
    ]
    return JSONObject([
      .init(
        name: "metadata",
        value: [
          "name": name, "namespace": .string(ClusterView.nodeLeases), "ownerReferences": [owner],
        ]),
      .init(
        name: "spec",
        value: ["holderIdentity": name, "leaseDurationSeconds": .number(leaseSeconds)]),
    ])
  }
}
