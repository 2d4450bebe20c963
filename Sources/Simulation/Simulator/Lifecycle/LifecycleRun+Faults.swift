import Base
import ClusterCore

extension LifecycleRun {
  /// Injects a power failure, a partition, a clock jump, a full disk or a kill, or ends such a
  /// fault.
  mutating func injectFault() {
    guard let host = randomElement(cluster.hosts.indices.filter { !cluster.hosts[$0].isDestroyed })
    else { return }
    switch random.randomBelow(10) {
    case 0: if cluster.hosts[host].isPowered { powerOff(host) }
    case 1, 2: powerOn(host)
    case 3, 4:
      cluster.hosts[host].side = 1 - cluster.hosts[host].side
      log?("\(cluster.hosts[host].name) is on side \(cluster.hosts[host].side)")
    case 5:
      let days: Int64 = random.pick([-4000, -400, -1, 0, 0, 0, 1, 100, 400, 1200, 4000])
      cluster.hosts[host].clockOffsetMilliseconds = days * 86_400_000
      log?("the clock of \(cluster.hosts[host].name) is off by \(days) days")
    case 6, 7:
      cluster.hosts[host].isDiskFull.toggle()
      log?(
        "the disk of \(cluster.hosts[host].name) is \(cluster.hosts[host].isDiskFull ? "" : "not ")full"
      )
    default:
      log?("kill the host agent of \(cluster.hosts[host].name)")
      cluster.killProcess(HostMembership.hostAgentName, on: host)
    }
    (cluster.hasRecentFault, cluster.changes, report.faults) = (
      true, cluster.changes + 1, report.faults + 1
    )
    settle()
  }

  /// Ends all faults, lets the operator finish, and returns the first violated invariant.
  mutating func finishAndCheckInvariants() -> String? {
    log?("all faults end")
    changesUntilCrash = nil
    for host in cluster.hosts.indices {
      (
        cluster.hosts[host].side, cluster.hosts[host].clockOffsetMilliseconds,
        cluster.hosts[host].isDiskFull
      ) = (0, 0, false)
      powerOn(host)
    }
    cluster.changes += 1
    settle()
    for _ in 0..<8 where cluster.violation == nil {
      guard runUntilIdle() else { return cluster.violation ?? "the cluster does not stop changing" }
      runTasks()
      let repairs = advisedRepairTasks()
      if repairs.isEmpty, LifecycleChecker(run: self).violation == nil { break }
      let waiting = tasks
      for repair in repairs {
        tasks = [repair]
        runTasks()
      }
      tasks = waiting
      waitForTimers()
    }
    return cluster.violation ?? LifecycleChecker(run: self).violation
  }

  /// Runs the tasks that can run, until no command is left. Returns false if that never happens.
  private mutating func runUntilIdle() -> Bool {
    for _ in 0..<50_000 where cluster.violation == nil {
      if step() { continue }
      guard isRunningCommand else { return true }
      waitForTimers()
    }
    return false
  }

  /// Runs the operator's commands. A failed one is retried once, or replaced by the command that
  /// its error recommends.
  private mutating func runTasks() {
    var failures = 0
    while !tasks.isEmpty, failures < 2 {
      let count = tasks.count
      startCommand()
      guard runUntilIdle() else { return }
      failures = tasks.count < count ? 0 : failures + 1
    }
  }

  /// Returns the repair tasks that error messages and `keelson status` recommend.
  private func advisedRepairTasks() -> [OperatorTask] {
    let controls = expectedHosts(with: .controlPlane)
    func caBundle(_ host: Int) -> SharedCAs? { cluster.hosts[host].disk.authorities }
    let invalid = controls.first {
      cluster.bundle(of: caBundle($0))?.signer.lifetime.isValid(at: cluster.clock.wall) == false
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
        cluster.hosts[host].files.conflict.otherClusterAddress(at: cluster.clock.wall) != nil
      let isOutdated = cluster.hosts[host].disk.member.map { $0.store < firstCurrentStore } == true
      return !cluster.hosts[host].processes.isEmpty
        && (host == trialHost && tasks.isEmpty
          || isReported && (isOutdated || !expected.contains(host)))
    }
    if !duplicates.isEmpty { return duplicates.map { .down($0) } }
    var hosts = expected
    if case .reset(let host)? = tasks.last { hosts.append(host) }
    return hosts.filter {
      (!cluster.hosts[$0].runsAgent || !cluster.hosts[$0].isSupervised)
        && cluster.hosts[$0].files.plan != nil
    }
    .map { .up($0) }
  }
}
