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
}
