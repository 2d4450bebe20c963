import Base
import EtcdAPI
import JSON
import NodeNetworkCore
import Testing

@testable import ClusterCore
@testable import Simulator

extension PreparedHosts {
  fileprivate static let withVirtualIP = PreparedHosts(joining: [.node], hasAPIAddress: true)
  fileprivate static let withSingleCA = PreparedHosts(
    joining: [.node], hasAPIAddress: true, hasSingleCA: true)
}

@Suite struct `Reconnecting after a restore` {
  @Test func `a worker node switches to the new host without a token, and keeps its pods`() throws {
    let scenario = try RestoreScenario(.pair)
    let (cluster, server) = (scenario.cluster, try scenario.replaceServers())
    #expect(scenario.value(on: 1) == nil)
    let before = cluster.world
    try cluster.run(scenario.reconnect(to: server), on: 1)
    #expect(scenario.value(on: 1) == 1)
    #expect(cluster.world.hosts[1].servers.hosts.map(\.name) == ["h2"])
    let restarted = PreparedHosts.restarted(on: 1, in: cluster, since: before)
    #expect(restarted == ["h1", HostMembership.hostAgentName])
    #expect(!cluster.names.contains("process.requestPodShutdown"))
  }

  @Test(arguments: [(0, 0, "omit the flag"), (0, 1, "not a control plane host")])
  func `the address must be that of another control plane host`(
    host: Int, server: Int, expected: String
  ) throws {
    let scenario = try RestoreScenario(.pair)
    let changes = scenario.cluster.world.changes
    #expect(
      scenario.cluster.failure(of: scenario.reconnect(to: server), on: host).contains(expected))
    #expect(scenario.cluster.world.changes == changes)
  }

  @Test func `a node whose CAs are newer than the backup must join again`() throws {
    let scenario = try RestoreScenario(.pair)
    let cluster = scenario.cluster
    for _ in 1...3 { try cluster.run(HostCertificates(cluster.plan()).rotate([.common])) }
    cluster.runAgents(for: .seconds(4))
    let server = try scenario.replaceServers()
    let before = cluster.world.hosts[1].disk
    let failure = cluster.failure(of: scenario.reconnect(to: server), on: 1)
    #expect(failure.contains("'keelson reset --force'") && failure.contains("--replace NAME"))
    let after = cluster.world.hosts[1].disk
    #expect(after.files == before.files && after.authorities == before.authorities)
  }

  @Test func `the server's CAs replace a node's CAs of a higher generation`() throws {
    let scenario = try RestoreScenario(.pair)
    let (cluster, server) = (scenario.cluster, try scenario.replaceServers())
    cluster.world.hosts[1].disk.authorities?.generation = 1 << 60
    try cluster.run(scenario.reconnect(to: server), on: 1)
    #expect(cluster.world.hosts[1].disk.authorities == cluster.store.records.authorities)
  }

  @Test(arguments: [true, false])
  func `another overlay stops the node's pods, but only if the node supports it`(isSupported: Bool)
    throws
  {
    let scenario = try RestoreScenario(.pair)
    let (cluster, server) = (scenario.cluster, try scenario.replaceServers())
    var plan = try cluster.plan(server)
    plan.network.overlay = .vxlan
    try cluster.run(.save(plan), on: server)
    cluster.script = { effect, _ in
      guard case .network(.checkSupport) = effect, !isSupported else { return false }
      throw CommandError("the kernel has no VXLAN")
    }
    let before = cluster.world
    #expect(((try? cluster.run(scenario.reconnect(to: server), on: 1)) != nil) == isSupported)
    #expect(try cluster.plan(1).network.overlay == (isSupported ? .vxlan : .hostRoutes))
    let restarted = PreparedHosts.restarted(on: 1, in: cluster, since: before)
    #expect(restarted.contains(ProcessTable.supervisorName) == isSupported)
    #expect(cluster.world.hosts[1].isSupervised)
  }

  @Test func `after a restore in place, the other store hosts replace their members`() throws {
    let scenario = try RestoreScenario(.four)
    let cluster = scenario.cluster
    for host in 1...2 { try cluster.run(HostStop(cluster.plan(host)).steps, on: host) }
    try cluster.run(scenario.restore(on: 0))
    for host in 1...2 {
      try cluster.run(scenario.reconnect(to: 0), on: host)
      let order = ["file.moveDataAside", "store.addMember", "process.startSupervisor"]
      #expect(cluster.names.filter(order.contains) == order)
    }
    #expect(cluster.store.voters.map(\.name) == ["h0-store", "h1-store", "h2-store"])
    #expect((0...3).allSatisfy { scenario.value(on: $0) == 1 })
  }

  @Test func `a store host that is killed while it reconnects can repeat the command`() throws {
    let first = try RestoreScenario(PreparedHosts(joining: [.all]))
    try first.cluster.run(HostStop(first.cluster.plan(1)).steps, on: 1)
    try first.cluster.run(first.restore(on: 0))
    let start = PreparedHosts { first.cluster }
    try first.cluster.run(first.reconnect(to: 0), on: 1)
    for name in ["keys.saveCAs", "keys.saveLeaves", "file.moveDataAside", "store.addMember"] {
      let limit = try #require(first.cluster.names.firstIndex(of: name)) + 1
      let scenario = RestoreScenario(resuming: try start.start())
      _ = try? scenario.cluster.run(scenario.reconnect(to: 0), on: 1, killedAfter: limit)
      #expect(throws: Never.self, "killed after \(name)") {
        try scenario.cluster.run(scenario.reconnect(to: 0), on: 1)
      }
      #expect(scenario.value(on: 1) == 1 && scenario.cluster.store.voters.count == 2)
    }
  }

  @Test func `a member that the store still lists keeps its data and its process`() throws {
    let scenario = try RestoreScenario(.four)
    let before = scenario.cluster.world
    try scenario.cluster.run(scenario.reconnect(to: 0), on: 1)
    let restarted = PreparedHosts.restarted(on: 1, in: scenario.cluster, since: before)
    #expect(restarted == [HostMembership.hostAgentName])
    #expect(!scenario.cluster.names.contains("file.moveDataAside"))
  }

  @Test(arguments: [false, true])
  func `a node follows the API virtual IP unless the cluster has a single CA`(hasSingleCA: Bool)
    throws
  {
    let scenario = try RestoreScenario(hasSingleCA ? .withSingleCA : .withVirtualIP)
    try scenario.replaceServers()
    scenario.cluster.runAgents(for: .seconds(12))
    #expect(scenario.value(on: 1) == (hasSingleCA ? nil : 1))
  }

  @Test func `a node that is connected does not look for another control plane`() throws {
    let cluster = try PreparedHosts.withVirtualIP.start()
    let state = try cluster.run(.withPlan(HostReconnection.followAPIAddress), on: 1)
    #expect(!cluster.names.contains("peer.call") && state.delay != nil)
  }
}

