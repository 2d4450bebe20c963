import AddOnBundles
import Base
import EtcdAPI
import JSON
import Objects
import Testing

@testable import ClusterCore
@testable import Simulator

/// Runs one job of a host agent by hand, and keeps its state between the runs.
private final class AgentJob {
  let cluster: TestCluster
  var state: HostState
  private let host: Int
  private let step: HostStep

  init(_ prefix: String, in cluster: TestCluster, on host: Int = 0) throws {
    (self.cluster, self.host, state) = (cluster, host, cluster.world.initialState(on: host))
    step = try #require(HostAgentJobs.all.first { $0.name.hasPrefix(prefix) }).step
  }

  /// Returns the error, if the run has failed.
  @discardableResult func run(isTriggered: Bool = false) throws -> String? {
    (state.clock, state.locks) = (cluster.world.clock(on: host), [])
    (state.delay, state.triggers, state.memory.isTriggered) = (nil, [], isTriggered)
    let attempt = step.check { $0.outcome = nil }.recovering { error in
      .update { $0.outcome = error }
    }
    state = try cluster.run([.update { [state] in $0 = state }, attempt], on: host)
    #expect(cluster.effects.waitsWithFilesLocked == [])
    return state.outcome?.messageWithoutAdvice
  }
}

extension TestCluster {
  fileprivate func put(_ write: HostRecords.Write) {
    store.commit(TxnRequest(success: write.operations))
  }

  fileprivate func record(_ host: Int) throws -> HostRecord {
    try #require(store.records.hostList["h\(host)"])
  }
}

@Suite struct `The host agent's watch of the store` {
  let cluster: TestCluster
  fileprivate let watch: AgentJob

  init() throws {
    cluster = try TestCluster()
    watch = try AgentJob("watch the store", in: cluster)
    try watch.run()
  }

  func addServer(_ roles: HostRoles, isServing: Bool = true) -> HostRecord {
    var host = HostRecord(name: "new", address: IPv4Address(bits: 0x0A00_0009), roles: roles)
    (host.uid, host.podRangeIndex, host.isServing) = (
      String(repeating: "a", count: 32), 9, isServing
    )
    cluster.put(.putHost(host))
    return host
  }

  @Test func `the session is saved only after the host list, and later runs only watch`() throws {
    #expect(watch.state.triggers == [.records, .servers, .authorities])
    #expect(cluster.names.last == "file.saveSession" && watch.state.delay == .zero)
    cluster.put(.putReport(uid: try cluster.record(0).uid, HostAgentReport(version: "9")))
    #expect(try watch.run() == nil)
    #expect(cluster.names.filter { $0.hasPrefix("store.") } == ["store.watch"])
    #expect(watch.state.triggers == [.records])
    #expect(watch.state.records.reports.values.map(\.version) == ["9"])
    // An event is delivered only once, or the job would spin.
    #expect(try watch.run() == "the watch would wait forever")
  }

  @Test func `a server is used only once it serves, and the other jobs then run`() throws {
    _ = addServer(.controlPlane, isServing: false)
    try watch.run()
    #expect(!watch.state.triggers.contains(.servers))
    let host = addServer(.controlPlane)
    try watch.run()
    #expect(watch.state.triggers.contains(.servers))
    #expect(cluster.world.hosts[0].servers.hosts.map(\.name) == ["h0", "new"])
    var peers: [IPv4Address]?
    for case .peer(.updateElectionPeers(let list)) in cluster.effects { peers = list }
    #expect(peers == [host.address])
  }

  @Test func `the watch starts over with the new members, and after a failure`() throws {
    _ = addServer(.store)
    try watch.run()
    for isTriggered in [false, true] {
      #expect(try watch.run(isTriggered: isTriggered) == nil)
      #expect(cluster.names.contains("store.readRecords") && !cluster.names.contains("store.watch"))
    }
  }

  @Test func `a progress notification advances the watch, and triggers nothing`() throws {
    var starts: [Int64] = []
    cluster.script = { effect, state in
      guard case .store(.watch(let request)) = effect else { return false }
      starts.append(request.progressNotify ? request.startRevision : 0)
      state.store.batch = (5000, [])
      return true
    }
    try watch.run()
    try watch.run()
    #expect(starts == [cluster.store.revision + 1, 5001] && watch.state.triggers.isEmpty)
  }

  @Test func `a server list that could not be saved is saved by the retry`() throws {
    _ = addServer(.controlPlane)
    cluster.world.hosts[0].isDiskFull = true
    #expect(try watch.run()?.contains("no space") == true)
    cluster.world.hosts[0].isDiskFull = false
    try watch.run(isTriggered: true)
    #expect(cluster.world.hosts[0].servers.hosts.count == 2)
    #expect(watch.state.triggers.contains(.servers))
  }

