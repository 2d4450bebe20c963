import Base
import EtcdAPI
import JSON
import NodeAgentCore
import NodeNetworkCore
import Testing

@testable import ClusterCore
@testable import Simulator

@Suite struct `Starting a host of a multi-host cluster` {
  @Test(arguments: [HostRoles.all, .controlPlane, .node])
  func `a start after a reboot runs the same processes, and changes no record`(roles: HostRoles)
    throws
  {
    let host = try StartupHost(1, joining: [roles])
    let (names, records) = (Set(host.pids.keys), host.cluster.store.records.hostList)
    let members = host.cluster.store.members
    host.reboot()
    try host.up()
    #expect(Set(host.pids.keys) == names && host[file: "/k.used"] != nil)
    #expect(host.cluster.store.records.hostList == records && host.cluster.store.members == members)
    #expect(!host.events.contains("store.commit") && !host.events.contains("network.create"))
  }

  @Test func `the first host to return after an outage starts, and says what it waits for`() throws
  {
    let host = try StartupHost(joining: [.all])
    host.cluster.powerOff(1)
    host.reboot()
    host[file: host.directory.logFile(of: "h0-store")] = "cannot reach 10.0.0.2\n"
    let error = host.failure()
    #expect(host.output.contains("a majority of the store members must be running"))
    #expect(error.contains("h0-store is not serving") && error.contains("cannot reach 10.0.0.2"))
    host.cluster.powerOn(1)
    #expect(host.cluster.world.servingStore(on: 0) != nil)
  }

  @Test func `a host that was removed while it was off does not start`() throws {
    let host = try StartupHost(1, joining: [.node])
    let record = try #require(host.machine.record)
    host.reboot()
    try host.cluster.run(.withStore(of: try host.cluster.plan(), .remove(record)))
    host.cluster.runAgents()
    let error = host.failure()
    #expect(error.contains("h1 was removed") && error.contains("keelson reset --force"))
    #expect(host.pids.isEmpty)
  }

