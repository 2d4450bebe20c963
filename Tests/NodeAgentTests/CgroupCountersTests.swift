import Base
import Linux
import NodeAgentCore
import Testing

@testable import NodeAgent

/// A host has only one cgroup version, so both are tested with plain files, using the names and
/// units of the kernel's admin-guide/cgroup-v1 and cgroup-v2.
@Suite struct `Cgroup counters` {
  private func counters(
    _ version: CgroupVersion, _ files: [String: String]
  ) throws -> UsageSample.Counters? {
    try read(\.counters, version, files)
  }

  private func read<Value>(
    _ reading: (Cgroup) -> Value, _ version: CgroupVersion, _ files: [String: String]
  ) throws -> Value {
    let directory = "/tmp/keelson-counters-\(Machine.randomUInt64())"
    try Files.makeDirectories(directory)
    defer { try? Files.removeTree(directory) }
    for (name, text) in files { try SmallStateFile.write(Bytes(text), at: "\(directory)/\(name)") }
    let directories = ["cpu": directory, "cpuacct": directory, "memory": directory]
    return reading(
      Cgroup(version: version, directories: [directory], controllerDirectories: directories))
  }

  @Test func `the working set excludes inactive files, in both cgroup versions`() throws {
    let expected = UsageSample.Counters(cpuTime: .milliseconds(1500), workingSetBytes: 6000)
    let first = [
      "cpuacct.usage": "1500000000\n", "memory.usage_in_bytes": "9000\n",
      "memory.stat": "inactive_file 1\ntotal_inactive_file 3000\ntotal_active_file 70\n",
    ]
    let second = [
      "cpu.stat": "usage_usec 1500000\nuser_usec 1000000\n", "memory.current": "9000\n",
      "memory.stat": "inactive_anon 5\ninactive_file 3000\nactive_file 70\n",
    ]
    #expect(try counters(.v1, first) == expected)
    #expect(try counters(.v2, second) == expected)
    #expect(try counters(.v1, [:]) == nil)
    #expect(try counters(.v2, [:]) == nil)
  }

  @Test func `throttling, OOM kills and peak memory are read in both cgroup versions`() throws {
    let first = [
      "cpuacct.usage": "7000\n", "cpu.stat": "nr_periods 9\nnr_throttled 4\nthrottled_time 5000\n",
      "memory.usage_in_bytes": "90\n", "memory.max_usage_in_bytes": "95\n",
      "memory.limit_in_bytes": "9223372036854771712\n",
      "memory.stat": "total_cache 30\ntotal_rss 50\n",
      "memory.oom_control": "oom_kill_disable 0\noom_kill 2\n",
    ]
    let second = [
      "cpu.stat": "usage_usec 7\nnr_periods 9\nnr_throttled 4\nthrottled_usec 5\n",
      "memory.current": "90\n", "memory.peak": "95\n", "memory.max": "max\n",
      "memory.stat": "anon 50\nfile 30\n", "memory.events": "oom 3\noom_kill 2\n",
    ]
    var stats = CgroupStats()
    (stats.periods, stats.throttledPeriods, stats.throttledTime) = (9, 4, .microseconds(5))
    (stats.memoryBytes, stats.anonymousBytes, stats.cacheBytes) = (90, 50, 30)
    stats.outOfMemoryKills = 2
    let consumption = ContainerAttemptUsage(cpuMicroseconds: 7, peakMemoryBytes: 95)
    for (version, files) in [(CgroupVersion.v1, first), (.v2, second)] {
      #expect(try read({ $0.stats }, version, files) == stats)
      #expect(try read({ $0.consumption }, version, files) == consumption)
    }
  }

  @Test func `a process without a cgroup is measured by its session`() throws {
    let own = try #require(try ProcessStatus.read(pid: Machine.processID))
    let run = RunningProcess(
      attempt: 1, process: ProcessIdentity(pid: own.session, startTicks: 0, boot: ""),
      startedAt: WallTime(milliseconds: 0))
    let container = RunningContainer(pod: "p", name: "main", run: run, runtime: .process)
    let sample = try UsageSample.read([container], podsDirectory: "/nowhere")
    let counters = try #require(sample.containers[container])
    #expect(counters.cpuTime >= own.cpuTime && counters.workingSetBytes > 1 << 20)
  }
}
