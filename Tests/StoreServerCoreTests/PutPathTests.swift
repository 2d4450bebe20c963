import Base
import EtcdAPI
import Raft
import Testing

@testable import StoreServerCore

/// Checks that the leader does not copy the bytes of a put unnecessarily.
@Suite struct `A put on the leader` {
  private struct Chunk: Hashable {
    let address: UInt
    let count: Int

    init(_ bytes: Bytes) {
      address = bytes.withUnsafeBytes { UInt(bitPattern: $0.baseAddress) }
      count = bytes.count
    }
  }

  @Test func `a put is encoded once for all followers`() throws {
    let cluster = try TestCluster(5)
    let leader = try cluster.awaitLeader()
    var entries: [Chunk] = []
    cluster.onEffect = { id, effect in
      // An append frame consists of its own header and the shared entries.
      guard id == leader, case .send(let frame, _) = effect, frame.count > 1 else { return }
      #expect(frame.count == 2)
      entries.append(Chunk(frame[1]))
    }
    _ = try cluster.put(leader, "a", "1")
    #expect(entries.count == 4)
    #expect(Set(entries).count == 1)
  }

  @Test func `a large value is shared by the log write and all followers`() throws {
    let cluster = try TestCluster(3)
    let leader = try cluster.awaitLeader()
    let value = Bytes([UInt8](repeating: 7, count: 100_000))
    var payloads: [Chunk] = []
    cluster.onEffect = { id, effect in
      guard id == leader else { return }
      var chunks: [Bytes] = []
      switch effect {
      case .send(let frame, _): chunks = frame
      case .disk(let operations, _):
        for case .write(_, _, let bytes) in operations { chunks.append(bytes) }
      case .mark, .reply, .peers, .wake, .password, .report, .stop: break
      }
      payloads += chunks.filter { $0.count >= value.count }.map(Chunk.init)
    }
    _ = try cluster.put(leader, "a", value)
    #expect(payloads.count == 3)
    #expect(Set(payloads).count == 1)
    cluster.onEffect = nil
    for id in cluster.ids { #expect(try cluster.value(id, "a") == value) }
  }
}

@Suite struct `A leader with a slow disk` {
  @Test func `a leader with a slow disk proposes a put after 2 ms, not at the next tick`() throws {
    let cluster = try TestCluster()
    let leader = try cluster.awaitLeader()
    cluster.advance(.seconds(1))
    let node = try cluster.node(leader)
    node.isDiskStalled = true
    for _ in 0..<5 {
      let origin = cluster.send(leader, .put, PutRequest(key: "a", value: "1"))
      cluster.settle()
      if cluster.responses[origin] != nil { continue }
      #expect(node.wake == cluster.instant + .milliseconds(2))
      cluster.instant = try #require(node.wake)
      cluster.step(leader, .resume)
      cluster.settle()
      #expect(cluster.responses[origin]?.end == .ok)
    }
    #expect(node.wake != nil)
  }
}
