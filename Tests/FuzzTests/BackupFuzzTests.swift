import Base
import ClusterCore
import Testing

/// Replaces SHA-256, which pure targets cannot use.
private final class Hasher: BackupHasher {
  private var checksum = CRC32C()

  func update(_ bytes: Bytes) { checksum.update(bytes) }
  func finish() -> Bytes { Bytes((0..<32).map { UInt8(truncatingIfNeeded: checksum.value >> $0) }) }
}

/// Accepts every message, so that damage reaches the tar reader.
private struct Cipher: BackupCipher {
  func seal(_ plain: Bytes, context: Bytes) -> Bytes {
    Bytes([UInt8](repeating: 0, count: 32) + plain.array)
  }

  func open(_ sealed: Bytes, context: Bytes) -> Bytes? {
    sealed.count >= 32 ? sealed.dropFirst(32) : nil
  }
}

@Suite struct `Damaged backup archives` {
  @Test(arguments: fuzzSeeds) func `a damaged archive is rejected or yields the original entries`(
    seed: UInt64
  ) throws {
    var mutation = Mutation(seed: seed)
    let manifest = BackupManifest(
      version: "1", created: WallTime(milliseconds: 1), cluster: "a", host: "h", directory: "/d",
      revision: 7)
    let parameters = BackupKeyParameters(salt: Bytes(mutation.noise(32)))
    let cipher = seed.isMultiple(of: 2) ? Cipher() : nil
    var encoder = BackupEncoder(
      manifest, key: cipher.map { (parameters, $0) }, partBytes: 500, makeHasher: Hasher.init)
    var expected: [UInt8] = []
    let long = "volumes/" + String(repeating: "x", count: 120)
    for path in [BackupFormat.snapshotPath, "cluster/cluster.json", long] {
      let contents = mutation.noise(mutation.random.randomBelow(1200))
      try encoder.beginEntry(path)
      encoder.write(Bytes(contents))
      expected += Array(path.utf8) + contents
    }
    try encoder.finish()
    let archive = Bytes(joining: encoder.takeOutput()).array
    for _ in 0..<20 {
      let damaged = mutation.damage(archive)
      var decoder = BackupDecoder(
        makeCipher: cipher.map { cipher in { _ in cipher } }, makeHasher: Hasher.init)
      var events: [BackupDecoder.Event] = []
      do throws(BackupArchiveError) {
        for piece in mutation.split(damaged) { try decoder.receive(piece, into: &events) }
        let decoded = try decoder.finish(into: &events)
        #expect(decoded == manifest)
      } catch {
        #expect(damaged != archive)
        continue
      }
      let found = events.flatMap { event -> [UInt8] in
        switch event {
        case .begin(let path): Array(path.utf8)
        case .contents(let bytes): bytes.array
        case .end: []
        }
      }
      #expect(found == expected)
    }
  }
}
