import Base
import ClusterCore
import CommandKit
import Cryptography
import JSON
import Linux

/// A backup archive whose checksums have been verified. It keeps the file open.
final class BackupArchive {
  struct Entry: Hashable, Sendable {
    let path: String
    var sizeBytes: UInt64 = 0
  }

  var name: String
  let sizeBytes: UInt64
  let manifest: BackupManifest
  let entries: [Entry]
  /// The files of the cluster directory, by relative path.
  let clusterFiles: [String: Bytes]
  /// Nil if the backup was taken without `--volumes`, or if its index is invalid.
  let volumeIndex: VolumeIndex?
  /// The reasons why the backup lacks the cluster history or the data of an add-on.
  let omittedHostData: [String]
  private let reader: BackupReader

  private static let clusterFilesBytesMax = 64 << 20

  var isEncrypted: Bool { reader.makeKey != nil }
  var snapshotBytes: UInt64 {
    entries.first { $0.path == BackupFormat.snapshotPath }?.sizeBytes ?? 0
  }

  var omittedVolumes: OmittedVolumes? {
    OmittedVolumes(
      claims: volumeIndex?.omittedClaims ?? [], failure: volumeIndex?.failures.values.min())
  }

  /// Reads and verifies the whole file. Prints the progress to `steps` unless that is nil.
  convenience init(
    path: String, name: String? = nil, passphrase: BackupPassphrase?, steps: StepPrinter?
  )
    throws
  {
    var keys: [BackupKeyParameters: PassphraseCipher] = [:]
    let makeKey = passphrase.map { passphrase in
      { (parameters: BackupKeyParameters) in
        let key = keys[parameters] ?? PassphraseCipher(passphrase, parameters)
        keys[parameters] = key
        return key
      }
    }
    try self.init(path: path, name: name ?? path, makeKey: makeKey, steps: steps)
  }

  init(
    path: String, name: String, makeKey: ((BackupKeyParameters) -> PassphraseCipher)?,
    steps: StepPrinter?
  ) throws {
    let reader = try BackupReader(path: path, name: name, makeKey: makeKey, steps: steps)
    var entries: [Entry] = []
    var files: [String: Bytes] = [:]
    var index: VolumeIndex?
    var omitted: [String] = []
    var (entry, contents) = (Entry(path: ""), ByteBuffer())
    var remainingBytes = Self.clusterFilesBytesMax
    manifest = try reader.readArchive(step: "verifying") { event in
      let isClusterFile = entry.path.hasPrefix(bytes: BackupFormat.clusterPrefix)
      let isIndex = entry.path == VolumeBackup.indexPath
      let isOmissions = entry.path == HostDataDirectory.omissionsPath
      switch event {
      case .begin(let path): entry = Entry(path: path)
      case .contents(let bytes):
        entry.sizeBytes += UInt64(bytes.count)
        guard isClusterFile || isIndex || isOmissions else { return }
        remainingBytes -= bytes.count
        guard remainingBytes >= 0 else {
          throw BackupArchiveError.damaged("\(entry.path) is too large")
        }
        contents.write(bytes)
      case .end:
        entries.append(entry)
        if isIndex { index = VolumeIndex(try? JSONValue(parsing: contents.take())) }
        if isOmissions { omitted = contents.take().text.split(byte: "\n").map(String.init) }
        guard isClusterFile else { return }
        files[String(entry.path.dropFirst(BackupFormat.clusterPrefix.count))] = contents.take()
      }
    }
    (self.name, self.reader, self.entries, omittedHostData) = (name, reader, entries, omitted)
    (sizeBytes, clusterFiles, volumeIndex) = (reader.sizeBytes, files, index)
  }

  /// Reads the file again, and passes on the entries whose paths start with `prefix`. Throws at
  /// the end if the file has changed, so the caller must not commit anything before it returns.
  func readEntries(prefix: String, _ body: (BackupDecoder.Event) throws -> Void) throws {
    var isSelected = false
    let rereadManifest = try reader.readArchive(step: "extracting") { event in
      if case .begin(let path) = event { isSelected = path.hasPrefix(bytes: prefix) }
      if isSelected { try body(event) }
    }
    guard rereadManifest == manifest else {
      throw CommandError("\(name) changed while it was being read")
    }
  }
}

/// Passes an open file through a `BackupDecoder`.
private final class BackupReader {
  let sizeBytes: UInt64
  let makeKey: ((BackupKeyParameters) -> PassphraseCipher)?
  private let name: String
  private let file: FileDescriptor
  private let steps: StepPrinter?

  init(
    path: String, name: String, makeKey: ((BackupKeyParameters) -> PassphraseCipher)?,
    steps: StepPrinter?
  ) throws {
    do throws(Errno) {
      file = try Files.open(path, [.read, .nonblocking])
      sizeBytes = try file.status().size
    } catch {
      throw CommandError("cannot read the backup \(name): \(error)")
    }
    (self.name, self.makeKey, self.steps) = (name, makeKey, steps)
  }

  func readArchive(step: String, _ body: (BackupDecoder.Event) throws -> Void) throws
    -> BackupManifest
  {
    var decoder = BackupDecoder(makeCipher: makeKey.map { make in { make($0) } }) {
      Digest(.sha256)
    }
    var progress = BackupProgress(step, steps: steps, totalBytes: sizeBytes)
    var offset: UInt64 = 0
    do {
      while true {
        var events: [BackupDecoder.Event] = []
        let chunk = try CommandError.withContext("cannot read the backup \(name)") {
          try file.read(1 << 20, at: offset)
        }
        let manifest = chunk.isEmpty ? try decoder.finish(into: &events) : nil
        try decoder.receive(chunk, into: &events)
        try events.forEach(body)
        if let manifest { return manifest }
        offset += UInt64(chunk.count)
        progress.addProcessedBytes(chunk.count)
      }
    } catch let error as BackupArchiveError {
      throw CommandError("cannot read the backup \(name): \(error)", advice: error.advice)
    }
  }

}
