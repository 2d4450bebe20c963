import Base
import EtcdAPI
import JSON
import Testing

@testable import ClusterCore
@testable import Simulator

@Suite struct `Upgrading a single host` {
  let host: JobTestHost
  let upgrade: HostUpgrade
  let directory = JobTestHost.directory

  init() throws {
    host = try JobTestHost(members: 3)
    upgrade = HostUpgrade(host.plan)
  }

  var savedTable: ProcessTable? {
    for case .process(.savePreviousVersion(_, let table)) in host.effects { return table }
    return nil
  }

  var hasChangedHost: Bool {
    host.names.contains {
      ["file.write", "file.replace", "file.rename", "process.signal", "keys.sync"].contains($0)
    }
  }

  /// Makes the third member fail its check while the condition holds.
  func failLastMember(while condition: @escaping () -> Bool = { true }) {
    host.script = { effect, state in
      guard case .store(.readRecords) = effect, condition(),
        state.store.connection?.endpoints == ["https://127.0.0.1:32379"]
      else { return false }
      throw StoreError.timedOut(cause: nil)
    }
  }

  @Test func `the plan lists the processes in the order in which they are then replaced`() throws {
    host.installNewVersion()
    try host.run(upgrade.check)
    let outdated = upgrade.outdatedProcesses(in: host.state).map(\.name)
    #expect(!hasChangedHost && !host.names.contains("data.backUpBeforeUpgrade"))
    try host.run(upgrade.apply)
    #expect(outdated == ["supervise"] + host.stopped)
    #expect(host.stopped == (try host.table().rows.map(\.name)))
    #expect(host.processes["supervise"] == HostProcess(pid: 10, startTicks: 10))
    #expect(host.effects.waitsWithFilesLocked == [])
  }

  @Test func `an upgrade that only changes flags keeps the saved previous version`() throws {
    host.processes["n1"]?.arguments.append("--older-flag")
    try host.run(upgrade.apply)
    #expect(host.stopped == ["n1"] && savedTable == nil)
  }

