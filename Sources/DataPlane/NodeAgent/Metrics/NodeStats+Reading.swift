import Linux
import NodeAgentCore

extension NodeStats {
  /// Reads the kernel's counters, on any thread. A container that has just ended is left out.
  static func read(_ pods: [RunningPod], podsFolder: String) throws(Errno) -> NodeStats {
    let home = try CgroupHome.discover()
    let sample = try UsageSample.read(pods.flatMap(\.containers), podsFolder: podsFolder)
    var figures = NodeStats(
      host: sample.node, processors: Machine.processorCount,
      memoryBytes: (try HostFacts.memory()["MemTotal"] ?? 0) * 1024)
    for pod in pods {
      let containers = pod.containers.compactMap { container in
        sample.containers[container].map { counters in
          let group = container.group(in: home, podsFolder: podsFolder)
          return ContainerStats(container, counters: counters, group: group.groupFigures)
        }
      }
      guard let pid = containers.first?.container.run.process.pid else { continue }
      var read = PodStats(pod, containers: containers)
      if pod.hasOwnNetwork {
        read.interfaces = InterfaceCounters.all(in: Files.kernelText("/proc/\(pid)/net/dev"))
      }
      figures.pods.append(read)
    }
    return figures
  }
}

extension VolumeStats {
  /// Asks the file system at the path, which may block. Returns nil if it gives no answer.
  static func read(at path: String) -> VolumeStats? {
    guard let space = try? Files.space(path) else { return nil }
    return VolumeStats(
      bytes: (Int64(clamping: space.totalBytes), Int64(clamping: space.availableBytes)),
      inodes: (Int64(clamping: space.totalInodes), Int64(clamping: space.freeInodes)))
  }
}

extension StatsSummary {
  /// Walks through the pods' folders, which blocks the thread.
  static func read(_ pods: [PodName], node: String, podsFolder: String) throws(Errno) -> Self {
    let space = try Files.space(podsFolder)
    var summary = StatsSummary(
      node: node, capacityBytes: Int64(clamping: space.totalBytes),
      availableBytes: Int64(clamping: space.availableBytes))
    summary.pods = pods.map { ($0, DiskUse(ofPod: PodDirectory("\(podsFolder)/\($0.uid)")).bytes) }
    return summary
  }
}
