import Objects

/// What is left of a node, against what a pod asks: each placement may change the answer.
enum ResourceFilters {
  /// Whether the pod fits; says what `failures` says, without the words.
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

  /// Those of the first filter that refuses; empty where the pod fits.
  static func failures(of pod: PodRequirements, by node: NodeState) -> [FilterFailure] {
    hasPortConflict(pod, node) ? [.ports] : nodeResourcesFit(pod, node)
  }

  static func allFailures(of pod: PodRequirements, by node: NodeState) -> [FilterFailure] {
    (hasPortConflict(pod, node) ? [.ports] : []) + nodeResourcesFit(pod, node)
  }

  private static func hasPortConflict(_ pod: PodRequirements, _ node: NodeState) -> Bool {
    !pod.hostPorts.isEmpty
      && pod.hostPorts.contains { port in
        node.ports.contains { $0.collides(with: port) }
      }
  }

  private static func nodeResourcesFit(_ pod: PodRequirements, _ node: NodeState) -> [FilterFailure]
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

  /// What is asked for is still there; a pod that asks for none of it does not mind.
  private static func fitsAmount(_ requested: Int64, _ used: Int64, of allocatable: Int64) -> Bool {
    requested == 0 || saturatingSum(used, requested) <= allocatable
  }
}
