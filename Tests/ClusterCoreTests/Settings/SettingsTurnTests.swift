import Base
import EtcdAPI
import Testing

@testable import ClusterCore
@testable import Simulator

/// These tests run the host agent's job themselves, so that they choose the order of the hosts.
@Suite struct `A host's turn to apply the settings` {
  private let cluster: TestCluster
  private static let maxPods = ["agent-flag.max-pods": "--max-pods=200"]
  private static let serverFlag = ["apiserver-flag.log-level": "--log-level=debug"]
  private static let quota = ["quota-backend-bytes": "8388608"]

  init() throws { cluster = try PreparedHosts.four.start() }

  /// The digest of a simulated file is its text.
  private func set(_ changes: [String: String] = [:], files: [String: String] = [:]) throws {
    var update = try SettingsUpdate(cluster.plan())
    update.changes = changes.merging(files) { $1 }
    (update.files, update.waits) = (files.filter { !$1.isEmpty }.mapValues { Bytes($0) }, false)
    try cluster.run(update.apply)
  }

  @discardableResult
  private func turn(_ host: Int, killedAfter limit: Int = .max) throws -> HostState {
    let step = HostSettings(try cluster.plan(host)).applyAndReport(cluster.store.records)
    return try cluster.run(step, on: host, killedAfter: limit)
  }

