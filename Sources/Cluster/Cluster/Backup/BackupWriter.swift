import Base
public import ClusterCore
import CommandKit
public import Cryptography

/// Writes a backup archive to a `PartialFile`.
final class BackupWriter {
  private let file: PartialFile
  private let passphrase: BackupPassphrase?
  private let cipher: PassphraseCipher?
  private var encoder: BackupEncoder
  private var progress: BackupProgress

  /// An error in writing the archive. Unlike an error in reading the source data, it aborts the
  /// backup.
  struct Failure: Error {
    let cause: any Error

    static func wrappingErrors(_ body: () throws -> Void) throws {
      do { try body() } catch { throw Failure(cause: error) }
    }
  }

  init(
    to file: PartialFile, manifest: BackupManifest, passphrase: BackupPassphrase?,
    steps: StepPrinter?
  ) {
    (self.file, self.passphrase, cipher) = (file, passphrase, passphrase?.makeCipher())
    encoder = BackupEncoder(manifest, key: cipher.map { ($0.parameters, $0) }) { Digest(.sha256) }
    progress = BackupProgress("writing", steps: steps)
  }

  /// Ends the current entry and starts another. Its size does not have to be known.
  func beginEntry(_ path: String) throws {
    try encoder.beginEntry(path)
    try encoder.takeOutput().forEach(file.write)
  }

  func write(_ bytes: Bytes) throws {
    encoder.write(bytes)
    progress.addProcessedBytes(bytes.count)
    try encoder.takeOutput().forEach(file.write)
  }

  /// Completes the archive, verifies it by reading it back, and gives it its name.
  func finish(overwrites: Bool) throws -> BackupArchive {
    try encoder.finish()
    try encoder.takeOutput().forEach(file.write)
    return try file.finish(overwrites: overwrites) { path in
      let written = try UnverifiedBackupFile(path: path, name: file.path, passphrase: passphrase)
      written.cipher = cipher
      return try written.verify(steps: progress.steps)
    }
  }
}

extension Digest: BackupHasher {}
