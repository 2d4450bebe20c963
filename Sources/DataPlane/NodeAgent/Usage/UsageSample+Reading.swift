import Base
import Linux
import NodeAgentCore

extension UsageSample {
  /// Reads three small files for each container. It can run on any thread. Containers that have
  /// just exited are omitted.
  static func read(
    _ containers: [RunningContainer], podsDirectory: String
  ) throws(Errno) -> UsageSample {
    let parent = try ParentCgroup.discover()
    let moment = ClockReading(instant: Machine.now(), wall: Machine.wallTime())
    var sample = UsageSample(at: moment, node: try .readHostCounters(), containers: [:])
    for container in containers {
      sample.containers[container] =
        container.cgroup(in: parent, podsDirectory: podsDirectory).counters
    }
    // An agent that cannot create cgroups still runs host processes, each in its own session.
    let ungrouped = containers.filter { $0.runtime == .process && sample.containers[$0] == nil }
    guard !ungrouped.isEmpty else { return sample }
    let sessions = Dictionary(grouping: try ProcessStatus.all(), by: \.session)
    for container in ungrouped {
      sample.containers[container] = sessions[container.run.process.pid].map(Counters.init(sumOf:))
    }
    return sample
  }
}

extension RunningContainer {
  func cgroup(in parent: ParentCgroup, podsDirectory: String) -> Cgroup {
    let directory = PodDirectory("\(podsDirectory)/\(pod)")
    return switch runtime {
    case .containers: ContainerCgroups(directory, in: parent).cgroup(container: name)
    case .process: parent.descendantCgroup(directory.cgroupName(container: name))
    }
  }
}

extension UsageSample.Counters {
  fileprivate init(sumOf processes: [ProcessStatus]) {
    self.init(
      cpuTime: processes.map(\.cpuTime).reduce(.zero, +),
      workingSetBytes: Int64(clamping: processes.map(\.residentBytes).reduce(0, +)))
  }

  fileprivate static func readHostCounters() throws(Errno) -> Self {
    // The first line counts hundredths of a second: user, nice, system, idle, iowait, irq and
    // softirq (proc_stat(5)).
    let line = try Files.read("/proc/stat").text.prefix { $0 != "\n" }
    let ticks = line.split(byte: " ").compactMap { Int64($0) }.prefix(7)
    let busy = (ticks.prefix(3) + ticks.dropFirst(5)).reduce(0, +)
    let memory = try HostInfo.readMemoryInfo()
    return Self(
      cpuTime: .milliseconds(busy * 10),
      workingSetBytes: ((memory["MemTotal"] ?? 0) - (memory["MemAvailable"] ?? 0)) * 1024)
  }
}
