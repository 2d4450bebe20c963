import Base
import NodeAgentCore
import Testing

@testable import ClusterCore
@testable import Simulator

@Suite struct `Planning the processes and ports of a host` {
  let host = StartupHost()

  @Test func `a new cluster has the documented components and ports`() throws {
    try host.up()
    let plan = try host.plan
    #expect(plan.members.map(\.clientPort) == [12379, 22379, 32379])
    for member in plan.members {
      #expect(member.peerPort == member.clientPort + 1 && member.nodePort == member.clientPort + 2)
    }
    #expect(plan.apiServers.map(\.port) == [6443] && plan.nodeSettings.runtime == .containers)
    #expect(
      Set(host.pids.keys) == [
        "supervise", "s1", "s2", "s3", "apiserver-1", "controller-manager-1",
        "controller-manager-2", "scheduler-1", "scheduler-2", "n1",
      ])
  }

  @Test func `a cluster that was created without nodes gets none at a later start`() throws {
    try host.up { $0.options.nodes = 0 }
    try host.down()
    try host.up { $0.options.isStoreOnly = true }
    try host.up()
    #expect(try host.plan.nodes.isEmpty && host.plan.apiServers.count == 1)
  }

  @Test(arguments: UInt64(0)..<12)
  func `a new cluster avoids the ports in use, and keeps the defaults that are free`(seed: UInt64)
    throws
  {
    var random = PRNG(seed: seed)
    let members: [UInt16] = [12379, 22379, 32379].flatMap { [$0, $0 + 1, $0 + 2] }
    let defaults = members + [6443, 6444, 6445, 10257, 10259, 10267, 10269]
    let used = Set(defaults.filter { _ in random.randomBelow(3) == 0 })
    host.network.usedPorts = used
    try host.up { $0.options.apiServers = 3 }
    let plan = try host.plan
    #expect(plan.ports.count == defaults.count && plan.ports.isDisjoint(with: used))
    for (server, port) in zip(plan.apiServers, UInt16(6443)...) {
      #expect((server.port == port) == !used.contains(port))
    }
    for (member, port) in zip(plan.members, [12379, 22379, 32379] as [UInt16]) {
      #expect((member.clientPort == port) == used.isDisjoint(with: [port, port + 1]))
      #expect(member.peerPort == member.clientPort + 1)
    }
  }

  @Test func `a spare port that is the default of another member is assigned only once`() throws {
    host.network.usedPorts = [12379]
    host.network.sparePorts.append(22379)
    try host.up()
    #expect(try host.plan.ports.count == host.plan.listeners.count)
  }

  @Test func `no cluster is created if the spare ports run out`() {
    (host.network.usedPorts, host.network.sparePorts) = ([12379, 6443], [24000])
    #expect(host.refusal().contains("stop some of the processes"))
  }

  @Test(arguments: [(22380, "s2"), (12381, "s1"), (6443, "apiserver-1"), (10269, "scheduler-2")])
  func `a stopped cluster does not move away from a port that is in use`(port: Int, name: String)
    throws
  {
    try host.up()
    try host.down()
    host.network.usedPorts = [UInt16(port)]
    let error = host.refusal()
    #expect(error.contains("cannot start \(name): port \(port) is in use"))
    #expect(error.contains("ss -ltnp sport = :\(port)"))
  }

  @Test(arguments: [true, false])
  func `the ports of the cluster's own processes are no conflict`(isSupervised: Bool) throws {
    try host.up()
    let plan = try host.plan
    if !isSupervised { host.machine.processes["supervise"] = nil }
    host.network.usedPorts = plan.ports
    try host.up()
    #expect(try host.plan == plan && host.machine.isSupervised)
  }

  @Test func `adding nodes and API servers restarts nothing`() throws {
    try host.up()
    let before = host.pids
    host.network.usedPorts = try host.plan.ports.union([6444])
    try host.up { ($0.options.nodes, $0.options.apiServers) = (2, 3) }
    let ports = try host.plan.apiServers.map(\.port)
    #expect(ports[0] == 6443 && ports[1] != 6444 && ports[2] == 6445)
    #expect(host.stopped.isEmpty)
    #expect(Set(host.pids.keys).subtracting(before.keys) == ["n2", "apiserver-2", "apiserver-3"])
  }

  @Test func `smaller counts in the environment do not prevent a start`() throws {
    try host.up { ($0.options.nodes, $0.options.apiServers) = (3, 2) }
    let plan = try host.plan
    try host.up { ($0.options.nodes, $0.options.apiServers) = (1, 1) }
    #expect(try host.plan == plan)
  }

  @Test func `the command that created a cluster can be repeated`() throws {
    func configure(_ start: inout HostStart) {
      (start.options.members, start.options.nodes) = (1, 2)
      start.options.requestedCounts = (2, 1)
      (start.options.hasSingleCA, start.options.hasStaticPods) = (true, true)
      start.options.podRanges = StartupHost.ranges("10.8.0.0/16")
      start.options.serviceRanges = StartupHost.ranges("10.9.0.0/16")
    }
    try host.up(configure)
    let (plan, pids) = (try host.plan, host.pids)
    host.hasData = true
    try host.up(configure)
    #expect(try host.plan == plan && host.pids == pids)
  }

  // MARK: - Ports for nodes

  @Test func `members get their missing ports for nodes only after they have stopped`() throws {
    try host.up()
    try host.editPlan { plan in
      for index in plan.members.indices { plan.members[index].nodePort = nil }
    }
    try host.up()
    #expect(try host.plan.members.allSatisfy { $0.nodePort == nil })
    try host.down()
    host.network.usedPorts = [22381]
    try host.up()
    let ports = try host.plan.members.compactMap(\.nodePort)
    try #require(ports.count == 3)
    #expect(ports[0] == 12381 && ports[1] != 22381 && ports[2] == 32381)
  }

  @Test func `with a single CA, nodes use the client ports`() throws {
    try host.up { $0.options.hasSingleCA = true }
    #expect(try host.plan.storeEndpointsForNodes(from: .loopback) == host.plan.endpoints)
  }

  // MARK: - Ranges

  @Test func `the pod range changes only while the cluster is stopped`() throws {
    let ranges = StartupHost.ranges("10.8.0.0/16")
    try host.up()
    #expect(host.refusal { $0.options.podRanges = ranges }.contains("run 'keelson down' first"))
    try host.down()
    try host.up { $0.options.podRanges = ranges }
    #expect(try host.plan.podRanges(ofNode: 0).commaList == "10.8.0.0/24")
  }

  @Test(arguments: [("10.9.0.0/16", nil), ("10.96.0.0/16", "fd00:9::/112")] as [(String, String?)])
  func `no Service range changes once the store has data`(v4: String, v6: String?) throws {
    try host.up { $0.options.isDualStack = true }
    try host.down()
    host.hasData = true
    let error = host.refusal { $0.options.serviceRanges = StartupHost.ranges(v4, v6) }
    #expect(error.contains("--service-cidr cannot be changed from 10.96.0.0/16"))
  }

  @Test(arguments: [true, false])
  func `a standalone store takes a Service range until a sidecar has run`(isStoreOnly: Bool) throws
  {
    try host.up { $0.options.isStoreOnly = true }
    host.hasData = true
    try host.up {
      ($0.options.isStoreOnly, $0.options.serviceRanges) = (true, StartupHost.ranges("10.9.0.0/16"))
    }
    #expect(try host.plan.serviceRanges.commaList == "10.9.0.0/16")
    host[file: host.directory.certificateFile(LeafCertificateSpec.adminFile)] = "issued"
    let error = host.refusal {
      ($0.options.isStoreOnly, $0.options.serviceRanges) = (
        isStoreOnly, StartupHost.ranges("10.8.0.0/16")
      )
    }
    #expect(error.contains("--service-cidr cannot be changed from 10.9.0.0/16"))
  }

  @Test func `a cluster with data can add an IPv6 Service range`() throws {
    try host.up()
    try host.down()
    host.hasData = true
    try host.up { $0.options.serviceRanges = StartupHost.ranges("10.96.0.0/16", "fd00:9::/112") }
    #expect(try host.plan.serviceRanges.commaList == "10.96.0.0/16,fd00:9::/112")
  }

  @Test(arguments: [true, false])
  func `a single host has no public names or addresses`(exists: Bool) throws {
    if exists { try host.up() }
    let name = host.refusal { $0.options.lists[.apiNames].added = ["api.test"] }
    #expect(name.contains("--tls-san requires a multi-host cluster"))
    let address = host.refusal { $0.options.externalAddress = StartupHost.address(99) }
    #expect(address.contains("--external-address requires a multi-host cluster"))
  }
}

