import Base
public import ClusterCore
import CommandKit
public import Cryptography
import Linux

/// Writes a backup archive. The file gets its name only after it is complete, synced and verified.
final class BackupWriter {
  private let path: String
  private let partialPath: String
  private let file: FileDescriptor
  private let key: PassphraseCipher?
  private let steps: StepPrinter?
  private var encoder: BackupEncoder
  private var progress: BackupProgress
  /// Whether a write fails if it would use the `BackupDiskReserve`.
  var keepsReserve = false

  /// An error in writing the archive. Unlike an error in reading the source data, it aborts the
  /// backup.
  struct Failure: Error {
    let cause: any Error

    static func wrappingErrors(_ body: () throws -> Void) throws {
      do { try body() } catch { throw Failure(cause: error) }
    }
  }

  /// The suffix of an archive that is being written, or whose writer was killed.
  static let partialSuffix = ".partial"

  init(path: String, manifest: BackupManifest, passphrase: BackupPassphrase?, steps: StepPrinter?)
    throws
  {
    let key = passphrase.map { PassphraseCipher($0, $0.makeKeyParameters()) }
    // Each writer has a file of its own, so that it never writes into another's archive.
    let partialPath = "\(path).\(Hex.encode(SecureRandom.bytes(4)))\(Self.partialSuffix)"
    file = try CommandError.withContext("cannot create the backup \(path)") {
      try Files.removeOnTermination(partialPath)
      return try Files.open(partialPath, [.write, .create, .exclusive], mode: 0o600)
    }
    (self.path, self.partialPath, self.key, self.steps) = (path, partialPath, key, steps)
    encoder = BackupEncoder(manifest, key: key.map { ($0.parameters, $0) }) { Digest(.sha256) }
    progress = BackupProgress("writing", steps: steps)
  }

  deinit {
    // Ignore errors: either `finish` has already removed the file, or an earlier error is being
    // reported.
    try? Files.remove(partialPath)
  }

  /// Ends the current entry and starts another. Its size does not have to be known.
  func beginEntry(_ entryPath: String) throws {
    try encoder.beginEntry(entryPath)
    try flush()
  }

  func write(_ bytes: Bytes) throws {
    encoder.write(bytes)
    progress.addProcessedBytes(bytes.count)
    try flush()
  }

  /// Completes the archive, verifies it by reading it back, and renames it.
  func finish(overwrites: Bool) throws -> BackupArchive {
    try encoder.finish()
    try flush()
    try withWriteErrorContext { try file.sync() }
    let archive = try BackupArchive(
      path: partialPath, name: path, makeKey: key.map { key in { _ in key } }, steps: steps)
    // Unlike a rename, a link fails if the name exists. Some file systems have no links.
    if overwrites || (try? Files.makeHardLink(path, to: partialPath)) == nil {
      if !overwrites { try Self.requirePathUnused(path) }
      try withWriteErrorContext { try Files.rename(partialPath, to: path) }
    } else {
      try withWriteErrorContext { try Files.remove(partialPath) }
    }
    try withWriteErrorContext { try Files.syncDirectory(Files.directory(of: path)) }
    return archive
  }

  static func requirePathUnused(_ path: String) throws {
    guard (try? Files.status(path, followLinks: false)) != nil else { return }
    throw CommandError(
      "cannot create the backup \(path): the file already exists",
      advice: "choose another name, or use --overwrite")
  }

  /// Throws if the file is not empty and is not a backup. It may be the exported key.
  static func requireReplaceable(_ path: String) throws {
    guard Files.exists(path), case let start = try Files.open(path, .read).read(64), !start.isEmpty,
      !BackupFormat.isEncrypted(start: start), !start.hasPrefix(Bytes(BackupFormat.manifestPath))
    else { return }
    throw CommandError(
      "cannot replace \(path): it is not a backup", advice: "choose another name, or delete it")
  }

  private func flush() throws {
    for piece in encoder.takeOutput() {
      if keepsReserve {
        try BackupDiskReserve.requireFreeSpace(writing: piece.count, to: Files.directory(of: path))
      }
      try withWriteErrorContext { try file.write(piece) }
    }
  }

  private func withWriteErrorContext(_ body: () throws -> Void) throws {
    try CommandError.withContext("cannot write the backup \(path)", body)
  }
}

extension Digest: BackupHasher {}
