import Base
import ClusterCore
import CommandKit
import JSON

/// A backup archive whose checksums have been verified. It keeps the file open.
struct BackupArchive {
  struct Entry: Hashable, Sendable {
    let path: String
    var sizeBytes: UInt64 = 0
  }

  var name: String
  let manifest: BackupManifest
  let entries: [Entry]
  /// The files of the cluster directory, by relative path.
  let clusterFiles: [String: Bytes]
  /// Nil if the backup was taken without `--volumes`, or if its index is invalid.
  let volumeIndex: VolumeIndex?
  /// The reasons why the backup lacks the cluster history or the data of an add-on.
  let omittedHostData: [String]
  private let source: UnverifiedBackupFile
  private let steps: StepPrinter?

  private static let memoryBytesMax = 64 << 20

  var sizeBytes: UInt64 { source.sizeBytes }
  var isEncrypted: Bool { source.passphrase != nil }
  var snapshotBytes: UInt64 { sizeBytes(below: BackupFormat.snapshotPath) }

  var omittedVolumes: OmittedVolumes? {
    OmittedVolumes(
      claims: volumeIndex?.omittedClaims ?? [], failure: volumeIndex?.failures.values.min())
  }

  /// Reads and verifies the whole file. Prints the progress to `steps` unless that is nil.
  init(_ source: UnverifiedBackupFile, steps: StepPrinter?) throws {
    var entries: [Entry] = []
    var files: [String: Bytes] = [:]
    var index: VolumeIndex?
    var omitted: [String] = []
    var (entry, contents) = (Entry(path: ""), ByteBuffer())
    var remainingBytes = Self.memoryBytesMax
    manifest = try source.read(step: "verifying", steps: steps) { event in
      let clusterFile = entry.path.removingPrefix(BackupFormat.clusterPrefix)
      let isIndex = entry.path == VolumeBackup.indexPath
      let isOmissions = entry.path == HostDataDirectory.omissionsPath
      switch event {
      case .begin(let path): entry = Entry(path: path)
      case .contents(let bytes):
        entry.sizeBytes += UInt64(bytes.count)
        guard clusterFile != nil || isIndex || isOmissions else { return }
        remainingBytes -= bytes.count
        if remainingBytes < 0 { throw BackupArchiveError.damaged("\(entry.path) is too large") }
        contents.write(bytes)
      case .end:
        entries.append(entry)
        if let clusterFile { files[clusterFile] = contents.take() }
        if isIndex { index = VolumeIndex(try? JSONValue(parsing: contents.take())) }
        if isOmissions { omitted = contents.take().text.split(byte: "\n").map(String.init) }
      }
    }
    (name, self.source, self.steps) = (source.name, source, steps)
    (self.entries, clusterFiles, volumeIndex, omittedHostData) = (entries, files, index, omitted)
  }

  init(path: String, name: String? = nil, passphrase: BackupPassphrase?, steps: StepPrinter?) throws
  {
    try self.init(
      UnverifiedBackupFile(path: path, name: name, passphrase: passphrase), steps: steps)
  }

  /// Reads the file again, and passes on the entries whose paths start with `prefix`. Throws at
  /// the end if the file has changed, so the caller must not commit anything before it returns.
  func readEntries(prefix: String, _ body: (BackupDecoder.Event) throws -> Void) throws {
    var isSelected = false
    let reread = try source.read(step: "extracting", steps: steps) { event in
      if case .begin(let path) = event { isSelected = path.hasPrefix(bytes: prefix) }
      if isSelected { try body(event) }
    }
    guard reread == manifest else { throw CommandError("\(name) changed while it was being read") }
  }

  /// Returns the total size of the entries whose paths start with `prefix`.
  func sizeBytes(below prefix: String) -> UInt64 {
    entries.filter { $0.path.hasPrefix(bytes: prefix) }.reduce(0) { $0 + $1.sizeBytes }
  }

  /// The files that the flags of `plan` name, and that this backup lacks.
  func missingFlagFiles(of plan: ClusterPlan) -> [FlagReferencedFile] {
    FlagReferencedFile.all(of: plan).filter { clusterFiles[$0.entry] == nil }
  }
}
