import Base
import EtcdAPI
import KVStore
import Protobuf
import Testing

@testable import StoreServerCore

/// The expected keys and messages are those of etcd 3.5.
@Suite struct `Locks and elections` {
  private let cluster: TestCluster
  private let leader: NodeID
  private let follower: NodeID

  init() throws {
    let cluster = try TestCluster()
    let leader = try cluster.awaitLeader()
    (self.cluster, self.leader) = (cluster, leader)
    follower = try #require(cluster.ids.first { $0 != leader })
    for lease: Int64 in [1, 2, 255] {
      #expect(cluster.status(.leaseGrant, LeaseGrantRequest(ttl: 600, id: lease)) == .ok)
    }
  }

  private func lock(_ lease: Int64, at id: NodeID) -> RequestOrigin {
    defer { cluster.settle() }
    return cluster.send(id, .lock, LockRequest(name: "l", lease: lease))
  }

  private func keys() throws -> [Bytes] {
    cluster.settle()
    return try cluster.call(
      leader, .range, RangeRequest(prefix: "l/"), returning: RangeResponse.self
    )
    .kvs.map(\.key)
  }

  private func end(of origin: RequestOrigin) -> EtcdStatus? {
    cluster.advance(.milliseconds(200))
    return cluster.responses[origin]?.end
  }

  @Test func `locks are granted in the order of the calls`() throws {
    let calls = [lock(255, at: leader), lock(2, at: follower), lock(1, at: leader)]
    let first: [LockResponse] = try #require(cluster.responses[calls[0]]).decoded()
    #expect(first.map(\.key) == ["l/ff"])
    #expect(calls.map(end) == [.ok, nil, nil])
    #expect(cluster.status(.unlock, UnlockRequest(key: "l/ff")) == .ok)
    #expect(calls.map(end) == [.ok, .ok, nil])
    #expect(cluster.status(.leaseRevoke, LeaseRevokeRequest(id: 2)) == .ok)
    #expect(calls.map(end) == [.ok, .ok, .ok])
  }

  @Test func `a cancelled waiter is removed, and the next one still waits`() throws {
    let calls = [lock(1, at: leader), lock(2, at: follower), lock(255, at: leader)]
    cluster.step(follower, .client(.closed(calls[1])))
    #expect(try keys() == ["l/1", "l/ff"])
    #expect(end(of: calls[2]) == nil)
  }

  @Test func `a waiter that cancels before its key is written is removed`() throws {
    _ = lock(1, at: leader)
    let waiter = cluster.send(follower, .lock, LockRequest(name: "l", lease: 2))
    cluster.step(follower, .client(.closed(waiter)))
    #expect(try keys() == ["l/1"])
  }

  @Test func `cancelling a call keeps the lock that a repeated call got at another member`()
    throws
  {
    _ = lock(1, at: leader)
    let first = lock(2, at: follower)
    cluster.partitioned = [follower]
    cluster.step(follower, .client(.closed(first)))
    let repeated = lock(2, at: leader)
    #expect(cluster.status(.unlock, UnlockRequest(key: "l/1"), at: leader) == .ok)
    #expect(end(of: repeated) == .ok)
    cluster.partitioned = []
    // A new leader makes the follower send its write again.
    #expect(
      cluster.status(.moveLeader, MoveLeaderRequest(targetID: follower.value), at: leader) == .ok)
    cluster.advance(.seconds(1))
    #expect(try keys() == ["l/2"])
  }

  @Test(arguments: [
    (RPCMethod.lock, "mutex: session is expired"), (.campaign, "election: not leader"),
  ])
  func `a lock is not granted to a waiter whose lease has ended`(method: RPCMethod, text: String)
    throws
  {
    _ = lock(1, at: leader)
    let waiter = cluster.send(follower, method, LockRequest(name: "l", lease: 2))
    cluster.settle()
    #expect(cluster.status(.leaseRevoke, LeaseRevokeRequest(id: 2)) == .ok)
    #expect(cluster.status(.unlock, UnlockRequest(key: "l/1")) == .ok)
    #expect(end(of: waiter) == EtcdStatus(code: 2, text: text))
  }

  @Test func `the lease granted for a waiter is revoked when it cancels`() throws {
    _ = lock(1, at: leader)
    let waiter = lock(0, at: follower)
    #expect(try keys().count == 2)
    cluster.step(follower, .client(.closed(waiter)))
    #expect(try keys() == ["l/1"])
    let leases: LeaseLeasesResponse = try cluster.call(leader, .leaseLeases, LeaseLeasesRequest())
    #expect(leases.leases.map(\.id).sorted() == [1, 2, 255])
  }

  @Test func `an observer receives every leader and value`() throws {
    let observer = cluster.send(follower, .observe, LeaderRequest(name: "l"))
    cluster.settle()
    let first: CampaignResponse = try cluster.call(
      leader, .campaign, CampaignRequest(name: "l", lease: 1, value: "a"))
    cluster.send(leader, .campaign, CampaignRequest(name: "l", lease: 2, value: "c"))
    let proclamation = ProclaimRequest(leader: first.leader, value: "b")
    #expect(cluster.status(.proclaim, proclamation) == .ok)
    #expect(cluster.status(.resign, ResignRequest(leader: first.leader)) == .ok)
    #expect(cluster.status(.proclaim, proclamation)?.text == "election: not leader")
    #expect(end(of: observer) == nil)
    let seen: [LeaderResponse] = try #require(cluster.responses[observer]).decoded()
    #expect(seen.map(\.kv?.value) == ["a", "b", "c"])
  }

  @Test func `locks require the caller's permission`() throws {
    let cluster = try TestCluster.withUsers()
    let app = ClientIdentity.token("app")
    #expect(cluster.status(.lock, LockRequest(name: "app/l"), as: app) == .ok)
    let denied = EtcdStatus(code: 2, text: "etcdserver: permission denied")
    #expect(cluster.status(.lock, LockRequest(name: "other"), as: app) == denied)
    #expect(cluster.status(.observe, LeaderRequest(name: "other"), as: app) == denied)
  }
}
