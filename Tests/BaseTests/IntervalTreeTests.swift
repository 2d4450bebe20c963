import Base
import Testing

@Suite struct `Interval tree compared with a list` {
  /// A key of one to three letters, and its rank among all such keys, which the list model
  /// compares.
  private struct Key {
    let bytes: Bytes
    let rank: Int

    init(_ random: inout PRNG) {
      let letters = (0..<1 + random.randomBelow(3)).map { _ in random.randomBelow(4) }
      bytes = Bytes(letters.map { UInt8(97 + $0) })
      // Base-5 digits, with 0 for a missing letter, so that a prefix sorts before its extensions.
      rank = (0..<3).reduce(0) { $0 * 5 + ($1 < letters.count ? letters[$1] + 1 : 0) }
    }
  }

  @Test(arguments: UInt64(1)...10)
  func `a lookup finds every range that contains the key`(seed: UInt64) {
    var random = PRNG(seed: seed)
    var tree = IntervalTree<Int>()
    // Ordered by payload.
    var list: [(start: Key, end: Key?, payload: Int)] = []
    for step in 0..<2000 {
      if random.randomBelow(3) > 0 || list.isEmpty {
        let start = Key(&random)
        let end = random.randomBelow(6) == 0 ? nil : Key(&random)
        tree.insert(start.bytes, end?.bytes, step)
        list.append((start, end, step))
      } else {
        let gone = list.remove(at: random.randomBelow(list.count))
        let first = tree.remove(gone.start.bytes, gone.end?.bytes, gone.payload)
        let second = tree.remove(gone.start.bytes, gone.end?.bytes, gone.payload)
        #expect(first && !second)
      }
      let probe = Key(&random)
      var found: [Int] = []
      tree.collectPayloads(containing: probe.bytes, into: &found)
      var expected: [Int] = []
      for entry in list where entry.start.rank <= probe.rank {
        if probe.rank < entry.end?.rank ?? .max { expected.append(entry.payload) }
      }
      #expect(found.sorted() == expected)
      #expect(tree.count == list.count)
    }
  }
}
