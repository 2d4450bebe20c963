import Base
import Testing

@testable import ClusterCore

@Suite struct `The jobs of the cluster supervisor` {
  let host: JobTestHost

  init() throws { host = try JobTestHost() }

  static func worker(_ plan: inout ClusterPlan) {
    let address = IPv4Address(bits: 0x0A00_0002)
    plan.setMembership(
      HostMembership(
        host: Host(name: "w", address: address, roles: .node),
        hostNetwork: IPv4Range(address, prefixLength: 24)))
  }

  func job(_ name: String, lastSync: CompletedCertificateSync? = nil) throws -> HostJob {
    try #require(SupervisorJobs.all(lastSync: lastSync).first { $0.name == name })
  }

  /// Runs the jobs, and returns the seconds at which each kind of effect has happened.
  func schedule(
    for seconds: Int, lastSync: CompletedCertificateSync? = nil,
    triggers: [Int: HostTrigger] = [:], only name: String? = nil
  ) -> [String: [Int]] {
    let jobs = SupervisorJobs.all(lastSync: lastSync).filter { name == nil || $0.name == name }
    var core = HostCore(jobs, state: host.state)
    var times: [String: [Int]] = [:]
    for second in 0...seconds {
      var events: [HostCore.Event] = [triggers[second].map { .triggered($0) } ?? .tick]
      for _ in 0..<5 where !events.isEmpty {
        var effects: [HostCore.Effect] = []
        core.step(exchange(&events, with: []), at: host.state.clock, into: &effects)
        for case .run(let index, let task) in effects {
          host.state = task.state
          var failure: (any Error)?
          do { try host.run(jobs[index].step) } catch { failure = error }
          for name in host.names { times[name, default: []].append(second) }
          events.append(.finished(job: index, host.state, failure))
        }
      }
      #expect(events.isEmpty, "a job repeats without a delay")
      host.advanceTime(by: .seconds(1))
    }
    return times
  }

  func later(_ seconds: Int64) -> WallTime {
    WallTime(milliseconds: JobTestHost.start.wall.milliseconds + seconds * 1000)
  }

  @Test func `no job needs the store, another host or the lock of a command`() throws {
    for host in [host, try JobTestHost(members: 0, Self.worker)] {
      for job in SupervisorJobs.all(lastSync: nil) {
        try host.run(job.step)
        let isDependent = host.effects.contains {
          switch $0 {
          case .store, .peer, .sleep, .file(.lock(.command)), .file(.lock(.replacement)): true
          default: false
          }
        }
        #expect(!isDependent, "\(job.name)")
      }
    }
  }

  @Test func `job names are unique, because problems are recorded by name`() {
    for jobs in [SupervisorJobs.all(lastSync: nil), HostAgentJobs.all] {
      #expect(Set(jobs.map(\.name)).count == jobs.count)
    }
  }

  @Test func `the heartbeat is written every 10 seconds, even if everything else fails`() {
    host.script = { effect, _ in
      guard case .supervisor(.writeHeartbeat) = effect else { throw CommandError("broken") }
      return true
    }
    #expect(schedule(for: 40)["supervisor.writeHeartbeat"] == [0, 10, 20, 30, 40])
  }

  @Test(arguments: [
    "supervisor.writeHeartbeat", "supervisor.serveStatus", "network.updatePodRoutes",
    "supervisor.restoreKeyOwnership", "supervisor.restoreEgress", "supervisor.rotateLogs",
  ])
  func `a repair that fails keeps its interval`(name: String) {
    host.script = { effect, _ in
      guard effect.name == name else { return false }
      throw CommandError("broken")
    }
    #expect(schedule(for: 30)[name]?.suffix(3) == [10, 20, 30])
  }