  @Test func `a failure to write the deny lists does not hold back the server list`() throws {
    _ = addServer(.controlPlane)
    cluster.script = { effect, _ in
      guard case .keys(.writeDenyLists) = effect else { return false }
      throw CommandError("broken")
    }
    #expect(try watch.run() == nil)
    #expect(cluster.output.contains("revoked certificates error=broken"))
    #expect(cluster.world.hosts[0].servers.hosts.count == 2)
  }

  @Test func `an empty host list does not erase the saved servers`() throws {
    cluster.store = {
      var store = SimulatedStore()
      store.members = cluster.store.members
      return store
    }()
    #expect(try watch.run(isTriggered: true) == nil)
    #expect(cluster.world.hosts[0].servers.hosts.map(\.name) == ["h0"])
  }

  @Test(arguments: [true, false])
  func `the CAs with the later generation win, on the host or in the store`(isLocal: Bool) throws {
    var next = try #require(cluster.store.records.authorities)
    next.generation += 1
    if isLocal {
      cluster.world.hosts[0].disk.authorities = next
    } else {
      cluster.store.commit(cluster.store.records.transaction(replacingCAsWith: next))
    }
    try watch.run(isTriggered: isLocal)
    #expect(cluster.store.records.authorities == next)
    #expect(cluster.world.hosts[0].disk.authorities == next)
    #expect(watch.state.triggers.contains(.authorities))
  }

  @Test func `a removed host that a restore brings back is removed again, and never used`() throws {
    let (before, host) = (cluster.store, addServer(.controlPlane))
    cluster.put(.putTombstone(uid: host.uid, nil))
    cluster.put(.deleteHost(name: host.name))
    try watch.run(isTriggered: true)
    cluster.store = before
    _ = addServer(.controlPlane)
    try watch.run(isTriggered: true)
    #expect(cluster.world.hosts[0].servers[host.name] == nil)
    #expect(cluster.store.records.hostList[host.name] == nil)
  }
}

@Suite struct `The jobs of the host agent` {
  @Test func `certificates and command lines are updated while the store is down`() throws {
    let cluster = try TestCluster()
    cluster.script = { effect, _ in
      guard case .store = effect else { return false }
      throw StoreError.timedOut(cause: nil)
    }
    cluster.world.hosts[0].disk.certificate = nil
    let certificates = try AgentJob("renew certificates", in: cluster)
    #expect(try certificates.run() == nil && cluster.world.hosts[0].disk.certificate != nil)
    #expect(certificates.state.triggers == [.report])
    cluster.world.hosts[0].processes["h0"]?.identity.arguments += ["--endpoints", "outdated"]
    #expect(try AgentJob("restart processes", in: cluster).run() == nil)
    #expect(cluster.output.hasSuffix("process=h0"))
  }

  @Test func `no job of an idle cluster changes anything, or repeats without waiting`() throws {
    let cluster = try TestCluster(joining: [.store, .controlPlane, .node])
    cluster.runAgents(for: .seconds(12))
    for host in cluster.world.hosts.indices {
      for name in HostAgentJobs.all.map(\.name) {
        let job = try AgentJob(name, in: cluster, on: host)
        job.state.memory.records = cluster.store.records
        let changes = cluster.world.changes
        try job.run()
        let error = try job.run()
        #expect(cluster.world.changes == changes, "h\(host): \(name)")
        #expect(job.state.delay != .zero, "h\(host): \(name)")
        #expect(error == nil || cluster.names.last == "store.watch", "h\(host): \(name)")
      }
    }
  }

  @Test func `the firewall learns when the last join token expires, and when none is left`() throws
  {
    let cluster = try TestCluster()
    let file = TestCluster.directory.joinTokenExpiryFile
    let tokens = [("a", 3000), ("b", 9000), ("c", 5000)] as [(String, Int64)]
    for (id, expiry) in tokens {
      let record = JoinTokenRecord(
        digest: id.sha256Digits, roles: .node, expiry: WallTime(milliseconds: expiry))
      cluster.store.set(Bytes(JoinTokens.prefix + id), to: record.json)
    }
    cluster.runAgents()
    #expect(cluster[file: file]?.text == "9000")
    for (id, _) in tokens { cluster.store.set(Bytes(JoinTokens.prefix + id), to: nil) }
    cluster.runAgents()
    #expect(cluster[file: file]?.text == "0")
  }

  @Test func `a Node that is registered again gets its label, but a removed label stays away`()
    throws
  {
    let cluster = try TestCluster()
    let key = ObjectKey(.node, name: "h0")
    let node: JSONValue = [
      "apiVersion": "v1", "kind": "Node", "metadata": ["name": "h0"], "status": ["addresses": []],
    ]
    for isRegisteredAgain in [false, true] {
      if isRegisteredAgain { cluster[object: key] = nil }
      cluster[object: key] = node
      cluster.runAgents()
      let label = cluster[object: key]?["metadata"]?["labels"]?[
        "node-role.kubernetes.io/control-plane"]
      #expect((label != nil) == isRegisteredAgain)
    }
  }

