import Base
import Linux
import NodeAgentCore

/// Each reading is nil where the group does not exist, or lacks a controller that counts.
extension Cgroup {
  var counters: UsageSample.Counters? {
    guard let cpuTime, let memoryBytes else { return nil }
    let inactive = figure(named(v1: "total_inactive_file", v2: "inactive_file"), in: "memory.stat")
    return UsageSample.Counters(cpuTime: cpuTime, workingSetBytes: max(0, memoryBytes - inactive))
  }

  var consumption: Consumption? {
    guard let cpuTime, cpuTime > .zero else { return nil }
    let peak = number(in: named(v1: "memory.max_usage_in_bytes", v2: "memory.peak"))
    return Consumption(cpuMicroseconds: cpuTime.nanoseconds / 1000, peakMemoryBytes: peak ?? 0)
  }

  var groupFigures: CgroupStats? {
    guard let memoryBytes else { return nil }
    let (cpu, memory) = (figures(in: "cpu.stat"), figures(in: "memory.stat"))
    var group = CgroupStats()
    group.path = name
    group.periods = cpu("nr_periods")
    group.throttledPeriods = cpu("nr_throttled")
    group.throttledTime =
      version == .v1 ? .nanoseconds(cpu("throttled_time")) : .microseconds(cpu("throttled_usec"))
    group.memoryBytes = memoryBytes
    group.anonymousBytes = memory(named(v1: "total_rss", v2: "anon"))
    group.cacheBytes = memory(named(v1: "total_cache", v2: "file"))
    // Version 1 tells the lack of a limit by a number near the largest.
    if let limit = values.memoryBytes, limit < 1 << 62 { group.memoryLimitBytes = limit }
    group.outOfMemoryKills = Int64(outOfMemoryKills)
    group.swapBytes = version == .v1 ? memory("total_swap") : number(in: "memory.swap.current") ?? 0
    group.pageFaults = memory(named(v1: "total_pgfault", v2: "pgfault"))
    group.majorPageFaults = memory(named(v1: "total_pgmajfault", v2: "pgmajfault"))
    group.quotaMicroseconds = number(in: version.quotaFile)
    group.threads = number(in: "pids.current")
    group.disks = disks
    return group
  }

  private var disks: [DiskCounters] {
    func text(_ file: String) -> String {
      folders.map { "\($0)/\(file)" }.first(where: Files.exists).map(Files.kernelText) ?? ""
    }
    switch version {
    case .v1:
      return DiskCounters.all(
        operations: text("blkio.throttle.io_serviced"),
        bytes: text("blkio.throttle.io_service_bytes"))
    case .v2: return DiskCounters.all(inIOStat: text("io.stat"))
    }
  }

  private var cpuTime: Duration? {
    switch version {
    case .v1: number(in: "cpuacct.usage").map(Duration.nanoseconds)
    case .v2: .microseconds(figure("usage_usec", in: "cpu.stat"))
    }
  }

  private var memoryBytes: Int64? {
    number(in: named(v1: "memory.usage_in_bytes", v2: "memory.current"))
  }

  private func named(v1: String, v2: String) -> String { version == .v1 ? v1 : v2 }
}