  @Test func `the previous version keeps the arguments and the namespace of each process`() throws {
    let host = try JobTestHost { $0.grow(toNodes: 2) }
    host.installNewVersion()
    host.processes["n2"]?.arguments = ["agent", "--older-flag"]
    try host.run(HostUpgrade(host.plan).apply)
    var saved: ProcessTable?
    for case .process(.savePreviousVersion(_, let table)) in host.effects { saved = table }
    #expect(saved?.program == "/k/previous/keelson")
    #expect(saved?.rows.allSatisfy { $0.command[0] == "/k/previous/keelson" } == true)
    #expect(
      saved?["n2"]?.arguments.dropFirst()
        == ["--net=/k/run/n2.net", "/k/previous/keelson", "agent", "--older-flag"])
  }

  @Test func `the previous version includes a process that is down, with its saved flags`() throws {
    try host.run(HostProcesses.writeFiles { $0.rows[0].arguments.append("--older-flag") })
    let arguments = try host.table().rows[0].arguments.dropFirst()
    host.installNewVersion()
    host.processes["s1"] = nil
    try host.run(upgrade.apply)
    #expect(savedTable?["s1"]?.arguments == ["/k/previous/keelson"] + Array(arguments))
  }

  @Test(arguments: [
    "process.checkVersions", "file.validate", "data.backUpBeforeUpgrade",
    "process.savePreviousVersion",
  ])
  func `nothing is upgraded if a check or the backup fails`(name: String) throws {
    host.installNewVersion()
    host.script = { effect, _ in
      guard effect.name == name else { return false }
      throw CommandError("failed")
    }
    #expect(try host.failure(of: upgrade.apply).message == "failed")
    #expect(!hasChangedHost)
  }

  @Test func `not even force replaces a version that has a newer store format`() throws {
    host.installNewVersion()
    host.script = { effect, state in
      if case .process(.readBuild) = effect { state.build.hasNewerStoreFormat = true }
      return false
    }
    var forced = upgrade
    forced.isForced = true
    #expect(try host.failure(of: forced.apply).message.contains("store data format"))
    #expect(!hasChangedHost)
  }

  @Test func `a member that fails during the upgrade stops it before the next member`() throws {
    host.installNewVersion()
    failLastMember { [unowned host] in !host.stopped.isEmpty }
    let error = try host.failure(of: upgrade.apply)
    #expect(error.message.contains("127.0.0.1:32379") && error.advice.contains("--force"))
    #expect(host.stopped == ["s1"])
    var forced = upgrade
    forced.isForced = true
    try host.run(forced.apply)
    #expect(host.stopped.prefix(2) == ["s2", "s3"] && host.stopped.last == "n1")
  }

  @Test func `a new API server that is not ready stops the upgrade before the node`() throws {
    host.installNewVersion()
    host.script = { effect, _ in effect.name == "peer.probeAPIServer" }
    #expect(try host.failure(of: upgrade.apply).message.hasPrefix("apiserver-1 is not"))
    #expect(host.stopped == ["s1", "s2", "s3", "apiserver-1"])
  }

  @Test func `no component is replaced until the supervisor runs the new binary`() throws {
    host.installNewVersion()
    host.script = { effect, _ in
      if case .process(.signal(_, .hangUp)) = effect { true } else { false }
    }
    #expect(try host.failure(of: upgrade.apply).advice == "see /k/logs/supervise.log")
    #expect(host.stopped.isEmpty)
  }

  @Test func `a process that has restarted by itself during the upgrade is left running`() throws {
    host.installNewVersion()
    host.script = { [unowned host] effect, _ in
      if case .store(.readRoles) = effect { try host.start("n1") }
      return false
    }
    try host.run(upgrade.apply)
    #expect(host.stopped.contains("scheduler-1") && !host.stopped.contains("n1"))
  }

  @Test func `an upgrade does not start beside another command or after an unfinished restore`()
    throws
  {
    host.installNewVersion()
    host.script = { effect, _ in if case .file(.lock(.command)) = effect { true } else { false } }
    #expect(try host.failure(of: upgrade.apply).message.contains("another keelson command"))
    (host.script, host.files[directory.restoreJournalFile]) = ({ _, _ in false }, Bytes())
    #expect(throws: LifecycleError.restoreUnfinished(directory: "/k")) {
      try host.run(upgrade.apply)
    }
  }

  // MARK: - Rollback

  func upgradeAndSave() throws {
    host.installNewVersion()
    for name in host.processes.keys { host.processes[name]?.arguments.append("--older-flag") }
    try host.run(upgrade.apply)
    host.files[directory.previousTableFile] = try #require(savedTable).encoded
    host.files[directory.successorFile] = Bytes()
  }

  @Test func `there is nothing to roll back before the first upgrade`() throws {
    #expect(try host.failure(of: upgrade.rollBack).message.hasPrefix("nothing to roll back"))
  }

  @Test(arguments: [("0.1.13", false), ("0.1.14", true)])
  func `a rollback needs a version that can run with this one`(version: String, isAllowed: Bool)
    throws
  {
    try upgradeAndSave()
    host.script = { effect, state in
      if case .process(.readBuild("/k/previous/keelson")) = effect { state.build.version = version }
      return false
    }
    guard isAllowed else {
      #expect(try host.failure(of: upgrade.rollBack).message.contains(version) && !hasChangedHost)
      return
    }
    try host.run(upgrade.rollBack)
    #expect(host.stopped == (try host.table().rows.map(\.name).reversed()))
    #expect(host.processes.values.allSatisfy { $0.arguments.last == "--older-flag" })
    // Without the record of the version, the next start takes a backup.
    #expect(host.files[directory.versionFile] == nil)
  }

  @Test func `a rollback keeps the add-ons that are enabled now`() throws {
    func addOn(_ name: String, _ program: String) -> ProcessTable.Row {
      ProcessTable.Row(name: name, arguments: [program, "serve"], isAddOn: true)
    }
    try upgradeAndSave()
    var (previous, current) = (try #require(savedTable), try host.table())
    previous.rows += [addOn("disabled", "/old"), addOn("kept", "/old")]
    current.rows += [addOn("kept", "/new"), addOn("enabled", "/new")]
    host.files[directory.previousTableFile] = previous.encoded
    host.files[directory.processesFile] = current.encoded
    try host.run(upgrade.rollBack)
    #expect(
      try host.table().rows.filter(\.isAddOn) == [addOn("kept", "/old"), addOn("enabled", "/new")])
  }

  // MARK: - Restart

  @Test func `a restart replaces only the processes that are older than the command`() throws {
    try host.start("n1")
    try host.run(upgrade.restartComponents)
    #expect(host.stopped == (try host.table().rows.map(\.name).filter { $0 != "n1" }))
    #expect(!host.names.contains("process.terminate") && savedTable == nil)
  }

  @Test(arguments: 0...2)
  func `a restart in an unhealthy cluster still restarts each component once`(healthy: Int) throws {
    failLastMember { [unowned host] in host.stopped.count >= healthy }
    try host.run(upgrade.restartComponents)
    #expect(host.stopped == (try host.table().rows.map(\.name)))
    #expect(host.output.contains("Warning: cannot restart the components one at a time"))
  }
}