  private func state(_ host: Int) throws -> SettingsRollout.State {
    cluster.store.records.settingsRollout.state(of: try #require(cluster.world.hosts[host].record))
  }

  private func arguments(of process: String, on host: Int = 0) -> [String] {
    cluster.world.hosts[host].processes[process]?.identity.arguments ?? []
  }

  /// Makes an API server fail while it has the new flag.
  private func rejectServerFlag(on host: Int) {
    cluster.script = { [unowned cluster] effect, _ in
      guard case .peer(.probeAPIServer) = effect,
        cluster.world.hosts[host].processes["apiserver-1"]?.identity.arguments.contains(
          "--log-level=debug") == true
      else { return false }
      throw CommandError("the API server has crashed")
    }
  }

  @Test(arguments: [
    (maxPods, ["h0"]), (serverFlag, ["apiserver-1"]), (quota, ["h0-store"]),
  ])
  func `a flag restarts only the component that it belongs to`(
    changes: [String: String], expected: [String]
  ) throws {
    try set(changes)
    let before = cluster.world
    try turn(0)
    #expect(PreparedHosts.restarted(on: 0, in: cluster, since: before) == Set(expected))
    #expect(try state(0) == .applied(overrides: []))
  }

  @Test(arguments: [("registries.yaml", []), ("scheduler.yaml", ["scheduler-1"])])
  func `creating, changing and deleting a file restarts only the components that read it once`(
    name: String, expected: [String]
  ) throws {
    for text in ["first", "second", ""] {
      try set(files: [name: text])
      let before = cluster.world
      try turn(0)
      #expect(cluster[file: "/k/" + name]?.text == (text.isEmpty ? nil : text))
      #expect(PreparedHosts.restarted(on: 0, in: cluster, since: before) == Set(expected))
    }
  }

  @Test func `a worker node gets no scheduler file, and never decrypts the settings`() throws {
    try set(files: ["registries.yaml": "mirrors", "scheduler.yaml": "profiles"])
    try turn(3)
    #expect(cluster[file: "/k/registries.yaml", on: 3] == "mirrors")
    #expect(cluster[file: "/k/scheduler.yaml", on: 3] == nil)
    #expect(!cluster.names.contains("keys.unseal") && !cluster.names.contains("store.commit"))
    #expect(try state(3) == .applied(overrides: []))
  }

  @Test(arguments: [HostRoles.store, .controlPlane])
  func `a host without the node role gets no registry credentials`(roles: HostRoles) throws {
    try set(files: ["registries.yaml": "password"])
    var record = try #require(cluster.world.hosts[1].record)
    record.roles = roles
    let state = try cluster.run(.withStore(of: cluster.plan(), HostSettings.lock(for: record)))
    #expect(state.settings?.files == [:] && state.settings?.values == [:])
  }

  @Test func `a file that was edited on the host is kept`() throws {
    try set(files: ["registries.yaml": "first"])
    try turn(3)
    cluster[file: "/k/registries.yaml", on: 3] = "edited"
    try set(files: ["registries.yaml": "second"])
    try turn(3)
    #expect(cluster[file: "/k/registries.yaml", on: 3] == "edited")
    #expect(try state(3) == .applied(overrides: ["registries.yaml"]))
  }

  @Test func `a host that is up to date writes nothing and takes no lock`() throws {
    try set(Self.maxPods)
    try turn(0)
    let changes = cluster.world.changes
    try turn(0)
    #expect(cluster.world.changes == changes)
    #expect(!cluster.names.contains("file.lock") && !cluster.names.contains("store.commit"))
  }

  // MARK: - One host at a time

  @Test func `a host changes its files and processes only while it has the lock`() throws {
    try set(Self.maxPods.merging(Self.serverFlag) { $1 }, files: ["registries.yaml": "mirrors"])
    var holders: Set<String?> = []
    cluster.script = { [unowned cluster] effect, _ in
      if ["file.write", "file.rename", "process.signal"].contains(effect.name) {
        holders.insert(cluster.store.records.settingsLockHolder)
      }
      return false
    }
    try turn(1)
    #expect(holders == [cluster.world.hosts[1].record?.uid])
    #expect(cluster.store.records.settingsLockHolder == nil)
    let leases = cluster.effects.compactMap {
      if case .store(.grantLease(let seconds)) = $0 { seconds } else { nil }
    }
    #expect(leases == [300])
  }

  @Test(arguments: [1, 3])
  func `a host whose records are outdated does not pass the host that has the lock`(host: Int)
    throws
  {
    try set(Self.maxPods)
    let outdated = cluster.store.records
    let holder = try #require(cluster.world.hosts[0].record)
    try cluster.run(.withStore(of: cluster.plan(), HostSettings.lock(for: holder)))
    try cluster.run(HostSettings(cluster.plan(host)).applyAndReport(outdated), on: host)
    #expect(try cluster.plan(host).nodeSettings.agentFlags.isEmpty)
    #expect(try state(0) == .applying && state(host) == .pending)
  }

  @Test func `of two hosts that take the lock at the same time, only one gets the settings`() throws
  {
    try set(Self.maxPods)
    let (first, second) = (
      try #require(cluster.world.hosts[0].record), try #require(cluster.world.hosts[1].record)
    )
    var rival: HostStep? = .withStore(of: try cluster.plan(1), HostSettings.lock(for: second))
    cluster.script = { [unowned cluster] effect, _ in
      if case .store(.commit) = effect, let step = rival.take() {
        _ = try cluster.world.run(step, on: 1)
      }
      return false
    }
    let state = try cluster.run(.withStore(of: cluster.plan(), HostSettings.lock(for: first)))
    #expect(state.settings == nil && cluster.store.records.settingsLockHolder == second.uid)

    let report = HostSettings.save(HostAgentReport(version: "9.9.9"), of: first)
    try cluster.run(.withStore(of: cluster.plan(), report))
    #expect(cluster.store.records.reports[first.uid]?.version == "9.9.9")
    #expect(cluster.store.records.settingsLockHolder == second.uid)
  }

  @Test func `a host on which a command runs does not block the other hosts`() throws {
    try set(Self.maxPods)
    cluster.world.hosts[0].locks[.command] = -1
    #expect(throws: CommandError.self) { try turn(0) }
    #expect(try state(0) == .pending)
    try turn(1)
    #expect(try state(1) == .applied(overrides: []))
  }

  @Test func `a plan that a command has just saved is not overwritten`() throws {
    try set(Self.maxPods)
    let old = try cluster.plan()
    var changed = old
    changed.apiServerFlags = ["--log-level=warn"]
    try cluster.run(.save(changed))
    try cluster.run(HostSettings(old).applyAndReport(cluster.store.records))
    #expect(try cluster.plan() == changed && state(0) == .pending)
  }

  @Test func `a member restarts only when all members are healthy, and others do not wait for it`()
    throws
  {
    try set(Self.quota)
    cluster.powerOff(2)
    let before = cluster.world
    let result = try turn(0)
    guard case .waiting(let reason) = try state(0) else { throw CommandError("h0 is not waiting") }
    #expect(reason.contains("10.0.0.3"))
    #expect(try #require(result.memory.nextSettingsAttempt) > result.clock.instant)
    #expect(PreparedHosts.restarted(on: 0, in: cluster, since: before).isEmpty)
    #expect(try cluster.plan().storeQuotaBytes == 0)
    try turn(3)
    #expect(try state(3) == .applied(overrides: []))

    cluster.powerOn(2)
    cluster.runAgents(for: .seconds(12))
    #expect((0...2).allSatisfy { arguments(of: "h\($0)-store", on: $0).contains("8388608") })
  }

  // MARK: - Failures

  @Test func `a host whose component fails returns to its previous flags and files`() throws {
    try set(files: ["registries.yaml": "first"])
    try turn(0)
    let (plan, old) = (try cluster.plan(), arguments(of: "apiserver-1"))
    try set(Self.serverFlag, files: ["registries.yaml": "second", "scheduler.yaml": "profiles"])
    rejectServerFlag(on: 0)
    try turn(0)
    #expect(try state(0) == .failed("the API server has crashed"))
    #expect(try cluster.plan() == plan && arguments(of: "apiserver-1") == old)
    #expect(cluster[file: "/k/registries.yaml"] == "first")
    #expect(cluster[file: "/k/scheduler.yaml"] == nil)
    #expect(!arguments(of: "scheduler-1").contains("/k/scheduler.yaml"))
  }

  @Test func `settings that a host rejects restart nothing`() throws {
    try set(Self.maxPods, files: ["registries.yaml": "mirrors"])
    cluster.script = { effect, _ in
      if case .file(.validate(.settings)) = effect { throw CommandError("no such file") }
      return false
    }
    let before = cluster.world
    try turn(3)
    #expect(try state(3) == .failed("no such file"))
    #expect(PreparedHosts.restarted(on: 3, in: cluster, since: before).isEmpty)
    #expect(cluster[file: "/k/registries.yaml", on: 3] == nil)
  }

  @Test func `a failure stops the update until it is retried`() throws {
    try set(Self.serverFlag)
    let outdated = cluster.store.records
    rejectServerFlag(on: 1)
    try turn(1)
    cluster.script = { _, _ in false }
    try cluster.run(HostSettings(cluster.plan(1)).applyAndReport(outdated), on: 1)
    cluster.runAgents(for: .seconds(12))
    #expect(try (0...3).allSatisfy { try cluster.plan($0).apiServerFlags.isEmpty })
    let failure = try cluster.failure(of: SettingsUpdate(cluster.plan()).show)
    #expect(failure.contains("h1 could not apply") && failure.contains("'keelson settings retry'"))
    #expect(cluster.output.contains("the API server has crashed"))

    try cluster.run(SettingsUpdate(cluster.plan()).apply)
    #expect(
      (0...2).allSatisfy { arguments(of: "apiserver-1", on: $0).contains("--log-level=debug") })
  }

