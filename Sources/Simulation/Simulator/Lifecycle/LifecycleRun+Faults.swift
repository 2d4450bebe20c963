import Base
import ClusterCore

extension LifecycleRun {
  /// Injects a power failure, a partition, a clock jump or a kill, or ends such a fault.
  mutating func injectFault() {
    guard let host = randomElement(cluster.hosts.indices.filter { !cluster.hosts[$0].isDestroyed })
    else { return }
    switch random.randomBelow(8) {
    case 0: if cluster.hosts[host].isPowered { powerOff(host) }
    case 1, 2: powerOn(host)
    case 3, 4:
      cluster.hosts[host].side = 1 - cluster.hosts[host].side
      log?("\(cluster.hosts[host].name) is on side \(cluster.hosts[host].side)")
    case 5:
      let days: Int64 = random.pick([-4000, -400, -1, 0, 0, 0, 1, 100, 400, 1200, 4000])
      cluster.hosts[host].clockOffsetMilliseconds = days * 86_400_000
      log?("the clock of \(cluster.hosts[host].name) is off by \(days) days")
    default: if let actor = randomElement(actors.filter { $0.host == host }) { kill(actor) }
    }
  }

  /// Ends all faults, lets the operator finish, and returns the first violated invariant.
  mutating func finishAndCheckInvariants() -> String? {
    log?("all faults end")
    for host in cluster.hosts.indices {
      (cluster.hosts[host].side, cluster.hosts[host].clockOffsetMilliseconds) = (0, 0)
      powerOn(host)
    }
    for _ in 0..<6 {
      let hasConverged = runUntilIdle()
      let repairs = advisedRepairTasks()
      if tasks.isEmpty, repairs.isEmpty {
        guard hasConverged else { return cluster.violation ?? "the cluster does not stop changing" }
        break
      }
      if !repairs.isEmpty { attemptRepairs(repairs) }
    }
    return cluster.violation ?? LifecycleChecker(run: self).violation
  }

  /// Returns the repair tasks that error messages and `keelson status` recommend.
  private func advisedRepairTasks() -> [OperatorTask] {
    let controls = expectedHosts(with: .controlPlane)
    func caBundle(_ host: Int) -> ModelCABundle? { cluster.hosts[host].files.caBundle }
    let invalid = controls.first {
      caBundle($0)?.signer.lifetime.isValid(at: cluster.now) == false
    }
    let newest = controls.max {
      caBundle($0)?.generation ?? 0 < caBundle($1)?.generation ?? 0
    }
    if let host = invalid ?? (cluster.hasPassedRotationDeadline ? newest : nil) {
      let others = expected.filter { $0 != host && cluster.hosts[$0].files.plan != nil }
      return [.replaceAuthorities(host, copyingTo: others)]
    }
    if let task = tasks.first(where: \.isRestore), task.host != trialHost {
      return expectedHosts(with: .store).filter { $0 != task.host }.map { .down($0) }
    }
    let duplicates = cluster.hosts.indices.filter { host in
      let isReported =
        cluster.hosts[host].files.conflict.otherClusterAddress(at: cluster.now) != nil
      let isOutdated = cluster.hosts[host].files.member.map { $0.store < firstCurrentStore } == true
      return cluster.hosts[host].processes != nil
        && (host == trialHost && tasks.isEmpty
          || isReported && (isOutdated || !expected.contains(host)))
    }
    if !duplicates.isEmpty { return duplicates.map { .down($0) } }
    var hosts = expected
    if case .reset(let host, _)? = tasks.first { hosts.append(host) }
    return hosts.filter { !cluster.hosts[$0].runsAgent && cluster.hosts[$0].files.plan != nil }
      .map { .up($0) }
  }
}
