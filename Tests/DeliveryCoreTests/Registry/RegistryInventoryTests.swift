import Base
import DeliveryCore
import ImageStoreCore
import Testing

func digest(_ number: Int) -> ContentDigest {
  ContentDigest(sha256: Bytes([UInt8](repeating: UInt8(number), count: 32)))
}

@Suite struct `Registry garbage collection` {
  /// Index 1 has the manifests 2 and 3, with the layers 4 and 5. Blob 6 is unreferenced.
  private var inventory = RegistryInventory()

  init() {
    for number in 1...6 { inventory.blobs[digest(number)] = time(0) }
    inventory.manifests = [
      digest(1): [digest(2), digest(3)], digest(2): [digest(4)], digest(3): [digest(4), digest(5)],
    ]
  }

  private func time(_ seconds: Int) -> WallTime { WallTime(milliseconds: Int64(seconds) * 1000) }

  private func garbage(untagged: Duration? = .seconds(50), inUse: [Int] = []) -> [Int] {
    let found = inventory.unusedDigests(
      under: RetentionPolicy(pushWindow: .seconds(10), untagged: untagged),
      inUse: Set(inUse.map(digest)),
      at: time(100))
    return (0..<40).filter { found.contains(digest($0)) }
  }

  @Test func `collects untagged images only if a retention period is set`() {
    #expect(garbage(untagged: nil) == [6])
    #expect(garbage() == [1, 2, 3, 4, 5, 6])
  }

  @Test mutating func `keeps the manifests of a tagged index`() {
    inventory.tags = [.init(current: digest(1), history: [])]
    #expect(garbage() == [6])
  }

  @Test mutating func `collects an unreferenced blob only after the grace period for pushes`() {
    inventory.blobs[digest(5)] = time(90)
    inventory.blobs[digest(6)] = time(91)
    #expect(garbage() == [1, 2, 3, 4, 5])
  }

  @Test func `keeps everything that an in-flight request needs`() {
    #expect(garbage(inUse: [2, 6]) == [1, 3, 5])
  }

  @Test mutating func `keeps an image whose tag has recently moved to another image`() {
    let history = [(digest: digest(3), since: time(0)), (digest: digest(2), since: time(60))]
    inventory.tags = [.init(current: digest(2), history: history)]
    #expect(garbage() == [1, 6])
    #expect(garbage(untagged: .seconds(30)) == [1, 3, 5, 6])
  }

  @Test mutating func `never collects a blob that a retained manifest references`() {
    for seed in UInt64(0)..<200 {
      var random = PRNG(seed: seed)
      for number in 0..<40 { inventory.blobs[digest(number)] = time(random.randomBelow(101)) }
      let parts = (0..<15).map { _ in [random.randomBelow(40), random.randomBelow(40)] }
      for number in parts.indices {
        inventory.manifests[digest(number)] = parts[number].map(digest)
      }
      let removed = Set(garbage())
      let needed = parts.indices.filter { !removed.contains($0) }.flatMap { parts[$0] }
      #expect(!removed.isEmpty && removed.isDisjoint(with: needed), "seed \(seed)")
    }
  }

  @Test(arguments: [
    "", "[]", #"{"schemaVersion":1,"fsLayers":[]}"#,
    #"{"schemaVersion":2,"layers":[{"digest":"sha512:00"}]}"#,
  ])
  func `garbage collection fails on a manifest that it cannot parse`(text: String) {
    #expect(throws: RegistryError.unreadableManifest(digest(1))) {
      try RegistryInventory.references(of: digest(1), in: Bytes(text))
    }
  }
}
