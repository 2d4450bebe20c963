import Base
import EtcdAPI
import KVStore
import Testing

@Suite struct `A backup` {
  private func makePopulatedStore() throws -> Store {
    let store = Store()
    try store.grant(5, ttl: 60)
    var random = PRNG(seed: 3)
    for step in 0..<600 {
      let key = Bytes("k\(random.randomBelow(40))")
      if random.randomBool(Probability(1, in: 5)) {
        try store.delete(key, random.randomBool(Probability(1, in: 8)) ? Bytes(key.text + "9") : "")
      } else {
        try store.put(
          key, Bytes("v\(step)"), lease: random.randomBool(Probability(1, in: 6)) ? 5 : 0)
      }
    }
    try store.compact(200)
    return store
  }

  private func restore(_ backup: inout IncrementalBackup, meanwhile: () throws -> Void) throws
    -> Store
  {
    var buffer = ByteBuffer()
    while !backup.isFinished {
      buffer.write(backup.nextChunk(bytesMax: 1_000))
      try meanwhile()
    }
    let file = buffer.take()
    let restored = Store()
    restored.space = try KeySpace.restored(
      from: BoltReader(size: UInt64(file.count)) { file.dropFirst(Int($0)).prefix($1) })
    return restored
  }

  @Test func `a backup has all revisions and leases as of its start, despite later changes`() throws
  {
    let (store, reference) = (try makePopulatedStore(), try makePopulatedStore())
    var backup = try store.space.startBackup(identity: nil)
    let restored = try restore(&backup) {
      try store.put("k1", "later")
      try store.compact(store.space.revision)
      store.finishCompaction()
    }
    #expect(restored.space.revision == reference.space.revision)
    for revision in 200...reference.space.revision {
      let found = try restored.range("k", "l", revision: revision).kvs
      #expect(found == (try reference.range("k", "l", revision: revision).kvs), "at \(revision)")
    }
    #expect(throws: KVError.compacted) { try restored.range("k", "l", revision: 199) }
    let held = try reference.timeToLive(5, keys: true).keys
    #expect(try !held.isEmpty && restored.timeToLive(5, keys: true).keys == held)
  }

  @Test func `a restore with a revision bump reuses no revision and ends older watches`() throws {
    let store = try makePopulatedStore()
    var backup = try store.space.startBackup(identity: nil)
    let restored = try restore(&backup) {}
    restored.space.startNewCluster(with: MemberList(version: 1), skippingRevisions: 1_000)
    #expect(try restored.range("k", "l").kvs == store.range("k", "l").kvs)
    #expect(try restored.put("k1").header?.revision == store.space.revision + 1_001)
    restored.watch(WatchCreateRequest(key: "k1", startRevision: store.space.revision + 5))
    #expect(restored.pump()[1]?.last?.canceled == true)
  }
}
