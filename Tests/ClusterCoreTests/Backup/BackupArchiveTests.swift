import Base
import ClusterCore
import ImageStoreCore
import Testing

/// Replaces SHA-256, which targets without I/O cannot use. The end-to-end tests check the real
/// hash.
private final class Hasher: BackupHasher {
  private var checksum = CRC32C()

  func update(_ bytes: Bytes) { checksum.update(bytes) }
  func finish() -> Bytes { Bytes((0..<32).map { UInt8(truncatingIfNeeded: checksum.value >> $0) }) }
}

/// Authenticates without encrypting.
private struct Cipher: BackupCipher {
  var key: Bytes = "key"

  func seal(_ plain: Bytes, context: Bytes) -> Bytes {
    let hasher = Hasher()
    for part in [key, context, plain] { hasher.update(part) }
    return Bytes(joining: [hasher.finish(), plain])
  }

  func open(_ sealed: Bytes, context: Bytes) -> Bytes? {
    guard sealed.count >= 32 else { return nil }
    return seal(sealed.dropFirst(32), context: context) == sealed ? sealed.dropFirst(32) : nil
  }
}

@Suite struct `Backup archives` {
  private let manifest = BackupManifest(
    version: "0.1.6", created: WallTime(milliseconds: 1000), cluster: "keelson-1", host: "c1",
    directory: "/var/lib/keelson", revision: 7)

  private func entries(snapshotBytes: Int) -> [String: Bytes] {
    var random = PRNG(seed: UInt64(snapshotBytes))
    let snapshot = Bytes((0..<snapshotBytes).map { _ in UInt8(random.randomBelow(256)) })
    return ["store/snapshot.db": snapshot, "cluster/cluster.json": "{}", "volumes/n1/empty": ""]
  }

  private func encode(_ entries: [String: Bytes], cipher: Cipher? = nil) throws -> Bytes {
    let parameters = BackupKeyParameters(salt: Bytes([UInt8](repeating: 1, count: 32)))
    var encoder = BackupEncoder(
      manifest, key: cipher.map { (parameters, $0) }, partBytes: 4096, makeHasher: Hasher.init)
    for (path, contents) in entries.sorted(by: { $0.key < $1.key }) {
      try encoder.beginEntry(path)
      encoder.write(contents)
    }
    try encoder.finish()
    return Bytes(joining: encoder.takeOutput())
  }

  private func decode(_ archive: Bytes, cipher: Cipher? = nil, pieceBytes: Int = 1 << 20) throws
    -> [String: Bytes]
  {
    var decoder = BackupDecoder(
      makeCipher: cipher.map { cipher in { _ in cipher } }, makeHasher: Hasher.init)
    var events: [BackupDecoder.Event] = []
    for offset in stride(from: 0, to: archive.count, by: pieceBytes) {
      try decoder.receive(archive[offset..<min(archive.count, offset + pieceBytes)], into: &events)
    }
    #expect(try decoder.finish(into: &events) == manifest)
    var (found, path, pieces) = ([String: Bytes](), "", [Bytes]())
    for event in events {
      switch event {
      case .begin(let next): (path, pieces) = (next, [])
      case .contents(let bytes): pieces.append(bytes)
      case .end: found[path] = Bytes(joining: pieces)
      }
    }
    return found
  }

  @Test(arguments: [0, 1, 4095, 4096, 4097, 8192, 140_000], [false, true])
  func `archive entries of any size are read back as they were written`(
    size: Int, isEncrypted: Bool
  ) throws {
    let (entries, cipher) = (entries(snapshotBytes: size), isEncrypted ? Cipher() : nil)
    let archive = try encode(entries, cipher: cipher)
    for pieceBytes in [7, 512, 1 << 20] {
      #expect(try decode(archive, cipher: cipher, pieceBytes: pieceBytes) == entries)
    }
  }

  @Test(arguments: [false, true]) func `every truncated archive is rejected`(isEncrypted: Bool)
    throws
  {
    let cipher = isEncrypted ? Cipher() : nil
    let archive = try encode(entries(snapshotBytes: 70_000), cipher: cipher)
    let ends = Array(stride(from: 0, to: archive.count, by: 512))
    for end in ends + [80, 80 + 65_568, archive.count - 1] {
      #expect(throws: BackupArchiveError.self) { try decode(archive.prefix(end), cipher: cipher) }
    }
  }

  @Test func `a corrupt byte in an archive is reported with the path of its entry`() throws {
    let entries = entries(snapshotBytes: 5000)
    var archive = try encode(entries).array
    let start = try #require(archive.firstRange(of: entries["store/snapshot.db"]!.array[4096...]))
    archive[start.lowerBound] ^= 1
    let reason = "store/snapshot.db.part000001 does not match its SHA-256 checksum"
    #expect(throws: BackupArchiveError.damaged(reason)) { try decode(Bytes(archive)) }
  }

  @Test func `an archive with swapped chunks is rejected`() throws {
    let archive = try encode(entries(snapshotBytes: 200_000), cipher: Cipher())
    let (second, third, fourth) = (80 + 65_568, 80 + 2 * 65_568, 80 + 3 * 65_568)
    let exchanged = Bytes(joining: [
      archive.prefix(second), archive[third..<fourth], archive[second..<third],
      archive.dropFirst(fourth),
    ])
    #expect(throws: BackupArchiveError.damaged("an encrypted chunk was modified")) {
      try decode(exchanged, cipher: Cipher())
    }
  }

  @Test func `the passphrase must match the archive`() throws {
    let entries = entries(snapshotBytes: 1)
    let encrypted = try encode(entries, cipher: Cipher())
    #expect(throws: BackupArchiveError.passphraseRequired) { try decode(encrypted) }
    #expect(throws: BackupArchiveError.wrongPassphrase) {
      try decode(encrypted, cipher: Cipher(key: "other"))
    }
    #expect(throws: BackupArchiveError.notEncrypted) {
      try decode(encode(entries), cipher: Cipher())
    }
  }

  @Test func `files of other formats and newer versions are rejected`() throws {
    func tar(_ path: String, _ contents: Bytes) -> Bytes {
      let file = TarWriter.fileHeaderAndPadding(
        TarPath(path), sizeBytes: Int64(contents.count), mode: 0o600)
      return Bytes(joining: [file.header, contents, file.padding, TarWriter.endOfArchive])
    }
    let noise = Bytes([UInt8](repeating: 7, count: 2000))
    for foreign in ["", noise, tar("README", "text"), tar("manifest.json", "[]")] {
      #expect(throws: BackupArchiveError.notAnArchive) { try decode(foreign) }
    }
    #expect(throws: BackupArchiveError.newerFormat) {
      try decode(tar("manifest.json", #"{"format": "keelson.backup/2"}"#))
    }
  }

  @Test(arguments: [
    "/etc/passwd", "cluster/../x", "cluster/run/restore.json", "cluster/pki/a/b", "volumes//x",
    "cluster/addons/registry/data/x", "volumes/a\nb", "volumes/x.part000001", "SHA256SUMS",
  ])
  func `archive entries with unsafe paths are rejected`(path: String) {
    #expect(throws: BackupArchiveError.invalidPath(path)) { try encode([path: ""]) }
  }
}
