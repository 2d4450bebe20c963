import Linux
import NodeAgentCore

/// Measures how much each pod uses of a resource that is under pressure. It blocks its thread.
struct PodUsageScanner: Sendable {
  let podsDirectory: String

  /// Returns the usage by pod UID. Under disk pressure, first removes the logs of terminated pods.
  func perform(
    _ scan: UsageScanRequest, running: [RunningContainer]
  ) throws(HostOperationError) -> [String: PodResourceUsage] {
    try mapErrnoToHostFailure(to: "measure pod usage for \(scan.signal.rawValue)") {
      () throws(Errno) in
      switch scan.signal {
      case .memory:
        let sample = try UsageSample.read(running, podsDirectory: podsDirectory)
        return sumUsageByPod(scan, running) { sample.containers[$0]?.workingSetBytes ?? 0 }
      case .processes:
        let home = try ParentCgroup.discover()
        return sumUsageByPod(scan, running) {
          Int64($0.cgroup(in: home, podsDirectory: podsDirectory).threads.count)
        }
      case .nodeBytes: return try measureDiskUsageByPod(scan, \.bytes)
      case .nodeInodes: return try measureDiskUsageByPod(scan, \.inodes)
      case .imageBytes, .imageInodes: return [:]
      }
    }
  }

  private func sumUsageByPod(
    _ scan: UsageScanRequest, _ running: [RunningContainer], of amount: (RunningContainer) -> Int64
  ) -> [String: PodResourceUsage] {
    var usage = scan.pods.mapValues { _ in PodResourceUsage() }
    for container in running {
      let used = amount(container)
      usage[container.pod]?.containers[container.name] = used
      usage[container.pod]?.total += used
    }
    return usage
  }

  private func measureDiskUsageByPod(
    _ scan: UsageScanRequest, _ amount: (DiskUsage) -> Int64
  ) throws(Errno) -> [String: PodResourceUsage] {
    for uid in scan.terminatedPods {
      // Eviction must work even if /var/log is read-only.
      try? PodLogFiles(PodDirectory("\(podsDirectory)/\(uid)")).removeAllLogs()
    }
    var usage: [String: PodResourceUsage] = [:]
    for (uid, containers) in scan.pods {
      let pod = PodDirectory("\(podsDirectory)/\(uid)")
      var podUsage = PodResourceUsage(total: amount(DiskUsage(ofPod: pod)))
      for name in containers {
        podUsage.containers[name] = amount(DiskUsage(ofContainer: name, in: pod))
      }
      usage[uid] = podUsage
    }
    return usage
  }
}
