import Base
import ClusterCore
import CommandKit
import Cryptography
import EventLoop
import KubeClientCore
import Linux

/// The backup at an `s3://` URL, for `keelson backup` and `keelson restore`.
struct S3Backup {
  private let location: S3Location
  private let client: S3Client

  /// Returns nil if the argument is not an `s3://` URL.
  init?(_ argument: String?, values: FlagValues, steps: StepPrinter, loop: EventLoop) throws {
    guard let location = try argument.flatMap(S3Flags.parseLocation) else {
      if let flag = S3Flags.names.first(where: { values.source(of: $0) == .commandLine }) {
        throw InvalidFlagError("--\(flag) requires a URL such as s3://BUCKET/KEY")
      }
      return nil
    }
    self.location = location
    client = try S3Client(
      S3Flags.connectionSettings(values), in: ClusterDirectory(clusterPath(values)), loop: loop,
      steps: steps)
  }

  /// Writes the archive to a temporary file and uploads it. If the URL is a prefix, a timestamped
  /// name is appended.
  func write(_ backup: ClusterBackup, includingVolumes: Bool) async throws -> BackupArchive {
    let name = backup.defaultName
    let target = location.isPrefix ? location.appending(name) : location
    // Listing the bucket also detects incorrect S3 settings before any pod is frozen.
    let objects = !backup.overwrites || includingVolumes ? try await client.list(target) : []
    let exists = objects.contains { $0.key == target.key }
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
    var archive = try await backup.write(
      to: "\(staging)/\(name)", includingVolumes: includingVolumes, replacesCopy: exists)
    try Files.removeOnTermination(archive.name)
    try await client.upload(archive.name, to: target)
    archive.name = target.description
    return archive
  }

  /// Downloads the backup. If the URL is a prefix, it selects the newest backup below it.
  func download() async throws -> UnverifiedBackupFile {
    let source = location.isPrefix ? try await newestBackupLocation() : location
    let parent = Machine.environmentValue("TMPDIR")?.nonEmpty ?? "/var/tmp"
    let file = try CommandError.withContext(
      "cannot create a temporary file in \(parent)", advice: "set TMPDIR to another directory"
    ) {
      // The file is unlinked, so that the keys in it are removed when this process exits.
      let path = "\(parent)/keelson-\(Hex.encode(SecureRandom.bytes(8)))"
      let file = try Files.open(path, [.write, .create, .exclusive])
      try Files.remove(path)
      return file
    }
    defer { extendLifetime(file) }
    var progress = BackupProgress("downloading", steps: client.steps)
    try await client.send(S3Request("GET", source), to: "download \(source)") { part in
      try BackupDiskReserve.requireFreeSpace(writing: part.count, to: parent)
      try file.write(part)
      progress.addProcessedBytes(part.count)
    }
    client.steps?.printStep("s3", "downloaded \(source)")
    return try UnverifiedBackupFile(path: file.procPath, name: source.description)
  }

  private func newestBackupLocation() async throws -> S3Location {
    let formats = [BackupSeries.Format.archive, .encryptedArchive]
    let backups = try await client.list(location)
      .filter { object in formats.contains { object.key.hasSuffix(bytes: $0.rawValue) } }
      .map {
        (WallTime.creationTime(backupName: $0.key, modified: $0.modified), $0.modified, $0.key)
      }
    guard let (_, _, key) = backups.max(by: <) else {
      throw CommandError(
        "cannot find a backup in \(location): no object's name ends with .tar or .tar.enc",
        advice: "check the prefix with 'keelson backups list \(location)'")
    }
    if backups.count > 1, WallTime(backupName: key) == nil {
      printError(
        "Warning: \(location.withKey(key)) has no time in its name, and was chosen by the time of "
          + "its upload; if it is a copy of an older backup, name another object")
    }
    return location.withKey(key)
  }
}