  @Test(arguments: [
    (HostTrigger.configuration, "network.updatePodRoutes"),
    (.configuration, "supervisor.updateFileCopies"), (.keys, "supervisor.restoreKeyOwnership"),
    (.backupSettings, "supervisor.startBackup"),
  ])
  func `a change is applied without waiting for the next interval`(
    trigger: HostTrigger, effect: String
  ) {
    #expect(schedule(for: 5, triggers: [4: trigger])[effect]?.last == 4)
  }

  @Test func `the first backup check waits five minutes, and then runs every minute`() {
    let times = schedule(for: 430, only: "start a scheduled backup")
    #expect(times["supervisor.startBackup"] == [300, 360, 420])
  }

  @Test func `a worker node neither starts backups nor signs certificates`() throws {
    let worker = try JobTestHost(members: 0, Self.worker)
    for name in ["start a scheduled backup", "renew certificates"] {
      try worker.run(try job(name).step)
      #expect(worker.names == ["file.readAll"])
    }
  }

  @Test func `the lock is tried for 10 seconds while a command shares it`() throws {
    #expect(throws: SupervisorJobs.AlreadyRunning.self) { try host.run(SupervisorJobs.acquireLock) }
    #expect(host.elapsed == .seconds(10))
    host.state.isSupervised = true
    try host.run(SupervisorJobs.acquireLock)
    #expect(host.names == ["process.lockSupervisor"])
  }

  @Test func `a log rotation waits only briefly for a process to pause`() throws {
    host.state.remainingProcesses = [JobTestHost.system.process]
    try host.run(SupervisorJobs.awaitPause(of: host.state.remainingProcesses))
    #expect(host.elapsed == .milliseconds(50))
  }

  // MARK: - Certificates

  @Test func `the certificates that a command has checked are not read again until they are due`() {
    let sync = CompletedCertificateSync(time: later(0), nextDue: later(45))
    #expect(schedule(for: 90, lastSync: sync, only: "renew certificates")["keys.sync"] == [45])
  }

  @Test func `certificates that are not due are checked once an hour`() {
    #expect(schedule(for: 3700, only: "renew certificates")["keys.sync"] == [2, 3602])
  }

  @Test func `a change of the configuration checks certificates that are not due`() {
    let times = schedule(
      for: 30, lastSync: CompletedCertificateSync(time: later(0)), triggers: [15: .configuration],
      only: "renew certificates")
    #expect(times["keys.sync"] == [17])
  }

  @Test func `a failed check is repeated, although the last successful one is recent`() {
    host.script = { effect, _ in
      guard case .keys(.sync) = effect else { return false }
      throw CommandError("disk full")
    }
    let times = schedule(
      for: 70, lastSync: CompletedCertificateSync(time: later(0)), triggers: [5: .configuration],
      only: "renew certificates")
    #expect(times["keys.sync"] == [7, 37, 67])
  }

  @Test(arguments: [-1, 86_400] as [Int64])
  func `a jump of the wall clock in either direction causes a check`(seconds: Int64) throws {
    let step = try job("renew certificates", lastSync: .init(time: later(0))).step
    try host.run(step)
    #expect(host.effects.isEmpty && host.state.delay == .seconds(10))
    host.state.clock.wall = later(seconds)
    try host.run(step)
    #expect(host.names.contains("keys.sync"))
  }

  @Test func `a certificate that stays due is checked at most once a second`() {
    host.script = { effect, state in
      if case .keys(.sync) = effect { state.certificates.outcome.nextDue = later(-100) }
      return false
    }
    #expect(schedule(for: 5, only: "renew certificates")["keys.sync"] == [2, 3, 4, 5])
  }

  @Test func `a background check never creates a CA or forces a rotation`() throws {
    try host.run(try job("renew certificates").step)
    let options = host.effects.compactMap { effect -> CertificateSyncOptions? in
      if case .keys(.sync(_, let options)) = effect { options } else { nil }
    }
    #expect(options.map { $0.createsMissingCAs || $0.replacesInvalid || $0.isForced } == [false])
  }
}
