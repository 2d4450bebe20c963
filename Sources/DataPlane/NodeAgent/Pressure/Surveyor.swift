import Linux
import NodeAgentCore

/// Measures how much each pod uses of a resource that is short. It blocks its thread.
struct Surveyor: Sendable {
  let podsFolder: String

  /// Returns the uses by the pods' uids. On a full disk it first removes the logs of ended pods.
  func perform(
    _ survey: Survey, running: [RunningContainer]
  ) throws(HostFailure) -> [String: PodUse] {
    try trying(to: "measure pod usage for \(survey.signal.rawValue)") { () throws(Errno) in
      switch survey.signal {
      case .memory:
        let sample = try UsageSample.read(running, podsFolder: podsFolder)
        return sums(survey, running) { sample.containers[$0]?.workingSetBytes ?? 0 }
      case .processes:
        let home = try CgroupHome.discover()
        return sums(survey, running) {
          Int64($0.group(in: home, podsFolder: podsFolder).threads.count)
        }
      case .nodeBytes: return try diskUses(survey, \.bytes)
      case .nodeInodes: return try diskUses(survey, \.inodes)
      case .imageBytes, .imageInodes: return [:]
      }
    }
  }

  private func sums(
    _ survey: Survey, _ running: [RunningContainer], of amount: (RunningContainer) -> Int64
  ) -> [String: PodUse] {
    var uses = survey.pods.mapValues { _ in PodUse() }
    for container in running {
      let used = amount(container)
      uses[container.pod]?.containers[container.name] = used
      uses[container.pod]?.total += used
    }
    return uses
  }

  private func diskUses(
    _ survey: Survey, _ amount: (DiskUse) -> Int64
  ) throws(Errno) -> [String: PodUse] {
    for uid in survey.endedPods {
      // Eviction must work even if /var/log is read-only.
      _ = Result { try PodLogs(PodDirectory("\(podsFolder)/\(uid)")).remove() }
    }
    var uses: [String: PodUse] = [:]
    for (uid, containers) in survey.pods {
      let pod = PodDirectory("\(podsFolder)/\(uid)")
      var use = PodUse(total: amount(DiskUse(ofPod: pod)))
      for name in containers { use.containers[name] = amount(DiskUse(ofContainer: name, in: pod)) }
      uses[uid] = use
    }
    return uses
  }
}
