import Objects

/// The filters for a node's cordon, taints and labels. They do not depend on the node's pods.
enum NodePropertyFilters {
  private static let cordon = Taint(key: "node.kubernetes.io/unschedulable", effect: .noSchedule)

  /// Returns the failure of the first filter that fails, or nil if the node passes.
  ///
  /// There is no NodeName filter, because a pod with a node name is already bound. A node that is
  /// not ready is excluded by its taint.
  static func firstFailure(of pod: PodRequirements, by node: NodeState) -> FilterFailure? {
    nodeUnschedulableFailure(pod, node) ?? taintTolerationFailure(pod, node)
      ?? nodeAffinityFailure(pod, node)
  }

  static func allFailures(of pod: PodRequirements, by node: NodeState) -> [FilterFailure] {
    [nodeUnschedulableFailure, taintTolerationFailure, nodeAffinityFailure].compactMap {
      $0(pod, node)
    }
  }

  private static func nodeUnschedulableFailure(_ pod: PodRequirements, _ node: NodeState)
    -> FilterFailure?
  {
    guard node.info.isUnschedulable else { return nil }
    return pod.tolerations.contains { $0.tolerates(cordon) } ? nil : .unschedulable
  }

  private static func taintTolerationFailure(_ pod: PodRequirements, _ node: NodeState)
    -> FilterFailure?
  {
    let taint = pod.firstUntoleratedTaint(node.info.taints) { $0 != .preferNoSchedule }
    return taint.map { .taint(key: $0.key, value: $0.value) }
  }

  private static func nodeAffinityFailure(_ pod: PodRequirements, _ node: NodeState)
    -> FilterFailure?
  {
    !pod.hasNodeConstraints || pod.selects(node.meta) ? nil : .affinity
  }
}
