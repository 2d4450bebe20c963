import Base
import EtcdAPI
import Testing

@testable import StoreServerCore

@Suite struct `Backup streams` {
  @Test func `a backup ends if its client does not read for thirty seconds`() throws {
    let cluster = try TestCluster(1)
    let id = try cluster.awaitLeader()
    let value = Bytes(Array(repeating: 1, count: 50_000))
    for number in 0..<40 { _ = try cluster.put(id, Bytes("k\(number)"), value) }
    let (read, unread) = (
      cluster.send(id, .snapshot, SnapshotRequest()), cluster.send(id, .snapshot, SnapshotRequest())
    )
    cluster.step(id, clients: [.congested(unread)])
    cluster.advance(.seconds(29))
    #expect(cluster.responses[read]?.end == .ok)
    #expect(cluster.responses[unread]?.end == nil)
    cluster.advance(.seconds(2))
    #expect(cluster.responses[unread]?.end == .backupNotRead)
  }
}
