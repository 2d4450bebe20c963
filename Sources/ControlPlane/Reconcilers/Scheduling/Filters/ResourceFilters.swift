import Objects

/// The filters for a node's free resources and host ports, whose results change with each
/// placement.
enum ResourceFilters {
  /// A faster equivalent of `allFailures`, without the reasons.
  static func fits(_ pod: PodRequirements, on node: NodeState) -> Bool {
    guard node.podCount < node.info.podsMax, !hasPortConflict(pod, node) else { return false }
    let (requested, used, allocatable) = (pod.requests, node.requested, node.info.allocatable)
    return fitsAmount(requested.cpuMilli, used.cpuMilli, of: allocatable.cpuMilli)
      && fitsAmount(requested.memoryBytes, used.memoryBytes, of: allocatable.memoryBytes)
      && fitsAmount(
        requested.ephemeralStorageBytes, used.ephemeralStorageBytes,
        of: allocatable.ephemeralStorageBytes)
      && requested.others.allSatisfy {
        fitsAmount($0.amount, used.amount(of: $0.name), of: allocatable.amount(of: $0.name))
      }
  }

  /// Returns the failures of the first filter that fails, or none if the pod fits.
  static func firstFilterFailures(of pod: PodRequirements, by node: NodeState) -> [FilterFailure] {
    hasPortConflict(pod, node) ? [.ports] : nodeResourcesFitFailures(pod, node)
  }

  static func allFailures(of pod: PodRequirements, by node: NodeState) -> [FilterFailure] {
    (hasPortConflict(pod, node) ? [.ports] : []) + nodeResourcesFitFailures(pod, node)
  }

  private static func hasPortConflict(_ pod: PodRequirements, _ node: NodeState) -> Bool {
    !pod.hostPorts.isEmpty
      && pod.hostPorts.contains { port in
        node.ports.contains { $0.collides(with: port) }
      }
  }

  private static func nodeResourcesFitFailures(_ pod: PodRequirements, _ node: NodeState)
    -> [FilterFailure]
  {
    var failures: [FilterFailure] = []
    if node.podCount >= node.info.podsMax { failures.append(.tooManyPods) }
    let (requested, used, allocatable) = (pod.requests, node.requested, node.info.allocatable)
    if !fitsAmount(requested.cpuMilli, used.cpuMilli, of: allocatable.cpuMilli) {
      failures.append(.insufficient("cpu"))
    }
    if !fitsAmount(requested.memoryBytes, used.memoryBytes, of: allocatable.memoryBytes) {
      failures.append(.insufficient("memory"))
    }
    if !fitsAmount(
      requested.ephemeralStorageBytes, used.ephemeralStorageBytes,
      of: allocatable.ephemeralStorageBytes)
    {
      failures.append(.insufficient("ephemeral-storage"))
    }
    for named in requested.others
    where !fitsAmount(
      named.amount, used.amount(of: named.name), of: allocatable.amount(of: named.name))
    {
      failures.append(.insufficient(named.name))
    }
    return failures
  }

  /// A request of 0 always fits.
  private static func fitsAmount(_ requested: Int64, _ used: Int64, of allocatable: Int64) -> Bool {
    requested == 0 || saturatingSum(used, requested) <= allocatable
  }
}