  @Test func `a host that knows of its removal or replacement does not start`() throws {
    let host = try StartupHost(joining: [])
    // This start copies the current list of servers to the saved plan.
    try host.up()
    host.reboot()
    var conflict = RestoreConflict()
    conflict.replacedBy = StartupHost.address(9)
    try host.run(.write(conflict.json, to: host.directory.restoreConflictFile))
    #expect(host.refusal().contains("its cluster was restored on 10.0.0.9"))

    host[file: host.directory.restoreConflictFile] = nil
    var history = host.machine.files.history
    history.recordHosts(HostList(), removed: [try #require(host.machine.record).uid])
    try host.run(.save(history))
    #expect(host.refusal().contains("h0 was removed"))
  }

  @Test func `a member that the store does not list does not start with its old data`() throws {
    let host = try StartupHost(2, joining: [.all, .all])
    host.reboot()
    host.cluster.store.members.removeAll { $0.name == "h2-store" }
    #expect(host.failure().contains("run 'keelson up --server 10.0.0.1'"))
    #expect(host.pids.isEmpty && host.machine.disk.member != nil)
  }

  @Test func `a lost member is replaced exactly once, wherever the first start is killed`() throws {
    let host = try StartupHost(2, joining: [.all, .all])
    for event in ["store.readMembers", "store.removeMember", "store.addMember"] {
      host.reboot()
      host.machine.disk.member = nil
      let world = host.cluster.world
      try host.up { $0.waits = false }
      let index = try #require(host.cluster.names.firstIndex(of: event))
      host.reboot()
      host.cluster.world = world
      #expect(throws: TestCluster.Interruption.self) { try host.up(killedAfter: index + 1) }
      let additions = host.events.count { $0 == "store.addMember" }
      try host.up()
      #expect(additions + host.events.count { $0 == "store.addMember" } == 1, "after \(event)")
      #expect(host.cluster.store.members.map(\.name) == ["h0-store", "h1-store", "h2-store"])
    }
    #expect(host.cluster.world.violation == nil)
  }

  @Test func `a member without data does not start while the others have no quorum`() throws {
    let host = try StartupHost(1, joining: [.all])
    host.reboot()
    host.machine.disk.member = nil
    let error = host.failure()
    #expect(error.contains("cannot add h1-store") && error.contains("start or remove failed hosts"))
    #expect(host.pids.isEmpty && host.cluster.store.members.count == 2)
  }

  @Test func `a server counts as announced only after the store lists it as serving`() throws {
    let host = try StartupHost(1, joining: [.controlPlane])
    let others = HostList(host.machine.servers.hosts.filter { $0.name != "h1" })
    try host.run(.save(servers: others))
    let announce = HostStart.announce(try host.plan)
    host.failing = ["store.commit"]
    #expect(throws: CommandError.self) { try host.run(announce) }
    #expect(try host.plan.membership?.isAnnounced == false)
    host.failing = []
    try host.run(announce)
    #expect(try host.plan.membership?.isAnnounced == true)
  }

  @Test func `a clock that is earlier than the cluster's CA is named as the cause`() throws {
    let host = try StartupHost(joining: [])
    host.reboot()
    host.failing = ["keys.sync"]
    #expect(host.failure() == "keys.sync has failed")
    host.machine.clockOffsetMilliseconds = -30 * 86_400_000
    let error = host.failure()
    #expect(error.contains("earlier than the creation of the cluster's CA"))
    #expect(error.contains("correct the clock"))
  }

  // MARK: - Recovery flags

  @Test func `a new cluster is forced only on a stopped member`() throws {
    let host = try StartupHost(joining: [])
    // This start copies the current list of servers to the saved plan.
    try host.up()
    #expect(host.refusal { $0.change.forcesNewCluster = true }.contains("run 'keelson down' first"))
    host.reboot()
    try host.up { $0.change.forcesNewCluster = true }
    let forced = host.machine.processes.filter {
      $1.identity.arguments.contains("--force-new-cluster")
    }
    #expect(Array(forced.keys) == ["h0-store"])
  }

  @Test func `a log position is given to the member once, and is not saved`() throws {
    let host = try StartupHost(joining: [])
    host.reboot()
    try host.up { $0.discardedLogPosition = "7:4096" }
    #expect(host.machine.memberFlag("--discard-log-from") == "7:4096")
    #expect(!host.machine.disk.table.rows.contains { $0.arguments.contains("--discard-log-from") })
  }

  // MARK: - Addresses

  @Test(arguments: [true, false])
  func `the external address must not be the address of another server`(isStoreUp: Bool) throws {
    let host = try StartupHost(1, joining: [.node])
    if !isStoreUp { host.cluster.powerOff(0) }
    let error = host.refusal { $0.options.externalAddress = StartupHost.address(1) }
    #expect(error.contains("because the host h0 has that address"))
    try host.up { ($0.options.externalAddress, $0.waits) = (IPv4Address("192.0.2.7"), false) }
    #expect(host.stopped.contains("h1"))
    #expect(host.machine.processes["h1"]?.identity.arguments.contains("192.0.2.7") == true)
  }

  @Test func `the external address must not be one that another Node reports`() throws {
    let host = try StartupHost(joining: [.node])
    let status: JSONValue = ["addresses": [["type": "ExternalIP", "address": "192.0.2.7"]]]
    host.cluster.store.set(NodeStoreKeys(node: "h1").actualNode, to: ["status": status])
    let error = host.refusal { $0.options.externalAddress = IPv4Address("192.0.2.7") }
    #expect(error.contains("because the host h1 has that address"))
  }

  /// Returns the only host of a cluster, whose API virtual IP a server on another machine answers.
  private func hostWithServedAddress() throws -> StartupHost {
    let host = try StartupHost(joining: [])
    try host.editPlan { $0.membership?.apiAddress = SimulatedCluster.apiAddress }
    host.script = { effect, state in
      guard case .peer(.probeAPIAddress) = effect else { return false }
      state.readiness = .ready
      return true
    }
    return host
  }

  @Test func `the only member does not start beside a restored copy of its cluster`() throws {
    let host = try hostWithServedAddress()
    try host.up { $0.waits = false }
    host.reboot()
    #expect(host.failure().contains("another host serves this cluster at the API virtual IP"))
    #expect(host.pids.isEmpty)
  }

  @Test func `a restored host starts beside the original cluster, in order to notify it`() throws {
    let host = try hostWithServedAddress()
    host.reboot()
    try host.up { ($0.origin, $0.waits) = (.restore, false) }
    host.reboot()
    var servers = PreRestoreServers()
    servers.add([HostRecord(name: "old", address: StartupHost.address(9), roles: .all)])
    try host.run(.write(servers.json, to: host.directory.preRestoreServersFile))
    try host.up { $0.waits = false }
    #expect(host.machine.isSupervised)
  }

  // MARK: - The pod network

  @Test(arguments: [HostStart.Origin.command, .join])
  func `the pod network is tested without the lock, and across hosts only by a join`(
    origin: HostStart.Origin
  ) throws {
    let host = try StartupHost(joining: [])
    var tests: [Bool] = []
    host.script = { effect, _ in
      if case .peer(.testPodNetwork(_, let includesOthers)) = effect {
        tests.append(includesOthers)
      }
      return false
    }
    try host.up { $0.origin = origin }
    host.expectOrder("peer.probeAPIServer", "unlock commands", "peer.testPodNetwork")
    #expect(tests == [origin == .join])
  }

  @Test func `a failed network test is repeated only if the overlay has changed meanwhile`() throws
  {
    let host = try StartupHost(joining: [])
    host.failing = ["peer.testPodNetwork"]
    #expect(host.failure() == "peer.testPodNetwork has failed")
    #expect(host.events.count { $0 == "peer.testPodNetwork" } == 1)

    var overlays: [OverlayMode] = []
    let old = try host.plan.network.overlay
    let new: OverlayMode = old == .vxlan ? .hostRoutes : .vxlan
    host.failing = []
    host.script = { [unowned host] effect, _ in
      guard case .peer(.testPodNetwork(let plan, _)) = effect else { return false }
      overlays.append(plan.network.overlay)
      try host.editPlan { $0.network.overlay = new }
      if plan.network.overlay == old { throw CommandError("no reply") }
      return true
    }
    try host.up()
    #expect(overlays == [old, new])
  }
}