/// The expected results are from "If the original cluster is running" in `keelson help backups`.
@Suite struct `A restored cluster and its original` {
  /// Restores the backup behind a firewall while the original runs, and then opens the firewall.
  private func restoreUnnoticed(_ scenario: RestoreScenario) throws -> Int {
    let (cluster, host) = (scenario.cluster, scenario.cluster.addHost())
    (cluster.world.hosts[host].isFirewalled, cluster.world.hosts[host].isTrial) = (true, true)
    try cluster.run(scenario.restore(on: host), on: host)
    cluster.world.advanceTime(by: .seconds(60))
    cluster.world.hosts[host].isFirewalled = false
    cluster.runAgents(for: .seconds(8))
    return host
  }

  private func otherCluster(of host: Int, in cluster: TestCluster) -> String? {
    cluster.world.hosts[host].files.conflict.otherClusterAddress(at: cluster.world.clock.wall)?
      .description
  }

  @Test func `an original that has been serving keeps running, and both report the other`() throws {
    let scenario = try RestoreScenario(.pair)
    let host = try restoreUnnoticed(scenario)
    #expect([0, 1, host].map(scenario.value) == [2, 2, 1])
    #expect(otherCluster(of: 0, in: scenario.cluster) == "10.0.0.3")
    #expect(otherCluster(of: host, in: scenario.cluster) == "10.0.0.1")

    scenario.cluster.powerOff(0)
    scenario.cluster.runAgents(for: .seconds(36))
    #expect(otherCluster(of: host, in: scenario.cluster) == nil)
  }

  @Test func `a lost host that returns stops with its data, until the user ignores the restore`()
    throws
  {
    let scenario = try RestoreScenario(.pair)
    let (cluster, host) = (scenario.cluster, try scenario.replaceServers())
    cluster.world.advanceTime(by: .seconds(60))
    cluster.powerOn(0)
    cluster.runAgents(for: .seconds(8))
    #expect(cluster.world.hosts[0].processes.isEmpty)
    #expect(cluster.failure(of: HostStart().steps).contains("restored on 10.0.0.3"))

    try cluster.run(HostStop(cluster.plan(host)).steps, on: host)
    try cluster.run([HostReconnection.ignoreRestore, HostStart().steps])
    #expect(scenario.value(on: 0) == 2)
    try cluster.run(HostStart().steps, on: host)
    cluster.runAgents(for: .seconds(8))
    #expect(scenario.value(on: 0) == 2 && otherCluster(of: 0, in: cluster) == "10.0.0.3")
  }