@Suite struct `Switching between a store and a full cluster` {
  let host = StartupHost()

  @Test func `a standalone store becomes a cluster without a restart of its members`() throws {
    try host.up { $0.options.isStoreOnly = true }
    let (store, pids) = (try host.plan, host.pids)
    #expect(Set(pids.keys) == ["supervise", "s1", "s2", "s3"])
    (host.hasData, host.network.usedPorts) = (true, store.ports)
    try host.up()
    #expect(try host.plan.members == store.members && host.plan.token == store.token)
    #expect(try host.plan.nodes == ["n1"] && pids.allSatisfy { host.pids[$0] == $1 })
  }

  @Test func `the first full start beside a store accepts the flags of a new cluster`() throws {
    try host.up { $0.options.isStoreOnly = true }
    host.hasData = true
    try host.up {
      $0.options.hasStaticPods = true
      $0.options.podRanges = StartupHost.ranges("10.8.0.0/16")
      $0.options.serviceRanges = StartupHost.ranges("10.9.0.0/16")
    }
    let plan = try host.plan
    #expect(plan.hasStaticPods)
    #expect((plan.clusterRanges + plan.serviceRanges).commaList == "10.8.0.0/16,10.9.0.0/16")
  }

  @Test(arguments: [nil, RuntimeClass.containers])
  func `the first node keeps the runtime of its sidecar, unless a flag sets one`(
    flag: RuntimeClass?
  ) throws {
    try host.up { $0.options.isStoreOnly = true }
    host.network.firstNodeRuntime = .process
    try host.up { $0.options.runtime = flag }
    #expect(try host.plan.nodeSettings.runtime == flag ?? .process)
  }

