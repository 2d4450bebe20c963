public import Base

/// One reading of the counters of a node and its running containers.
public struct NodeStats: Sendable {
  public var time: WallTime
  public var host: UsageSample.Counters
  public var processors: Int
  public var memoryBytes: Int64
  public var bootTime: WallTime?
  /// The host's network interfaces, except the veth links of pods.
  public var interfaces: [InterfaceCounters] = []
  public var pods: [PodStats] = []

  public init(at time: WallTime, host: UsageSample.Counters, processors: Int, memoryBytes: Int64) {
    self.time = time
    self.host = host
    self.processors = processors
    self.memoryBytes = memoryBytes
  }
}

/// The statistics of a pod that has at least one running container.
public struct PodStats: Sendable {
  public var pod: RunningPod
  public var containers: [ContainerStats]
  /// Empty for a pod that uses the host network.
  public var interfaces: [InterfaceCounters] = []

  public init(_ pod: RunningPod, containers: [ContainerStats]) {
    self.pod = pod
    self.containers = containers
  }

  var total: UsageSample.Counters {
    UsageSample.Counters(
      cpuTime: containers.map(\.counters.cpuTime).reduce(.zero, +),
      workingSetBytes: containers.map(\.counters.workingSetBytes).reduce(0, +))
  }
}

/// The statistics of one running container.
public struct ContainerStats: Sendable {
  public var container: RunningContainer
  public var counters: UsageSample.Counters
  /// Nil for a process that has no cgroup.
  public var group: CgroupStats?

  public init(_ container: RunningContainer, counters: UsageSample.Counters, group: CgroupStats?) {
    self.container = container
    self.counters = counters
    self.group = group
  }
}

/// The counters and limits of a cgroup, other than its total CPU time and working set.
public struct CgroupStats: Equatable, Sendable {
  /// The cgroup's path, relative to the root of the hierarchy.
  public var path = ""
  /// The number of CPU scheduling periods. The kernel counts them only under a CPU limit.
  public var periods: Int64 = 0
  public var throttledPeriods: Int64 = 0
  public var throttledTime = Duration.zero
  /// The total memory usage, including the page cache.
  public var memoryBytes: Int64 = 0
  public var anonymousBytes: Int64 = 0
  public var cacheBytes: Int64 = 0
  public var memoryLimitBytes: Int64?
  public var outOfMemoryKills: Int64 = 0
  public var swapBytes: Int64 = 0
  public var pageFaults: Int64 = 0
  public var majorPageFaults: Int64 = 0
  /// The CPU limit, as CPU time for each period of 100 ms.
  public var quotaMicroseconds: Int64?
  /// Nil without the `pids` controller.
  public var threads: Int64?
  public var disks: [DiskCounters] = []

  public init() {}
}
