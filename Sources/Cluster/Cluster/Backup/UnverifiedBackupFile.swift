import Base
import ClusterCore
import CommandKit
import Linux

/// An open backup file that has not been verified, and its passphrase.
final class UnverifiedBackupFile {
  let name: String
  let file: FileDescriptor
  private(set) var passphrase: BackupPassphrase?

  init(path: String, name: String, passphrase: BackupPassphrase? = nil) throws {
    file = try CommandError.withContext("cannot read the backup \(name)") {
      try Files.open(path, [.read, .nonblocking])
    }
    (self.name, self.passphrase) = (name, passphrase)
  }

  /// Opens the backup that a command's argument names: a file or an `s3://` URL.
  static func open(_ argument: String, values: FlagValues, steps: StepPrinter) throws
    -> UnverifiedBackupFile
  {
    let passphrase = try values.backupPassphrase()
    let source =
      try S3Backup(argument, values: values)?.download(steps: steps)
      ?? UnverifiedBackupFile(path: argument, name: argument)
    source.passphrase = passphrase
    // Ignore a read error here, because the verification reports it later.
    if passphrase == nil, let start = try? source.file.read(64, at: 0),
      BackupFormat.isEncrypted(start: start)
    {
      source.passphrase = try ClusterDirectory(clusterPath(values)).localBackupKeys()
    }
    return source
  }

  func verify(steps: StepPrinter?) throws -> BackupArchive {
    try BackupArchive(path: file.procPath, name: name, passphrase: passphrase, steps: steps)
  }
}