  @Test func `a majority of lost members that returns does not become a second cluster`() throws {
    let scenario = try RestoreScenario(.four)
    try scenario.replaceServers()
    scenario.cluster.world.advanceTime(by: .seconds(60))
    for host in 0...2 { scenario.cluster.powerOn(host) }
    scenario.cluster.runAgents(for: .seconds(8))
    #expect(scenario.cluster.world.hosts[0...2].allSatisfy { $0.processes.isEmpty })
  }

  @Test func `an original with a single CA is reported, but does not stop`() throws {
    let scenario = try RestoreScenario(PreparedHosts(joining: [], hasSingleCA: true))
    let host = try scenario.replaceServers()
    scenario.cluster.world.advanceTime(by: .seconds(60))
    scenario.cluster.powerOn(0)
    #expect(
      scenario.value(on: 0) == 2 && otherCluster(of: host, in: scenario.cluster) == "10.0.0.1")
  }

  @Test func `only the restored cluster reports an original that has retired the backup's CAs`()
    throws
  {
    let scenario = try RestoreScenario(.pair)
    let cluster = scenario.cluster
    for _ in 1...3 { try cluster.run(HostCertificates(cluster.plan()).rotate([.common])) }
    let host = try restoreUnnoticed(scenario)
    #expect(otherCluster(of: host, in: cluster) == "10.0.0.1")
    #expect(otherCluster(of: 0, in: cluster) == nil && scenario.value(on: 0) == 2)
  }

  @Test func `the notices repeat every second until the list of replaced servers is deleted`()
    throws
  {
    let scenario = try RestoreScenario(.pair)
    let (cluster, host) = (scenario.cluster, try scenario.replaceServers())
    #expect(try cluster.run(.withPlan(RestoreNotice.send), on: host).delay == .seconds(1))
    let receivers = cluster.effects.compactMap {
      if case .peer(.call(let call)) = $0, call.method == .restored { call.host } else { nil }
    }
    #expect(receivers == ["10.0.0.1"] && otherCluster(of: host, in: cluster) == nil)
    cluster[file: "/k/run/replaced-servers.json", on: host] = nil
    #expect(try cluster.run(.withPlan(RestoreNotice.send), on: host).delay == nil)
    #expect(!cluster.names.contains("peer.call"))
  }

  @Test(arguments: ["10.0.0.2", "10.0.0.4", "10.0.0.99", "invalid"])
  func `a notice stops no host unless a control plane host confirms the restore`(named: String)
    throws
  {
    let cluster = try PreparedHosts.four.start()
    let body: JSONValue = ["restoredHost": .string(named)]
    _ = try? cluster.run(.withPlan { plan, _ in RestoreNotice.receive(body, on: plan) })
    #expect(!cluster.names.contains("process.startShutdown"))
    #expect(cluster.world.hosts[0].files.conflict.replacedBy == nil)
  }

  @Test(arguments: [(10, true, false), (40, true, true), (40, false, false)])
  func `a cluster is serving after 30 seconds with a quorum and a connected node`(
    uptime: Int, hasQuorum: Bool, isServing: Bool
  ) throws {
    let cluster = try PreparedHosts.four.start()
    if !hasQuorum { for host in 1...2 { cluster.powerOff(host) } }
    cluster[file: TestCluster.directory.restoreConflictFile] = nil
    let supervisor = try #require(cluster.world.hosts[0].processes[ProcessTable.supervisorName])
    cluster.world.hosts[0].processes[ProcessTable.supervisorName] = .init(
      identity: supervisor.identity, build: supervisor.build, started: cluster.world.clock.instant)
    cluster.world.advanceTime(by: .seconds(uptime))
    try cluster.run(RestoreNotice.recordServing(cluster.plan()))
    #expect((cluster.world.hosts[0].files.conflict.lastServingTime != nil) == isServing)
  }

  @Test func `a worker node cannot ignore a restore`() throws {
    let failure = try PreparedHosts.pair.start().failure(of: HostReconnection.ignoreRestore, on: 1)
    #expect(failure.contains("only to store and control plane hosts"))
  }
}
