import Base
import JSON
public import Objects
public import ReconcilerKit

/// Syncs Node objects with their agents' reports, detects unresponsive nodes, and evicts pods from
/// nodes that stay unresponsive.
///
///     heartbeat lost --> Ready Unknown --> unreachable taint --> toleration expires --> eviction
///                             |                (not while most nodes are unresponsive)
///                             +--> pods not ready, after `ReadinessGracePeriod`
///
/// A node is unresponsive while its heartbeat key is missing. A Node without an agent report was
/// registered by a kubelet, and its Lease is checked instead (`NodeLiveness`).
public struct NodeLifecycleReconciler: Reconciler {
  public let name = "node-lifecycle"
  public let eventSource = "node-controller"
  public let collections: [KeyCollection] = [
    .objects(.lease), .objects(.node), .objects(.pod), .nodes,
  ]

  public init() {}

  // MARK: - Watched changes

  public func affectedKeys(
    old: StoredObject?, new: StoredObject?, in view: ClusterView
  ) -> [WorkKey] {
    guard let key = (new ?? old)?.key else { return [] }
    switch key {
    case .object(let object) where object.kind == .node:
      return [.object(object)] + Self.nodesAffectedByUnhealthyThreshold(view)
    case .object(let object) where object.kind == .pod:
      return Self.unhealthyNodeKeys(of: new, in: view)
    case .object(let object)
    where object.kind == .lease && object.namespace == ClusterView.nodeLeaseNamespace:
      // A responsive node is only checked again when its grace period ends.
      guard let node = view[Self.nodeKey(of: object.name)] else { return [] }
      let mayChangeState =
        old == nil || new == nil || NodeLiveness.isKnownUnresponsive(node, in: view)
      return mayChangeState ? [.key(node.key)] : []
    case .heartbeat(let node), .actualNode(let node):
      let own = WorkKey.object(Self.nodeKey(of: node))
      // Only the creation or deletion of a key affects other nodes. Reports change often.
      guard old == nil || new == nil else { return [own] }
      return [own] + Self.nodesAffectedByUnhealthyThreshold(view).filter { $0 != own }
    case .actualPod(let node, _):
      // The reports of deleted nodes must be removed.
      return view[Self.nodeKey(of: node)] == nil ? [.object(Self.nodeKey(of: node))] : []
    case .actualProxy(let node): return [.object(Self.nodeKey(of: node))]
    default: return []
    }
  }

  static func nodeKey(of node: String) -> ObjectKey { ObjectKey(.node, name: node) }

  /// Returns the unresponsive nodes if a single change may have moved their percentage across
  /// `unhealthyThresholdPercent`, because their taints depend on it.
  private static func nodesAffectedByUnhealthyThreshold(_ view: ClusterView) -> [WorkKey] {
    guard abs(excessOverUnhealthyThreshold(view)) <= 100 else { return [] }
    return view.unresponsiveNodes.sorted().map { .object(nodeKey(of: $0)) }
  }

  /// Returns a pod's node if it is unresponsive or has a NoExecute taint.
  private static func unhealthyNodeKeys(of pod: StoredObject?, in view: ClusterView) -> [WorkKey] {
    guard let name = pod?.pod?.node, !name.isEmpty, let node = view[nodeKey(of: name)] else {
      return []
    }
    let isUnhealthy =
      NodeLiveness.isKnownUnresponsive(node, in: view)
      || node.node?.taints.contains { $0.effect == .noExecute } ?? false
    return isUnhealthy ? [.object(nodeKey(of: name))] : []
  }

  // MARK: - Planning

  public func reconcile(
    _ key: WorkKey, in view: ClusterView, context: inout PlanContext
  ) -> ReconcilePlan {
    guard case .key(.object(let key)) = key, key.kind == .node else { return .nothing }
    let report = view[.actualNode(key.name)]
    let heartbeat = view[.heartbeat(key.name)]
    guard let node = view[key] else {
      guard let heartbeat else { return Self.planNodeReportRemoval(key, in: view) }
      guard let report, Self.requestsRegistration(report) else { return .nothing }
      return Self.planRegistration(key, report, heartbeat)
    }
    let session = NodeLiveness(of: node, key.name, in: view, now: context.now)
    let sync = NodeObjectUpdate(
      node: node, report: report, liveness: session,
      isDisrupted: Self.excessOverUnhealthyThreshold(view) > 0, now: context.now)
    // Remove a stale taint first. If the status changed first, a new outage would keep the old
    // taint's time and evict pods too early.
    if sync.hasStaleTaint, let step = sync.taintsStep { return ReconcilePlan([step]) }
    // A plan writes the Node once, because each step depends on the result of the previous one.
    let step = sync.statusStep ?? sync.labelsStep ?? sync.taintsStep ?? sync.podRangeStep
    if let step = step ?? ServiceProxyReadyCondition(of: node, in: view, now: context.now).step {
      return ReconcilePlan([step])
    }
    let eviction = TaintEviction(
      node: node, liveness: session, now: context.now, plantedBug: context.plantedBug)
    var plan = eviction.plan(for: view.pods(onNode: key.name), in: view)
    if let wait = session.requeueAfter { plan.requeue(within: wait) }
    return plan
  }

  /// Above this share of unresponsive nodes, a network failure is more likely than node failures
  /// (kube-controller-manager --unhealthy-zone-threshold).
  private static let unhealthyThresholdPercent = 55

  /// Returns 100 times the number of unresponsive nodes above `unhealthyThresholdPercent`.
  private static func excessOverUnhealthyThreshold(_ view: ClusterView) -> Int {
    view.unresponsiveNodes.count * 100 - view.count(of: .node) * unhealthyThresholdPercent
  }

  // MARK: - Registration and removal

  /// Whether the agent has not seen its Node yet. As with the kubelet, a Node that is deleted later
  /// stays deleted until the agent restarts.
  static func requestsRegistration(_ report: StoredObject) -> Bool {
    report.json["registered"] != true
  }

  private static func planRegistration(
    _ key: ObjectKey, _ report: StoredObject, _ heartbeat: StoredObject
  ) -> ReconcilePlan {
    let reported = CoreV1.Node(report)
    var node = CoreV1.Node.empty
    node.metadata.name = key.name
    node.metadata.labels = StringMap(NodeObjectUpdate.defaultLabels(key.name, report))
    node.metadata.labels.merge(reported.metadata.labels.dictionary)
    NodeObjectUpdate.setPodRanges(of: &node.spec, reportedBy: report)
    // As with NodeRestriction, a node can set its taints only when its Node is created.
    node.spec.taints = reported.spec.taints
    return .singleWrite(
      .create(.node, node.json), guards: [.unchanged(report), .exists(heartbeat)])
  }

  /// Removes the reports of a Node that was deleted while its agent is unresponsive. If the agent
  /// returns, it reports again.
  private static func planNodeReportRemoval(_ key: ObjectKey, in view: ClusterView) -> ReconcilePlan
  {
    let guards: [StepPrecondition] = [.absent(.object(key)), .absent(.heartbeat(key.name))]
    let steps = view.entries(ofNode: key.name).compactMap { entry -> WriteStep? in
      switch entry.key {
      case .actualNode, .actualPod: WriteStep([.remove(entry)], guards: guards)
      default: nil
      }
    }
    return ReconcilePlan(steps, order: .independent)
  }
}