  @Test func `a cluster is unchanged after its store has run on its own`() throws {
    try host.up { ($0.options.nodes, $0.options.apiServers, $0.options.runtime) = (2, 2, .process) }
    let plan = try host.plan
    try host.down()
    try host.up { $0.options.isStoreOnly = true }
    #expect(Set(host.pids.keys) == ["supervise", "s1", "s2", "s3"])
    try host.up()
    #expect(try host.plan == plan)
  }

  @Test func `the store needs only its own ports, and the cluster needs its API port back`() throws
  {
    try host.up()
    try host.down()
    host.network.usedPorts = [6443]
    try host.up { $0.options.isStoreOnly = true }
    #expect(host.refusal().contains("cannot start apiserver-1: port 6443 is in use"))
  }

  @Test(arguments: ["supervise", "s1", "n1", "scheduler-2", "pod", "network"])
  func `the store does not start on its own while any part of the cluster is left`(part: String)
    throws
  {
    host.system.isRoot = true
    try host.up()
    try host.down()
    switch part {
    case "pod": host.pods["web"] = host.newProcess()
    case "network": host.network.exists = true
    default: host.spawn(part)
    }
    let error = host.refusal { $0.options.isStoreOnly = true }
    #expect(error.contains("is partly running") && error.contains("choose another --dir"))
  }

  @Test func `the store of a multi-host cluster does not start on its own`() throws {
    let host = try StartupHost(joining: [])
    host.reboot()
    #expect(host.refusal { $0.options.isStoreOnly = true }.contains("has multiple hosts"))
  }

  private func startSidecars() throws {
    try host.up { $0.options.isStoreOnly = true }
    var sidecars = try host.plan
    (sidecars.inactive, sidecars.nodes, sidecars.apiServers) = (nil, ["n1"], [.first])
    host.sidecars = sidecars
    for name in ["n1", "apiserver-1", "scheduler"] {
      host.spawn(name)
      host[file: host.directory.pidFile(of: name)] = "1"
    }
  }

  @Test func `the cluster's API server takes the port that its sidecar has freed`() throws {
    try startSidecars()
    host.script = { [unowned host] _, _ in
      host.network.usedPorts = host.pids["apiserver-1"] == nil ? [] : [6443]
      return false
    }
    try host.up()
    host.expectOrder("stop apiserver-1", "stop n1", "write cluster.json")
    #expect(try host.plan.apiServers.map(\.port) == [6443])
    #expect(host.stopped == ["apiserver-1", "n1"])
    #expect(host[file: host.directory.pidFile(of: "scheduler")] == nil)
  }

  @Test func `sidecars keep running if the start is refused, or starts only the store`() throws {
    try startSidecars()
    #expect(host.refusal { $0.options.members = 5 }.contains("--members cannot be changed"))
    try host.up { $0.options.isStoreOnly = true }
    #expect(host.stopped.isEmpty)
  }

  @Test func `stopping a store stops its node's sidecars first, but not a scheduler`() throws {
    try startSidecars()
    host.pods["web"] = host.newProcess()
    host[file: host.directory.pidFile(of: "controller-manager")] = "1"
    host[file: host.directory.sidecarsFile] = host.sidecars?.encoded
    try host.down()
    host.expectOrder("stop apiserver-1", "stop n1", "stop web", "process.releaseNodes", "stop s1")
    #expect(Array(host.pids.keys) == ["scheduler"])
    #expect(
      host.machine.disk.files.keys.filter { $0.hasSuffix(".pid") } == ["/k/run/scheduler.pid"])
    #expect(host[file: host.directory.sidecarsFile] == nil)
  }
}
