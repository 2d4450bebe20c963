import Base
import EtcdAPI
import Raft
import Testing

@testable import StoreServerCore

@Suite struct `Checkpoint repair from a peer` {
  @Test func `a copied checkpoint raises the term of the repaired member`() throws {
    let cluster = try TestCluster { $0.limits.checkpointLogBytes = 1 }
    let damaged = try cluster.awaitLeader()
    let term = try cluster.stats(damaged).term
    try cluster.kill(damaged)
    let leader = try cluster.awaitLeader()
    _ = try cluster.put(leader, "a", "1")
    let node = try cluster.node(damaged)
    node.disk["checkpoint/manifest"][40] ^= 1

    var repair = CheckpointRepair(node.configuration, peers: [leader], disk: node.disk)
    var events: [MemberEvent] = [.connected(leader)]
    cluster.onEffect = { id, effect in
      guard case .send(let frame, let peer) = effect, peer == damaged else { return }
      events.append(.received(Bytes(joining: frame), from: id))
    }
    while !events.isEmpty {
      let effects = try repair.step(events.removeFirst())
      for case .send(let frame, let peer) in effects {
        cluster.step(peer, .received(Bytes(joining: frame), from: damaged))
      }
    }
    let isFinished = repair.isFinished
    #expect(isFinished)
    let response: AlarmResponse = try cluster.call(leader, .alarm, AlarmRequest())
    #expect(response.alarms == [AlarmMember(memberID: damaged.value, alarm: .corrupt)])
    _ = try cluster.put(leader, "b", "2")

    try cluster.start(damaged)
    #expect(try cluster.stats(damaged).term > term)
    cluster.advance(.seconds(2))
    #expect(try cluster.value(damaged, "a") == "1")
  }
}
