import Base
public import JSON
public import Objects

/// The kubelet's `/stats/summary` (stats/v1alpha1 Summary).
public struct StatsSummary: Sendable {
  private let node: String
  private let stats: NodeStats
  private let fileSystem: VolumeStats
  /// The disk usage of each pod's logs, emptyDir volumes and writable layers, by uid.
  public var diskBytes: [String: Int64] = [:]
  /// The file systems of the pods' claims, by host path.
  public var volumes: [String: VolumeStats] = [:]

  /// `fileSystem` is the one that contains the node's directory.
  public init(node: String, stats: NodeStats, fileSystem: VolumeStats) {
    self.node = node
    self.stats = stats
    self.fileSystem = fileSystem
  }

  /// CPU rates are omitted if `usage` does not have them yet.
  public func json(with usage: NodeUsage?) -> JSONValue {
    var host = cpuAndMemoryFields(stats.host, rate: usage?.total, limitBytes: stats.memoryBytes)
    host["nodeName"] = .string(node)
    host["startTime"] = stats.bootTime.map { .string($0.rfc3339) }
    host["network"] = networkStatsJSON(stats.interfaces)
    host["fs"] = .object(fileSystem.json(at: stats.time))
    let pods = stats.pods.map { json(of: $0, usage?.pods[$0.pod.name.uid]) }
    return ["node": .object(host), "pods": .array(pods)]
  }

  private var time: JSONValue { .string(stats.time.rfc3339) }

  private func json(of pod: PodStats, _ usage: PodUsage?) -> JSONValue {
    let name = pod.pod.name
    var object = cpuAndMemoryFields(
      pod.total, rate: usage?.total, groups: pod.containers.compactMap(\.group))
    object["podRef"] = name.reference
    let start = pod.pod.startTime ?? pod.containers.map(\.container.run.startedAt).min()
    object["startTime"] = start.map { .string($0.rfc3339) }
    object["network"] = networkStatsJSON(pod.interfaces)
    object["ephemeral-storage"] = diskBytes[name.uid].map {
      ["time": time, "usedBytes": .number($0)]
    }
    let containers = pod.containers.sorted { $0.container.name < $1.container.name }
    object["containers"] = .array(
      containers.map { each in
        var container = cpuAndMemoryFields(
          each.counters, rate: usage?.containers[each.container.name],
          limitBytes: each.group?.memoryLimitBytes, groups: each.group.map { [$0] } ?? [])
        container["name"] = .string(each.container.name)
        container["startTime"] = .string(each.container.run.startedAt.rfc3339)
        return .object(container)
      })
    let claims = pod.pod.claimVolumes.sorted(by: <).compactMap { volume, claim -> JSONValue? in
      let usage = pod.pod.claimStats[claim] ?? pod.pod.claimPaths[claim].flatMap { volumes[$0] }
      guard var object = usage?.json(at: stats.time) else { return nil }
      object["name"] = .string(volume)
      object["pvcRef"] = ["name": .string(claim), "namespace": .string(name.namespace)]
      return .object(object)
    }
    if !claims.isEmpty { object["volume"] = .array(claims) }
    return .object(object)
  }

  private func cpuAndMemoryFields(
    _ counters: UsageSample.Counters, rate: ResourceUsage?, limitBytes: Int64? = nil,
    groups: [CgroupStats] = []
  ) -> JSONObject {
    var (cpu, memory) = (JSONObject(), JSONObject())
    cpu["time"] = time
    cpu["usageNanoCores"] = rate.map { .number($0.cpuNanocores) }
    cpu["usageCoreNanoSeconds"] = .number(counters.cpuTime.nanoseconds)
    memory["time"] = time
    memory["workingSetBytes"] = .number(counters.workingSetBytes)
    memory["availableBytes"] = limitBytes.map { .number(max(0, $0 - counters.workingSetBytes)) }
    let sums: [(String, KeyPath<CgroupStats, Int64>)] = [
      ("usageBytes", \.memoryBytes), ("rssBytes", \.anonymousBytes), ("pageFaults", \.pageFaults),
      ("majorPageFaults", \.majorPageFaults),
    ]
    for (name, field) in sums where !groups.isEmpty {
      let sum: Int64 = groups.reduce(0) { $0 &+ $1[keyPath: field] }
      memory[name] = .number(sum)
    }
    return JSONObject([
      .init(name: "cpu", value: .object(cpu)), .init(name: "memory", value: .object(memory)),
    ])
  }

  /// As with the kubelet, the top-level counters are those of `eth0`.
  private func networkStatsJSON(_ interfaces: [InterfaceCounters]) -> JSONValue? {
    guard !interfaces.isEmpty else { return nil }
    let all = interfaces.map { each -> JSONValue in
      [
        "name": .string(each.name), "rxBytes": .number(each.received.bytes),
        "rxErrors": .number(each.received.errors), "txBytes": .number(each.transmitted.bytes),
        "txErrors": .number(each.transmitted.errors),
      ]
    }
    var object = all.first { $0["name"] == "eth0" }?.object ?? JSONObject()
    object["time"] = time
    object["interfaces"] = .array(all)
    return .object(object)
  }
}
