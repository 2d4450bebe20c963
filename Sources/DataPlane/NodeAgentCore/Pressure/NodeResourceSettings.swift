import Base
import Objects

/// The settings that limit how much of a host its pods can use (Kubernetes documentation, "Reserve
/// Compute Resources for System Daemons" and "Process ID Limits And Reservations").
public struct NodeResourceSettings: Equatable, Sendable {
  /// The sum of these amounts is not available to pods. CPU is counted in millicores.
  private var reserved: [Resource: [EvictionThreshold]] = [:]
  public var podsMax = NodeReport.podsMaxDefault
  /// The maximum number of processes and threads in one pod; nil for no limit.
  public var podPIDsMax: EvictionThreshold?
  /// Whether the user set a PID limit or reservation, which the node must then enforce.
  public var requiresPIDLimits = false

  public enum Resource: String, CaseIterable, Sendable {
    case cpu
    case memory
    case storage = "ephemeral-storage"
    case pid
  }

  public init() {}

  /// Returns false if the amount is invalid.
  public mutating func addReservation(_ resource: Resource, _ amount: String) -> Bool {
    let scaled = resource == .cpu ? Quantity(amount).map { String($0.milliValue) } : amount
    guard let threshold = scaled.flatMap(EvictionThreshold.init) else { return false }
    reserved[resource, default: []].append(threshold)
    return true
  }

  public func hasReservation(_ resource: Resource) -> Bool { reserved[resource] != nil }

  /// The part of the host's capacity that all pods together can use.
  public func totalPodLimit(of resource: Resource, capacity: Int64) -> Int64 {
    (reserved[resource] ?? []).reduce(capacity) { max(0, $0 - $1.absoluteAmount(of: capacity)) }
  }

  public func podPIDLimit(capacity: Int64) -> Int64? {
    // The kernel rejects a limit above the largest possible PID.
    podPIDsMax.map { min($0.absoluteAmount(of: capacity), capacity) }.flatMap { $0 > 0 ? $0 : nil }
  }

  /// The amounts that pods can request. As with the kubelet, the memory is lower than the limit by
  /// the hard eviction threshold and by the huge pages.
  public func allocatable(on host: HostInfo, eviction: EvictionSettings) -> NodeReport.Allocatable {
    let memory = host.memoryKibibytes << 10
    let threshold = eviction.hard[.memory]?.absoluteAmount(of: memory) ?? 0
    let hugePages = host.hugePages.reduce(0) { $0 + $1.key * $1.value }
    return NodeReport.Allocatable(
      cpuMillicores: totalPodLimit(of: .cpu, capacity: Int64(host.processors) * 1000),
      memoryKibibytes: max(0, totalPodLimit(of: .memory, capacity: memory) - threshold - hugePages)
        >> 10,
      storageKibibytes: totalPodLimit(of: .storage, capacity: host.storageKibibytes << 10) >> 10)
  }

  /// The settings of the parent cgroup of all pods.
  public func parentCgroupSettings(
    _ version: CgroupVersion, on host: HostInfo, pidCapacity: Int64?
  ) -> [CgroupValues.FileSetting] {
    var requests = ContainerResources()
    requests.requests.cpuMillicores = totalPodLimit(
      of: .cpu, capacity: Int64(host.processors) * 1000)
    let pids =
      hasReservation(.pid) ? pidCapacity.map { totalPodLimit(of: .pid, capacity: $0) } : nil
    var settings = [CgroupValues(requests).cpuWeightSetting(version), .pidLimit(pids)]
    // The kernel rounds down to whole pages, which have at most 64 KiB.
    let memory = totalPodLimit(of: .memory, capacity: host.memoryKibibytes << 10) & ~0xFFFF
    // A reservation above the capacity already rejects new pods, and must not kill running ones.
    if memory > 0 { settings.append(.init(version.memoryFile, String(memory))) }
    return settings
  }
}
