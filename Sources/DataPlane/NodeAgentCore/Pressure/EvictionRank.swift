import JSON
import Objects

/// The fields of a pod's spec that determine its eviction order and its admission under pressure.
struct EvictionRank: Sendable {
  let priority: Int64
  private(set) var containerRequests: [String: ResourceAmounts] = [:]

  /// The priority of `system-cluster-critical`.
  private static let criticalPriority: Int64 = 2_000_000_000

  init(_ spec: CoreV1.PodSpec) {
    priority = spec.priority ?? 0
    for container in spec.initContainers + spec.containers {
      containerRequests[container.name] = ResourceAmounts(container.resources.requests)
    }
  }

  var isCritical: Bool { priority >= Self.criticalPriority }

  /// Returns why a node with these pressure conditions rejects the pod. Memory pressure alone
  /// rejects only pods that have no requests and do not tolerate it.
  func admissionFailure(under pressures: Set<PressureCondition>, requirements: PodRequirements)
    -> PodFailure?
  {
    if pressures.isEmpty || isCritical { return nil }
    if pressures == [.memory] {
      let taint = Taint(key: "node.kubernetes.io/memory-pressure", effect: .noSchedule)
      let hasRequests = requirements.requests.cpuMilli > 0 || requirements.requests.memoryBytes > 0
      if hasRequests || requirements.tolerations.contains(where: { $0.tolerates(taint) }) {
        return nil
      }
    }
    let names = PressureCondition.allCases.filter(pressures.contains).map(\.rawValue)
    return PodFailure(
      reason: "Evicted", message: "The node had condition: [\(names.joined(separator: " "))]. ")
  }
}
