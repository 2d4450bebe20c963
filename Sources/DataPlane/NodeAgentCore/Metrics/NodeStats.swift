/// Holds one reading of a node and its running containers, for the kubelet's pages of metrics.
public struct NodeStats: Sendable {
  public var host: UsageSample.Counters
  public var processors: Int
  public var memoryBytes: Int64
  public var pods: [PodStats] = []

  public init(host: UsageSample.Counters, processors: Int, memoryBytes: Int64) {
    self.host = host
    self.processors = processors
    self.memoryBytes = memoryBytes
  }
}

/// Holds the figures of a pod in which at least one container runs.
public struct PodStats: Sendable {
  public var pod: RunningPod
  public var containers: [ContainerStats]
  /// The list is empty for a pod that uses its host's network.
  public var interfaces: [InterfaceCounters] = []

  public init(_ pod: RunningPod, containers: [ContainerStats]) {
    self.pod = pod
    self.containers = containers
  }
}

/// Holds the figures of one running container.
public struct ContainerStats: Sendable {
  public var container: RunningContainer
  public var counters: UsageSample.Counters
  /// It is nil for a process that has no control group.
  public var group: CgroupStats?

  public init(_ container: RunningContainer, counters: UsageSample.Counters, group: CgroupStats?) {
    self.container = container
    self.counters = counters
    self.group = group
  }
}

/// Holds what a control group counts beside processor time and the working set.
public struct CgroupStats: Equatable, Sendable {
  /// The path begins at the root of the hierarchy.
  public var path = ""
  /// The kernel counts periods only under a CPU limit.
  public var periods: Int64 = 0
  public var throttledPeriods: Int64 = 0
  public var throttledTime = Duration.zero
  /// This includes all cached files.
  public var memoryBytes: Int64 = 0
  public var anonymousBytes: Int64 = 0
  public var cacheBytes: Int64 = 0
  public var memoryLimitBytes: Int64?
  public var outOfMemoryKills: Int64 = 0

  public init() {}
}
