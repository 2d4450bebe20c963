import Base
import Linux
import NodeAgentCore

extension UsageSample {
  /// Reads three small files for each container, on any thread. A container that has just ended is
  /// left out.
  static func read(
    _ containers: [RunningContainer], podsFolder: String
  ) throws(Errno) -> UsageSample {
    let home = try CgroupHome.discover()
    let moment = Moment(instant: Machine.now(), wall: Machine.wallTime())
    var sample = UsageSample(at: moment, node: try .ofHost(), containers: [:])
    for container in containers {
      sample.containers[container] = container.group(in: home, podsFolder: podsFolder).counters
    }
    // An agent that may make no control groups still runs processes, each in a session of its own.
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
  func group(in home: CgroupHome, podsFolder: String) -> Cgroup {
    let folder = PodDirectory("\(podsFolder)/\(pod)")
    return switch runtime {
    case .containers: ContainerCgroups(folder, in: home).group(container: name)
    case .process: home.group(folder.groupName(container: name))
    }
  }
}

extension UsageSample.Counters {
  fileprivate init(sumOf processes: [ProcessStatus]) {
    self.init(
      cpuTime: processes.map(\.cpuTime).reduce(.zero, +),
      workingSetBytes: Int64(clamping: processes.map(\.residentBytes).reduce(0, +)))
  }

  fileprivate static func ofHost() throws(Errno) -> Self {
    // The first line counts hundredths of a second: user, nice, system, idle, iowait, irq and
    // softirq (proc_stat(5)).
    let line = try Files.read("/proc/stat").text.prefix { $0 != "\n" }
    let ticks = line.split(byte: " ").compactMap { Int64($0) }.prefix(7)
    let busy = (ticks.prefix(3) + ticks.dropFirst(5)).reduce(0, +)
    let memory = try HostFacts.memory()
    return Self(
      cpuTime: .milliseconds(busy * 10),
      workingSetBytes: ((memory["MemTotal"] ?? 0) - (memory["MemAvailable"] ?? 0)) * 1024)
  }
}