  @Test(arguments: [0, 3])
  func `a host agent that is killed after any change finishes its turn`(host: Int) throws {
    try set(Self.maxPods.merging(Self.serverFlag) { $1 }, files: ["registries.yaml": "mirrors"])
    let start = cluster.world
    try turn(host)
    let expected = cluster.world.hosts[host].processes.mapValues(\.identity.arguments)
    let points = PreparedHosts.killPoints(in: cluster)
    #expect(points.count > 5)
    for limit in points {
      cluster.world = start
      #expect(throws: TestCluster.Interruption.self) { try turn(host, killedAfter: limit) }
      try turn(host)
      #expect(cluster.world.hosts[host].processes.mapValues(\.identity.arguments) == expected)
      #expect(cluster[file: "/k/registries.yaml", on: host] == "mirrors")
      #expect(try state(host) == .applied(overrides: []), "killed after \(limit) effects")
    }
  }

  @Test func `a scheduler restarts even if the agent was killed after it wrote the file`() throws {
    try set(files: ["scheduler.yaml": "first"])
    try turn(0)
    try set(files: ["scheduler.yaml": "second"])
    let start = cluster.world
    try turn(0)
    for limit in PreparedHosts.killPoints(in: cluster) {
      cluster.world = start
      _ = try? turn(0, killedAfter: limit)
      try turn(0)
      #expect(PreparedHosts.restarted(on: 0, in: cluster, since: start) == ["scheduler-1"])
    }
  }

  @Test func `a scheduler restarts after a kill if a flag changes too`() throws {
    try set(files: ["scheduler.yaml": "first"])
    try turn(0)
    try set(Self.maxPods, files: ["scheduler.yaml": "second"])
    let start = cluster.world
    try turn(0)
    for limit in PreparedHosts.killPoints(in: cluster) {
      cluster.world = start
      _ = try? turn(0, killedAfter: limit)
      let last = cluster.effects.last.map { "\($0)".prefix(50) }
      try turn(0)
      #expect(
        PreparedHosts.restarted(on: 0, in: cluster, since: start).contains("scheduler-1"),
        "\(last ?? "")")
    }
  }

  // MARK: - The report

  @Test(arguments: [true, false])
  func `a host reports the generation of the CAs only if they signed its certificates`(
    usesCurrentSigners: Bool
  ) throws {
    cluster.script = { effect, state in
      guard case .keys(.checkIssuers) = effect else { return false }
      state.certificates.usesCurrentSigners = usesCurrentSigners
      return true
    }
    try turn(3)
    let records = cluster.store.records
    let report = records.reports[try #require(cluster.world.hosts[3].record).uid]
    #expect(report?.caGeneration == (usesCurrentSigners ? records.authorities?.generation : 0))
  }
}
