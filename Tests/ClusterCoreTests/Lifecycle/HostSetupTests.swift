import Base
import EtcdAPI
import Testing

@testable import ClusterCore
@testable import Simulator

@Suite struct `Creating and joining a cluster` {
  @Test func `the only store member does not start without its data`() throws {
    let cluster = try TestCluster()
    cluster.powerOff(0)
    (cluster.world.hosts[0].disk.member, cluster.world.hosts[0].isPowered) = (nil, true)
    #expect(cluster.failure(of: HostStart().steps).contains("/k/store/h0-store"))
    #expect(!cluster.names.contains("process.startSupervisor"))
  }

  @Test func `a member that has lost its data is added again before it starts`() throws {
    let cluster = try TestCluster(joining: [.all, .all])
    cluster.powerOff(2)
    (cluster.world.hosts[2].disk.member, cluster.world.hosts[2].isPowered) = (nil, true)
    try cluster.run(HostStart().steps, on: 2)
    let order = ["store.removeMember", "store.addMember", "process.startSupervisor"]
    #expect(cluster.names.filter(order.contains) == order)
    #expect(cluster.store.voters.map(\.name) == ["h0-store", "h1-store", "h2-store"])
  }
}
