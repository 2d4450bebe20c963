public import Base
import ImageStoreCore

/// Produces the bytes of a backup archive. It buffers at most one part of one entry.
public struct BackupEncoder {
  private let makeHasher: () -> any BackupHasher
  private let partBytes: Int
  private var encryption: BackupEncryption?
  private var chunk = ByteBuffer()
  private var output: [Bytes] = []
  private var checksums = ByteBuffer()
  private var paths: Set<String> = []
  private var entry: (path: String, part: Int)?
  private var pending: [Bytes] = []
  private var pendingBytes = 0

  public init(
    _ manifest: BackupManifest,
    key: (parameters: BackupKeyParameters, cipher: any BackupCipher)? = nil,
    partBytes: Int? = nil, makeHasher: @escaping () -> any BackupHasher
  ) {
    self.makeHasher = makeHasher
    self.partBytes = partBytes ?? BackupFormat.partBytes
    if let key {
      var encryption = BackupEncryption(key.parameters, cipher: key.cipher)
      output = [encryption.header, encryption.seal(Bytes())]
      self.encryption = encryption
    }
    emitFile(BackupFormat.manifestPath, [manifest.encoded])
  }

  /// Ends the current entry and starts another.
  public mutating func beginEntry(_ path: String) throws(BackupArchiveError) {
    guard BackupFormat.isValid(path: path), paths.insert(path).inserted else {
      throw .invalidPath(path)
    }
    endPart()
    entry = (path, 0)
  }

  public mutating func write(_ bytes: Bytes) {
    precondition(entry != nil, "write follows begin")
    var rest = bytes
    while !rest.isEmpty {
      if pendingBytes == partBytes { endPart() }
      let piece = rest.prefix(min(rest.count, partBytes - pendingBytes))
      pending.append(piece)
      pendingBytes += piece.count
      rest = rest.dropFirst(piece.count)
    }
  }

  public mutating func finish() throws(BackupArchiveError) {
    endPart()
    entry = nil
    guard checksums.count <= BackupFormat.checksumsBytesMax else { throw .tooManyEntries }
    emitFile(BackupFormat.checksumsPath, [checksums.take()])
    emit(TarWriter.endOfArchive)
    if let last = encryption?.seal(chunk.take()) { output.append(last) }
  }

  /// Returns the bytes that were produced since the previous call.
  public mutating func takeOutput() -> [Bytes] { exchange(&output, with: []) }

  private mutating func endPart() {
    guard let (path, part) = entry else { return }
    emitFile(BackupFormat.partPath(path, part: part), pending)
    (entry, pending, pendingBytes) = ((path, part + 1), [], 0)
  }

  private mutating func emitFile(_ path: String, _ pieces: [Bytes]) {
    let size = pieces.reduce(0) { $0 + Int64($1.count) }
    let (header, padding) = TarWriter.fileHeaderAndPadding(
      TarPath(path), sizeBytes: size, mode: 0o600)
    let hasher = makeHasher()
    for piece in pieces { hasher.update(piece) }
    checksums.write(BackupFormat.checksumLine(hasher.finish(), path: path))
    for piece in [header] + pieces + [padding] { emit(piece) }
  }

  private mutating func emit(_ bytes: Bytes) {
    guard encryption != nil else { return output.append(bytes) }
    var rest = bytes
    while let full = chunk.fill(to: BackupEncryption.chunkBytes, from: &rest) {
      if let sealed = encryption?.seal(full) { output.append(sealed) }
    }
  }
}
