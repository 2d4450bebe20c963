import Base
public import JSON
public import Objects

/// Holds the part of the kubelet's `/stats/summary` that tells the use of CPU, memory and disk.
public struct StatsSummary: Sendable {
  private let node: String
  private let capacityBytes: Int64
  private let availableBytes: Int64
  /// A pod's bytes are those of its logs, its emptyDirs on disk and what its containers wrote.
  public var pods: [(name: PodName, diskBytes: Int64)] = []

  /// The sizes are those of the file system that holds the node's folder.
  public init(node: String, capacityBytes: Int64, availableBytes: Int64) {
    self.node = node
    self.capacityBytes = capacityBytes
    self.availableBytes = availableBytes
  }

  /// Returns the document. CPU and memory are left out where `usage` lacks them.
  public func json(with usage: NodeUsage?) -> JSONValue {
    var host = Self.stats(usage?.total, in: usage?.window)
    host["nodeName"] = .string(node)
    host["fs"] = [
      "capacityBytes": .number(capacityBytes), "availableBytes": .number(availableBytes),
      "usedBytes": .number(capacityBytes - availableBytes),
    ]
    let pods = pods.map { Self.stats(of: $0, diskBytes: $1, usage?.pods[$0.uid]) }
    return ["node": .object(host), "pods": .array(pods)]
  }

  private static func stats(of pod: PodName, diskBytes: Int64, _ usage: PodUsage?) -> JSONValue {
    var object = stats(usage?.total, in: usage?.window)
    object["podRef"] = [
      "name": .string(pod.name), "namespace": .string(pod.namespace), "uid": .string(pod.uid),
    ]
    object["ephemeral-storage"] = ["usedBytes": .number(diskBytes)]
    let containers = (usage?.containers ?? [:]).sorted { $0.key < $1.key }
    object["containers"] = .array(
      containers.map { name, used in
        var container = stats(used, in: usage?.window)
        container["name"] = .string(name)
        return .object(container)
      })
    return .object(object)
  }

  private static func stats(_ usage: Usage?, in window: UsageWindow?) -> JSONObject {
    var object = JSONObject()
    guard let usage, let window else { return object }
    let time = JSONValue.string(window.end.rfc3339)
    object["cpu"] = ["time": time, "usageNanoCores": .number(usage.cpuNanocores)]
    object["memory"] = ["time": time, "workingSetBytes": .number(usage.memoryBytes)]
    return object
  }
}
