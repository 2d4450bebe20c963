import Base
import Linux
import NodeAgentCore

extension NodeStats {
  /// Reads the kernel's counters, on any thread. Containers that have just exited are omitted.
  static func read(_ pods: [RunningPod], podsDirectory: String) throws(Errno) -> NodeStats {
    let home = try ParentCgroup.discover()
    let sample = try UsageSample.read(pods.flatMap(\.containers), podsDirectory: podsDirectory)
    var stats = NodeStats(
      at: sample.moment.wall, host: sample.node, processors: Machine.processorCount,
      memoryBytes: (try HostInfo.readMemoryInfo()["MemTotal"] ?? 0) * 1024)
    stats.bootTime = readBootTime()
    stats.interfaces = InterfaceCounters.parseInterfaces(in: Files.readKernelFile("/proc/net/dev"))
      .filter { !$0.name.hasPrefix("veth") }
    var devices: [String: String] = [:]
    for pod in pods {
      let containers = pod.containers.compactMap { container in
        sample.containers[container].map { counters -> ContainerStats in
          var group = container.cgroup(in: home, podsDirectory: podsDirectory).stats
          for (index, disk) in (group?.disks ?? []).enumerated() {
            let path = devices[disk.device] ?? devicePath(disk.device)
            devices[disk.device] = path
            group?.disks[index].device = path
          }
          return ContainerStats(container, counters: counters, group: group)
        }
      }
      guard let pid = containers.first?.container.run.process.pid else { continue }
      var podStats = PodStats(pod, containers: containers)
      if pod.hasOwnNetwork {
        podStats.interfaces = InterfaceCounters.parseInterfaces(
          in: Files.readKernelFile("/proc/\(pid)/net/dev"))
      }
      stats.pods.append(podStats)
    }
    return stats
  }

  private static func readBootTime() -> WallTime? {
    let line = Files.readKernelFile("/proc/stat").split(byte: "\n").first { $0.hasPrefix("btime ") }
    return line.flatMap { UInt32($0.dropFirst(6)) }.map { WallTime(milliseconds: Int64($0) * 1000) }
  }

  /// Returns the path of the block device `MAJOR:MINOR`, or that number if sysfs has no name.
  private static func devicePath(_ number: String) -> String {
    let lines = Files.readKernelFile("/sys/dev/block/\(number)/uevent").split(byte: "\n")
    return lines.first { $0.hasPrefix("DEVNAME=") }.map { "/dev/\($0.dropFirst(8))" } ?? number
  }
}

extension VolumeStats {
  /// Reads the file system at the path, which may block. Returns nil if that fails.
  static func read(at path: String) -> VolumeStats? {
    try? VolumeStats(Files.fileSystemSpace(path))
  }

  fileprivate init(_ space: FileSystemSpace) {
    self.init(
      bytes: UsageAmounts(
        total: Int64(clamping: space.totalBytes), free: Int64(clamping: space.availableBytes)),
      inodes: UsageAmounts(
        total: Int64(clamping: space.totalInodes), free: Int64(clamping: space.freeInodes)))
  }
}

extension StatsSummary {
  /// Walks the pods' directories, which blocks the thread.
  static func read(_ pods: [RunningPod], node: String, podsDirectory: String) throws(Errno) -> Self
  {
    var summary = StatsSummary(
      node: node, stats: try NodeStats.read(pods, podsDirectory: podsDirectory),
      fileSystem: VolumeStats(try Files.fileSystemSpace(podsDirectory)))
    for pod in pods {
      let uid = pod.name.uid
      summary.diskBytes[uid] = DiskUsage(ofPod: PodDirectory("\(podsDirectory)/\(uid)")).bytes
      for path in pod.claimPaths.values { summary.volumes[path] = VolumeStats.read(at: path) }
    }
    return summary
  }
}