  @Test func `a trigger does not shorten the delay after a failed attempt at the settings`() throws
  {
    let cluster = try TestCluster()
    let job = try AgentJob("apply the cluster settings", in: cluster)
    try job.run(isTriggered: true)
    #expect(cluster.effects.isEmpty && job.state.delay == nil)
    job.state.memory.records = cluster.store.records
    job.state.memory.nextSettingsAttempt = cluster.world.clock.instant + .seconds(3)
    try job.run(isTriggered: true)
    #expect(cluster.effects.isEmpty && job.state.delay == .seconds(3))
    cluster.world.advanceTime(by: .seconds(3))
    try job.run()
    #expect(!cluster.effects.isEmpty && job.state.delay == .seconds(10))
  }

  @Test(arguments: [false, true])
  func `a removed host stops once, even with a full disk, and an isolated one does not`(
    isDiskFull: Bool
  ) throws {
    let cluster = try TestCluster(joining: [.node])
    let record = try cluster.record(1)
    let job = try AgentJob("check whether this host was removed", in: cluster, on: 1)
    cluster.world.hosts[1].side = 1
    try cluster.run(.withStore(of: try cluster.plan(), .remove(record)))
    cluster.runAgents()
    #expect(try job.run() == nil && !cluster.names.contains("process.startShutdown"))

    (cluster.world.hosts[1].side, cluster.world.hosts[1].isDiskFull) = (0, isDiskFull)
    var isRecordedAtShutdown: [Bool] = []
    cluster.script = { effect, state in
      guard case .process(.startShutdown) = effect else { return false }
      isRecordedAtShutdown.append(state.files.history.removed.contains(record.uid))
      return true
    }
    try job.run()
    try job.run()
    #expect(isRecordedAtShutdown == [!isDiskFull])
  }

  @Test func `a server whose join was killed is announced, but not beside another command`() throws
  {
    let (trial, cluster) = (try TestCluster(), try TestCluster())
    let host = cluster.addHost()
    try trial.run(try trial.join(trial.addHost(), as: .controlPlane), on: host)
    let count = try #require(trial.names.firstIndex(of: "process.startSupervisor")) + 1
    let join = try cluster.join(host, as: .controlPlane)
    #expect(throws: TestCluster.Interruption.self) {
      try cluster.run(join, on: host, killedAfter: count)
    }
    cluster.world.hosts[host].locks[.command] = -1
    cluster.runAgents(for: .seconds(70))
    #expect(try !cluster.record(host).isServing)
    cluster.world.hosts[host].locks[.command] = nil
    cluster.runAgents(for: .seconds(70))
    #expect(try cluster.record(host).isServing && cluster.world.hosts[0].servers["h1"] != nil)
  }

  @Test func `one host runs a standby monitor, from the owner's failure until after its return`()
    throws
  {
    let cluster = try TestCluster(joining: [.all, .all])
    let addOn = try AddOn.named("monitoring")
    let files = AddOnHostFiles(
      addOn: addOn, plan: try cluster.plan(1), directory: TestCluster.directory)
    var record = AddOnRecord(addOn, host: "h0")
    record.state = .enabled
    cluster.store.set(Bytes(AddOnRecord.keyPrefix.text + addOn.name), to: record.configMap)
    cluster.script = { [unowned cluster] effect, state in
      if case .data(.installAddOn) = effect {
        // Without the marker, an interrupted standby would look like the add-on's owner.
        #expect(cluster[file: files.standbyMarker, on: 1] != nil && state.locks.contains(.command))
        cluster[file: files.installationFile, on: 1] =
          AddOnInstallation(of: addOn, port: 9090, password: "secret").encoded
      }
      if case .data(.removeAddOnFiles) = effect { cluster[file: files.standbyMarker, on: 1] = nil }
      return false
    }
    let jobs = try [1, 2].map { try AgentJob("check whether the monitor", in: cluster, on: $0) }
    func standbys(after seconds: Int) throws -> [String] {
      for _ in 0..<seconds / 10 {
        cluster.world.advanceTime(by: .seconds(10))
        for job in jobs { #expect(try job.run() == nil) }
      }
      return cluster.world.hosts.filter { $0.processes[files.processName] != nil }.map(\.name)
    }
    #expect(try standbys(after: 60) == [])
    let processes = exchange(&cluster.world.hosts[0].processes, with: [:])
    #expect(try standbys(after: 60) == ["h1"])
    cluster.world.hosts[0].processes = processes
    #expect(try standbys(after: 60) == ["h1"])
    #expect(try standbys(after: 10) == [] && cluster[file: files.standbyMarker, on: 1] == nil)
  }
}
