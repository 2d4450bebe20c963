import Base
import EtcdAPI
import Testing

@testable import StoreServerCore

@Suite struct `Leases during an outage of the store` {
  enum Outage: CaseIterable { case suspended, disksStalled, partitioned }

  @Test(arguments: Outage.allCases)
  func `after an outage, clients can renew leases, and other leases still expire`(
    outage: Outage
  ) throws {
    let cluster = try TestCluster()
    let id = try cluster.awaitLeader()
    let _: LeaseGrantResponse = try cluster.call(id, .leaseGrant, LeaseGrantRequest(ttl: 10, id: 7))
    cluster.advance(.seconds(7))
    _ = try cluster.put(id, "leased", "x", lease: 7)
    switch outage {
    case .suspended: cluster.instant = cluster.instant + .seconds(60)
    case .disksStalled:
      for node in cluster.nodes.values { node.isDiskStalled = true }
      cluster.send(id, .put, PutRequest(key: "k", value: "v"))
      cluster.advance(.seconds(60))
      for node in cluster.nodes.values { node.isDiskStalled = false }
    case .partitioned:
      cluster.partitioned = Set(cluster.ids)
      cluster.advance(.seconds(60))
      cluster.partitioned = []
    }
    cluster.advance(.seconds(10))
    for member in cluster.ids {
      let lease: LeaseTimeToLiveResponse = try cluster.call(
        member, .leaseTimeToLive, LeaseTimeToLiveRequest(id: 7))
      #expect(lease.ttl > 0)
    }
    cluster.advance(.seconds(7))
    #expect(try cluster.value(id, "leased") == nil)
  }
}
