import Objects

/// Scores a node's resource utilization with a pod added. These scores do not depend on other
/// nodes.
struct ResourceScores: Equatable {
  var strategy = Strategy.leastAllocated
  var resources = [
    WeightedResource(name: "cpu", weight: 1), WeightedResource(name: "memory", weight: 1),
  ]

  enum Strategy: Hashable {
    case leastAllocated
    case mostAllocated
    /// RequestedToCapacityRatio: a piecewise linear function through points of increasing
    /// utilization.
    case ratio([UtilizationShapePoint])
  }

  /// A point of the RequestedToCapacityRatio function. Both values are in `0...ScoreScale.max`.
  struct UtilizationShapePoint: Hashable {
    let utilization: Int64
    let score: Int64
  }

  struct WeightedResource: Equatable {
    let name: String
    let weight: Int64
  }

  /// Whether fuller nodes score higher (bin packing).
  var packs: Bool { score(at: ScoreScale.max) > score(at: 0) }

  /// NodeResourcesFit: the weighted mean of the resources' scores.
  func fitScore(_ pod: PodRequirements, on node: NodeState) -> Int64 {
    var (sum, weights) = (Int64(0), Int64(0))
    for resource in resources {
      guard let utilization = Self.utilization(of: resource.name, pod, node) else { continue }
      sum += resource.weight * score(at: utilization)
      weights += resource.weight
    }
    return weights == 0 ? 0 : sum / weights
  }

  /// NodeResourcesBalancedAllocation: prefers similar CPU and memory utilization. The standard
  /// deviation of two numbers is half their difference. A pod that requests neither scores 0.
  static func balancedAllocationScore(_ pod: PodRequirements, on node: NodeState) -> Int64 {
    guard pod.requests.cpuMilli > 0 || pod.requests.memoryBytes > 0 else { return 0 }
    let cpu = ScoreScale.proportionalScore(
      saturatingSum(node.requested.cpuMilli, pod.requests.cpuMilli),
      of: node.info.allocatable.cpuMilli)
    let memory = ScoreScale.proportionalScore(
      saturatingSum(node.requested.memoryBytes, pod.requests.memoryBytes),
      of: node.info.allocatable.memoryBytes)
    return ScoreScale.max - abs(cpu - memory) / 2
  }

  /// Returns nil for a resource that the node lacks, and for an extended resource that the pod does
  /// not request.
  private static func utilization(of name: String, _ pod: PodRequirements, _ node: NodeState)
    -> Int64?
  {
    let allocatable = node.info.allocatable.amount(ofAny: name)
    let used: Int64
    switch name {
    case "cpu": used = saturatingSum(node.scoredCPUMilli, pod.scoredCPUMilli)
    case "memory": used = saturatingSum(node.scoredMemoryBytes, pod.scoredMemoryBytes)
    default:
      let requested = pod.requests.amount(ofAny: name)
      guard requested > 0 || name == "ephemeral-storage" else { return nil }
      used = saturatingSum(node.requested.amount(ofAny: name), requested)
    }
    return allocatable > 0 ? ScoreScale.proportionalScore(used, of: allocatable) : nil
  }

  private func score(at utilization: Int64) -> Int64 {
    switch strategy {
    case .leastAllocated: return ScoreScale.max - utilization
    case .mostAllocated: return utilization
    case .ratio(let points):
      guard let next = points.firstIndex(where: { utilization <= $0.utilization }) else {
        return points.last?.score ?? 0
      }
      guard next > 0 else { return points[0].score }
      let (left, right) = (points[next - 1], points[next])
      let rise = (right.score - left.score) * (utilization - left.utilization)
      return left.score + rise / (right.utilization - left.utilization)
    }
  }
}

extension ResourceAmounts {
  /// Returns the amount of a standard or extended resource. `cpu` is in millicores.
  func amount(ofAny name: String) -> Int64 {
    switch name {
    case "cpu": cpuMilli
    case "memory": memoryBytes
    case "ephemeral-storage": ephemeralStorageBytes
    default: amount(of: name)
    }
  }
}