@Suite struct `Upgrading a host of a multi-host cluster` {
  func builds(_ cluster: TestCluster, on host: Int = 0) -> Set<Int> {
    Set(cluster.world.hosts[host].processes.filter { $0.key != "supervise" }.map(\.value.build))
  }

  /// Kills `step` after each effect that can change something, and checks the result of repeating
  /// it.
  func interrupt(_ step: HostStep, in cluster: TestCluster, check: (Int) -> Void) throws {
    let world = cluster.world
    try cluster.run(step)
    let changes = [
      "data.backUpBeforeUpgrade", "process.savePreviousVersion", "file.replace", "file.rename",
      "file.remove", "process.signal",
    ]
    for (index, name) in cluster.names.enumerated() where changes.contains(name) {
      cluster.world = world
      #expect(throws: TestCluster.Interruption.self) {
        try cluster.run(step, killedAfter: index + 1)
      }
      try cluster.run(step)
      #expect(cluster.world.violation == nil)
      check(index)
    }
  }

  @Test func `an interrupted upgrade or rollback is completed by repeating it`() throws {
    let cluster = try TestCluster()
    let upgrade = HostUpgrade(try cluster.plan())
    let rows = cluster.world.hosts[0].disk.table.rows.map { $0.arguments.dropFirst() }
    cluster.world.hosts[0].disk.build = 2
    try interrupt(upgrade.apply, in: cluster) { index in
      let disk = cluster.world.hosts[0].disk
      #expect(builds(cluster) == [2] && disk.previousBuild == 1, "effect \(index)")
    }
    try interrupt(upgrade.rollBack, in: cluster) { index in
      #expect(builds(cluster) == [1], "effect \(index)")
      #expect(cluster.world.hosts[0].disk.table.rows.map { $0.arguments.dropFirst() } == rows)
    }
    // The restarted host agent must not undo the rollback.
    cluster.runAgents(for: .seconds(12))
    #expect(cluster.world.hosts[0].disk.table.rows.allSatisfy { $0.arguments[0] != "/keelson" })
  }

  @Test func `a member on another host that is down prevents only the upgrade of a member`() throws
  {
    let cluster = try TestCluster(joining: [.all, .all, .node])
    cluster.powerOff(2)
    (cluster.world.hosts[0].disk.build, cluster.world.hosts[3].disk.build) = (2, 2)
    for step in [HostUpgrade(try cluster.plan()).check, HostUpgrade(try cluster.plan()).apply] {
      #expect(cluster.failure(of: step).contains("https://10.0.0.3:2379"))
    }
    #expect(builds(cluster) == [1])
    try cluster.run(HostUpgrade(try cluster.plan(3)).apply, on: 3)
    #expect(builds(cluster, on: 3) == [2])
  }

  @Test func `a host that is too old, or an older control plane, needs force`() throws {
    let cluster = try TestCluster(joining: [.node])
    (cluster.world.hosts[0].disk.build, cluster.world.hosts[1].disk.build) = (2, 2)
    cluster.script = { effect, state in
      guard case .peer(.call) = effect else { return false }
      state.response = ["version": "0.1.13"]
      return true
    }
    let worker = HostUpgrade(try cluster.plan(1)).apply
    #expect(cluster.failure(of: worker, on: 1).contains("the control plane has version 0.1.13"))

    let uid = try #require(cluster.world.hosts[1].record).uid
    try cluster.run(
      .withStore(
        of: try cluster.plan(), .commit([.putReport(uid: uid, HostAgentReport(version: "0.1.13"))]))
    )
    var upgrade = HostUpgrade(try cluster.plan())
    #expect(cluster.failure(of: upgrade.apply).contains("the host h1 has version 0.1.13"))
    #expect(builds(cluster) == [1] && builds(cluster, on: 1) == [1])
    upgrade.isForced = true
    try cluster.run(upgrade.apply)
    #expect(builds(cluster) == [2])
  }
}
