public import Base
import ImageStoreCore

/// Reads a backup archive from chunks of any size. The events can be trusted only after `finish`
/// has succeeded, because the checksums are at the end of the archive.
public struct BackupDecoder {
  /// Each entry produces `begin`, any number of `contents`, and `end`. The parts of a split entry
  /// are joined.
  public enum Event: Hashable, Sendable {
    case begin(path: String)
    case contents(Bytes)
    case end
  }

  private let makeCipher: ((BackupKeyParameters) -> any BackupCipher)?
  /// Whether enough bytes have arrived to show if the archive is encrypted.
  private var hasStarted = false
  private var encryption: BackupEncryption?
  private var buffer = ByteBuffer()
  private var entries: BackupEntryDecoder

  /// `makeCipher` is nil if there is no passphrase.
  public init(
    makeCipher: ((BackupKeyParameters) -> any BackupCipher)? = nil,
    makeHasher: @escaping () -> any BackupHasher
  ) {
    self.makeCipher = makeCipher
    entries = BackupEntryDecoder(makeHasher: makeHasher)
  }

  public mutating func receive(_ bytes: Bytes, into events: inout [Event])
    throws(BackupArchiveError)
  {
    var input = bytes
    if !hasStarted {
      guard let start = buffer.fill(to: BackupEncryption.startBytes, from: &input) else { return }
      encryption = try BackupEncryption(start: start, makeCipher: makeCipher)
      if encryption == nil { input = Bytes(joining: [start, input]) }
      hasStarted = true
    }
    guard encryption != nil else {
      try entries.receive(input, into: &events)
      // Otherwise, a plain archive could be substituted for an authenticated one.
      if makeCipher != nil, entries.manifest != nil { throw .notEncrypted }
      return
    }
    while let message = buffer.fill(to: BackupEncryption.sealedChunkBytes, from: &input) {
      guard let chunk = encryption?.open(message) else {
        throw .damaged("an encrypted chunk was modified")
      }
      try entries.receive(chunk, into: &events)
    }
  }

  /// Verifies that the archive is complete, and returns its manifest.
  public mutating func finish(into events: inout [Event]) throws(BackupArchiveError)
    -> BackupManifest
  {
    let rest = buffer.take()
    if !hasStarted { throw BackupFormat.isEncrypted(start: rest) ? .truncated : .notAnArchive }
    if encryption != nil {
      guard let chunk = encryption?.open(rest) else {
        throw .damaged("its end is missing or was modified")
      }
      try entries.receive(chunk, into: &events)
    }
    return try entries.finish()
  }
}

/// Reads the tar file of a backup, and verifies its paths and checksums.
private struct BackupEntryDecoder {
  private(set) var manifest: BackupManifest?
  private let makeHasher: () -> any BackupHasher
  private var tar = TarReader()
  private var file: (path: String, hasher: any BackupHasher)?
  /// The path of the current entry, and the number of its next part if it is split.
  private var entry: (path: String, nextPart: Int)?
  private var paths: Set<String> = []
  /// The contents of the manifest or of the stored checksums.
  private var metadata = ByteBuffer()
  private var checksums = ByteBuffer()
  private var isVerified = false
  /// The number of bytes of the tar file that are known to be still missing.
  private var missingBytes = Int128(TarWriter.endOfArchive.count)

  init(makeHasher: @escaping () -> any BackupHasher) {
    self.makeHasher = makeHasher
  }

  mutating func receive(_ bytes: Bytes, into events: inout [BackupDecoder.Event])
    throws(BackupArchiveError)
  {
    missingBytes -= Int128(bytes.count)
    var tarEvents: [TarReader.Event] = []
    let result = Result { () throws(ImageError) in try tar.receive(bytes, into: &tarEvents) }
    for event in tarEvents {
      switch event {
      case .begin(let header): try beginEntry(header, &events)
      case .contents(let contents):
        file?.hasher.update(contents)
        if entry == nil { metadata.write(contents) } else { events.append(.contents(contents)) }
      case .hole: throw .damaged("it contains a sparse file")
      case .end: try endFile()
      }
    }
    if case .failure = result {
      throw manifest == nil ? .notAnArchive : .damaged("a tar header is invalid")
    }
  }

  func finish() throws(BackupArchiveError) -> BackupManifest {
    guard let manifest else { throw file == nil ? .notAnArchive : .truncated }
    guard isVerified, missingBytes <= 0 else { throw .truncated }
    for path in [BackupFormat.snapshotPath, BackupFormat.clusterPrefix + "cluster.json"]
    where !paths.contains(path) {
      throw .damaged("\(path) is missing")
    }
    return manifest
  }

  private mutating func beginEntry(_ header: TarEntry, _ events: inout [BackupDecoder.Event])
    throws(BackupArchiveError)
  {
    let path = header.path.description
    if manifest == nil, path != BackupFormat.manifestPath { throw .notAnArchive }
    guard case .file(let size) = header.kind, !isVerified else { throw .invalidPath(path) }
    let framing = TarWriter.fileHeaderAndPadding(header.path, sizeBytes: size, mode: 0)
    missingBytes += Int128(size) + Int128(framing.header.count + framing.padding.count)
    file = (path, makeHasher())
    if let (first, part) = entry, path == BackupFormat.partPath(first, part: part) {
      entry = (first, part + 1)
      return
    }
    if entry != nil { events.append(.end) }
    entry = nil
    if manifest == nil || path == BackupFormat.checksumsPath {
      let limit = manifest == nil ? BackupFormat.manifestBytesMax : BackupFormat.checksumsBytesMax
      guard size <= limit else { throw .damaged("\(path) is too large") }
      return
    }
    guard BackupFormat.isValid(path: path), paths.insert(path).inserted else {
      throw .invalidPath(path)
    }
    entry = (path, 1)
    events.append(.begin(path: path))
  }

  private mutating func endFile() throws(BackupArchiveError) {
    guard let (path, hasher) = file else { return }
    if path == BackupFormat.checksumsPath { return try verifyChecksums() }
    if manifest == nil { manifest = try BackupManifest(decoding: metadata.take()) }
    checksums.write(BackupFormat.checksumLine(hasher.finish(), path: path))
    guard checksums.count <= BackupFormat.checksumsBytesMax else { throw .tooManyEntries }
  }

  private mutating func verifyChecksums() throws(BackupArchiveError) {
    let (stored, computed) = (metadata.take(), checksums.take())
    isVerified = stored == computed
    guard !isVerified else { return }
    let lines = zip(computed.text.split(byte: "\n"), stored.text.split(byte: "\n"))
    guard let path = lines.first(where: { $0 != $1 })?.0.split(atFirst: " ")?.after.dropFirst()
    else { throw .damaged("its entries do not match \(BackupFormat.checksumsPath)") }
    throw .damaged("\(path) does not match its SHA-256 checksum")
  }
}
