import Base
import ClusterCore
import CommandKit
import Cryptography
import EventLoop
import Linux

/// An open backup file that has not been verified, and its passphrase.
final class UnverifiedBackupFile {
  let name: String
  let file: FileDescriptor
  let sizeBytes: UInt64
  private(set) var passphrase: BackupPassphrase?
  /// The last cipher that was made from the passphrase, because deriving a key is slow.
  var cipher: PassphraseCipher?

  init(path: String, name: String? = nil, passphrase: BackupPassphrase? = nil) throws {
    do throws(Errno) {
      file = try Files.open(path, [.read, .nonblocking])
      sizeBytes = try file.status().size
    } catch {
      throw CommandError("cannot read the backup \(name ?? path): \(error)")
    }
    (self.name, self.passphrase) = (name ?? path, passphrase)
  }

  /// Opens the backup that a command's argument names: a file or an `s3://` URL.
  static func open(_ argument: String, values: FlagValues, steps: StepPrinter, loop: EventLoop)
    async throws -> UnverifiedBackupFile
  {
    let passphrase = try values.backupPassphrase()
    let s3 = try S3Backup(argument, values: values, steps: steps, loop: loop)
    let source = try await s3?.download() ?? UnverifiedBackupFile(path: argument)
    source.passphrase = passphrase
    // Ignore a read error here, because the verification reports it later.
    if passphrase == nil, let start = try? source.file.read(64, at: 0),
      BackupFormat.isEncrypted(start: start)
    {
      source.passphrase = try ClusterDirectory(clusterPath(values)).localBackupKeys()
    }
    return source
  }

  func verify(steps: StepPrinter?) throws -> BackupArchive { try BackupArchive(self, steps: steps) }

  /// Passes the whole file through a `BackupDecoder`, and prints the progress as `step`.
  func read(step: String, steps: StepPrinter?, _ body: (BackupDecoder.Event) throws -> Void) throws
    -> BackupManifest
  {
    let makeCipher = passphrase.map { passphrase in { self.makeCipher(passphrase, $0) } }
    var decoder = BackupDecoder(makeCipher: makeCipher) { Digest(.sha256) }
    var progress = BackupProgress(step, steps: steps, totalBytes: sizeBytes)
    let context = "cannot read the backup \(name)"
    do {
      while true {
        var events: [BackupDecoder.Event] = []
        let chunk = try CommandError.withContext(context) {
          try file.read(1 << 20, at: progress.bytes)
        }
        try decoder.receive(chunk, into: &events)
        let manifest = chunk.isEmpty ? try decoder.finish(into: &events) : nil
        try events.forEach(body)
        if let manifest { return manifest }
        progress.addProcessedBytes(chunk.count)
      }
    } catch let error as BackupArchiveError {
      throw CommandError("\(context): \(error)", advice: error.advice)
    }
  }

  private func makeCipher(_ passphrase: BackupPassphrase, _ parameters: BackupKeyParameters)
    -> any BackupCipher
  {
    if let cipher, cipher.parameters == parameters { return cipher }
    let new = PassphraseCipher(passphrase, parameters)
    cipher = new
    return new
  }
}
