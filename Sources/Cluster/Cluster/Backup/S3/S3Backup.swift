import Base
import ClusterCore
import CommandKit
import Cryptography
import HTTP
import Linux

/// The backup at an `s3://` URL, for `keelson backup` and `keelson restore`.
struct S3Backup {
  private let location: S3Location
  private let client: S3Client

  /// Returns nil if the argument is not an `s3://` URL.
  init?(_ argument: String?, values: FlagValues) throws {
    guard let location = try argument.flatMap(S3Flags.parseLocation) else {
      if let flag = S3Flags.names.first(where: { values.source(of: $0) == .commandLine }) {
        throw InvalidFlagError("--\(flag) requires a URL such as s3://BUCKET/KEY")
      }
      return nil
    }
    self.location = location
    client = try S3Client(S3Flags.connectionSettings(values))
  }

  /// Writes the archive to a temporary file and uploads it. If the URL is a prefix, a timestamped
  /// name is appended.
  func write(_ backup: ClusterBackup, includingVolumes: Bool) async throws -> BackupArchive {
    let format: BackupSeries.Format = backup.passphrase == nil ? .archive : .encryptedArchive
    let name = "keelson-\(Machine.wallTime().basicFormat)\(format.rawValue)"
    let target = location.isPrefix ? location.appending(name) : location
    // Listing the bucket also detects incorrect S3 settings before any pod is frozen.
    let exists =
      try (!backup.overwrites || includingVolumes)
      && client.list(target).contains { $0.key == target.key }
    if exists, !backup.overwrites {
      throw CommandError(
        "cannot create the backup \(target): the object already exists",
        advice: "choose another key, or use --overwrite")
    }
    let staging = backup.directory.run + "/backup-upload"
    let lock = try Files.acquireLock(staging + ".lock")
    defer { extendLifetime(lock) }
    try Files.removeTree(staging)
    try Files.makeDirectories(staging)
    // The next upload removes the file if this fails.
    defer { try? Files.removeTree(staging) }
    var backup = backup
    backup.keepsReserve = true
    let archive = try await backup.write(
      to: "\(staging)/\(name)", includingVolumes: includingVolumes, replacesCopy: exists)
    try Files.removeOnTermination("\(staging)/\(name)")
    try client.upload("\(staging)/\(name)", to: target, steps: backup.steps)
    archive.name = target.description
    return archive
  }

  /// Downloads the backup. If the URL is a prefix, it selects the newest backup below it.
  func download(steps: StepPrinter) throws -> UnverifiedBackupFile {
    let source = location.isPrefix ? try newestBackupLocation() : location
    let parent = Machine.environmentValue("TMPDIR").flatMap { $0.isEmpty ? nil : $0 } ?? "/var/tmp"
    let file = try Self.temporaryFile(in: parent)
    defer { extendLifetime(file) }
    try client.download(source, to: file.procPath, in: parent, steps: steps)
    steps.printStep("s3", "downloaded \(source)")
    return try UnverifiedBackupFile(path: file.procPath, name: source.description)
  }

  /// Creates an unlinked file, so that the keys in it are removed when this process exits.
  private static func temporaryFile(in directory: String) throws -> FileDescriptor {
    let path = "\(directory)/keelson-\(Hex.encode(SecureRandom.bytes(8)))"
    return try CommandError.withContext(
      "cannot create a temporary file in \(directory)", advice: "set TMPDIR to another directory"
    ) {
      let file = try Files.open(path, [.write, .create, .exclusive])
      try Files.remove(path)
      return file
    }
  }

  private func newestBackupLocation() throws -> S3Location {
    let formats = [BackupSeries.Format.archive, .encryptedArchive]
    let backups = try client.list(location).filter { object in
      formats.contains { object.key.hasSuffix(bytes: $0.rawValue) }
    }
    func sortKey(_ object: S3Listing.Object) -> (WallTime, WallTime, String) {
      let created = WallTime.creationTime(backupName: object.key, modified: object.modified)
      return (created, object.modified, object.key)
    }
    guard let newest = backups.max(by: { sortKey($0) < sortKey($1) }) else {
      throw CommandError(
        "cannot find a backup in \(location): no object's name ends with .tar or .tar.enc",
        advice: "check the prefix with 'keelson backups list \(location)'")
    }
    var found = location
    found.key = newest.key
    if backups.count > 1, WallTime(backupName: newest.key) == nil {
      printError(
        "Warning: \(found) has no time in its name, and was chosen by the time of its upload; "
          + "if it is a copy of an older backup, name another object")
    }
    return found
  }
}
