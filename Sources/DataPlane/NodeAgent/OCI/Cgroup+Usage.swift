import Base
import Linux
import NodeAgentCore

/// Usage statistics. Each is nil if the cgroup does not exist or lacks a required controller.
extension Cgroup {
  var counters: UsageSample.Counters? {
    guard let cpuTime, let memoryBytes else { return nil }
    let inactive = statValue(
      selectByVersion(v1: "total_inactive_file", v2: "inactive_file"), in: "memory.stat")
    return UsageSample.Counters(cpuTime: cpuTime, workingSetBytes: max(0, memoryBytes - inactive))
  }

  var consumption: ContainerAttemptUsage? {
    guard let cpuTime, cpuTime > .zero else { return nil }
    let peak = readNumber(in: selectByVersion(v1: "memory.max_usage_in_bytes", v2: "memory.peak"))
    return ContainerAttemptUsage(
      cpuMicroseconds: cpuTime.nanoseconds / 1000, peakMemoryBytes: peak ?? 0)
  }

  var stats: CgroupStats? {
    guard let memoryBytes else { return nil }
    let (cpu, memory) = (readKeyedStats(in: "cpu.stat"), readKeyedStats(in: "memory.stat"))
    var result = CgroupStats()
    result.path = name
    result.periods = cpu("nr_periods")
    result.throttledPeriods = cpu("nr_throttled")
    result.throttledTime =
      version == .v1 ? .nanoseconds(cpu("throttled_time")) : .microseconds(cpu("throttled_usec"))
    result.memoryBytes = memoryBytes
    result.anonymousBytes = memory(selectByVersion(v1: "total_rss", v2: "anon"))
    result.cacheBytes = memory(selectByVersion(v1: "total_cache", v2: "file"))
    // cgroup v1 represents "no limit" as a number close to the maximum.
    if let limit = values.memoryBytes, limit < 1 << 62 { result.memoryLimitBytes = limit }
    result.outOfMemoryKills = Int64(outOfMemoryKills)
    result.swapBytes =
      version == .v1 ? memory("total_swap") : readNumber(in: "memory.swap.current") ?? 0
    result.pageFaults = memory(selectByVersion(v1: "total_pgfault", v2: "pgfault"))
    result.majorPageFaults = memory(selectByVersion(v1: "total_pgmajfault", v2: "pgmajfault"))
    result.quotaMicroseconds = readNumber(in: version.quotaFile)
    result.threads = readNumber(in: "pids.current")
    result.disks = disks
    return result
  }

  private var disks: [DiskCounters] {
    func readCgroupFile(_ file: String) -> String {
      directories.map { "\($0)/\(file)" }.first(where: Files.exists).map(Files.readKernelFile) ?? ""
    }
    switch version {
    case .v1:
      return DiskCounters.parseCgroupV1(
        operations: readCgroupFile("blkio.throttle.io_serviced"),
        bytes: readCgroupFile("blkio.throttle.io_service_bytes"))
    case .v2: return DiskCounters.parseCgroupV2(inIOStat: readCgroupFile("io.stat"))
    }
  }

  private var cpuTime: Duration? {
    switch version {
    case .v1: readNumber(in: "cpuacct.usage").map(Duration.nanoseconds)
    case .v2: .microseconds(statValue("usage_usec", in: "cpu.stat"))
    }
  }

  /// The memory usage of the cgroup and its descendants, including the page cache.
  var memoryBytes: Int64? {
    readNumber(in: selectByVersion(v1: "memory.usage_in_bytes", v2: "memory.current"))
  }

  private func selectByVersion(v1: String, v2: String) -> String { version == .v1 ? v1 : v2 }
}
