import Base
import EtcdAPI
import JSON
import Objects
import Testing

@testable import ClusterCore
@testable import Simulator

@Suite struct `Removals that overlap with other changes` {

  @Test func `a removal spares a replacement that joins meanwhile`() throws {
    let hosts = try MembershipHosts(.small)
    hosts.cluster.powerOff(1)
    let request = MembershipHosts.request(
      try hosts.record(1), token: try hosts.token(replacing: "h1"))
    var replacement: Host?
    hosts.cluster.script = { effect, _ in
      guard effect.name == "store.listObjects" else { return false }
      let join = BootstrapServer(.join, body: request, from: MembershipHosts.anonymous)
      replacement = Host(try hosts.cluster.world.run(join.steps, on: 0).response["host"])
      return false
    }
    _ = try? hosts.cluster.run(HostRemoval(try hosts.cluster.plan()).remove("h1"))
    let uid = try #require(replacement).uid
    #expect(hosts.list["h1"]?.uid == uid || hosts.removed.contains(uid))
  }

  @Test func `two simultaneous resets do not remove the last control plane`() throws {
    let hosts = try MembershipHosts(.replicated)
    var start = HostStart()
    start.change.roles = [.store, .node]
    try hosts.cluster.run(start.steps, on: 0)
    let resets = try [1, 2].map {
      HostRemoval(try hosts.cluster.plan($0)).reset(stoppingPods: [], acceptsDataLoss: true)
    }
    hosts.cluster.script = { effect, _ in
      if effect.name == "data.confirmPurge" { _ = try hosts.cluster.world.run(resets[0], on: 1) }
      return false
    }
    _ = try? hosts.cluster.run(resets[1], on: 2)
    #expect(hosts.list.hosts.contains { $0.roles.contains(.controlPlane) })
  }

  @Test func `a call without any server explains itself`() throws {
    let hosts = try MembershipHosts(.small)
    let call = BootstrapClient(try hosts.cluster.plan()).callAnyServer(.renew, [:])
    #expect(hosts.cluster.failure(of: call) != "\n")
  }

  @Test func `a running server without the node role is not removed`() throws {
    let cluster = try TestCluster(joining: [.all, [.store, .controlPlane]])
    let removal = HostRemoval(try cluster.plan()).remove("h2")
    #expect(cluster.failure(of: removal).hasPrefix("cannot remove the host h2: it still responds"))
    cluster.powerOff(2)
    try cluster.run(removal)
    #expect(cluster.store.records.hostList["h2"] == nil)
  }

  @Test func `a host that is deleted during its announcement is not written back`() throws {
    let hosts = try MembershipHosts(.replicated)
    let (cluster, record) = (hosts.cluster, try hosts.record(2))
    cluster.script = { effect, _ in
      if effect.name == "store.commit" { hosts.write(.deleteHost(name: "h2")) }
      return false
    }
    let message = cluster.failure(of: .withStore(of: try cluster.plan(), .announce(record)))
    cluster.script = { _, _ in false }
    #expect(message.contains("h2 was removed"))
    #expect(hosts.list["h2"] == nil)
  }

  @Test(arguments: [HostRoles.controlPlane, .all])
  func `after a restore, only a host without a store member marks itself as serving`(
    roles: HostRoles
  ) throws {
    let cluster = try TestCluster(joining: [roles])
    var record = try #require(cluster.store.records.hostList["h1"])
    record.isServing = false
    try cluster.run(.withStore(of: cluster.plan(), .commit([.putHost(record)])))
    let state = try cluster.run(.withStore(of: cluster.plan(), .store(.readRecords)))
    let step = try HostRegistration(cluster.plan(1)).stepWhileRunning(state) { _ in [] }
    try cluster.run(.withStore(of: cluster.plan(1), step ?? []), on: 1)
    #expect(cluster.store.records.hostList["h1"]?.isServing == (roles == .controlPlane))
  }
}
