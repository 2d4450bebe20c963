import Base
import ClusterCore
import Testing

@Suite struct `Backup key list` {
  private static func key(_ number: Int) -> String {
    Hex.encode(Bytes([UInt8](repeating: UInt8(number), count: 32)))
  }

  @Test func `another cluster's keys and exports stay in the file, but do not apply`() {
    var old = BackupKeyList("", cluster: "old")
    old.add(key: Self.key(1))
    old.markExported(fingerprint: "one")
    var new = BackupKeyList(old.text, cluster: "new")
    #expect(new.keys == [] && !new.isExported(fingerprint: "one"))
    new.add(key: Self.key(2))
    #expect(new.ownLines.text == "\(Self.key(2)) # new\n")
    #expect(new.text == "\(Self.key(1)) # old\n# exported one # old\n\(Self.key(2)) # new\n")
  }

  @Test(arguments: 1...20 as ClosedRange<UInt64>)
  func `hosts that miss the store at random lose no key, and then agree`(seed: UInt64) {
    var random = PRNG(seed: seed)
    var store = BackupKeyList("", cluster: "c")
    var hosts = [BackupKeyList](repeating: store, count: 3)
    var created: Set<String> = []
    func synchronize(_ index: Int) {
      hosts[index] = store.merging(hosts[index])
      store = hosts[index].ownLines
    }
    for step in 0..<10 {
      let (index, hasStore) = (random.randomBelow(3), random.randomBelow(2) == 0)
      if hasStore { synchronize(index) }
      if hosts[index].keys.isEmpty {
        hosts[index].add(key: Self.key(step))
        created.insert(Self.key(step))
      }
    }
    for index in [0, 1, 2, 0, 1] { synchronize(index) }
    #expect(hosts.allSatisfy { $0.keys == store.keys })
    #expect(store.keys.sorted() == created.sorted())
  }
}
