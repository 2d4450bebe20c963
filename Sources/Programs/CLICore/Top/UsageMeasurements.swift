public import JSON
import Objects

/// The measured resource usage of nodes and pods. Values that were not measured are missing.
public struct UsageMeasurements: Sendable {
  private(set) var nodes: [String: [TopResource: Int64]] = [:]
  private(set) var pods: [String: [TopResource: Int64]] = [:]

  public init() {}

  /// Adds a NodeMetrics or a PodMetrics of metrics.k8s.io.
  public mutating func add(metrics: JSONValue) {
    if let pod = PodUsage(metrics) {
      pods[pod.uid, default: [:]].merge(Self.amounts(of: pod.total)) { $1 }
    } else if let name = metrics["metadata"]?["name"]?.string,
      let usage = ResourceUsage(metrics["usage"])
    {
      nodes[name, default: [:]].merge(Self.amounts(of: usage)) { $1 }
    }
  }

  /// Adds the storage usage from a node's `/stats/summary`.
  public mutating func add(summary: JSONValue, of node: String) {
    nodes[node, default: [:]][.storage] = summary["node"]?["fs"]?["usedBytes"]?.int64
    for pod in summary["pods"]?.array ?? [] {
      guard let uid = pod["podRef"]?["uid"]?.string else { continue }
      pods[uid, default: [:]][.storage] = pod["ephemeral-storage"]?["usedBytes"]?.int64
    }
  }

  private static func amounts(of usage: ResourceUsage) -> [TopResource: Int64] {
    [.cpu: usage.cpu.milliValue, .memory: usage.memoryBytes]
  }
}
