import Base
import ClusterCore
import CommandKit
import EventLoop
import Linux

/// The table of `keelson backups list`.
struct BackupList {
  private var entries: [(location: String, sizeBytes: UInt64, modified: WallTime)] = []
  private var isComplete = false

  /// Adds this host's files, and the objects of all hosts in S3. The default directory is listed
  /// even if the cluster is down or has been removed.
  mutating func addAllBackups(of directory: ClusterDirectory, loop: EventLoop) async throws {
    try addLocalBackups(directory: directory.backups)
    if let plan = try ClusterPlan.read(directory), plan.roles.isServer {
      let backup = ScheduledBackup(plan: plan, directory: directory, loop: loop)
      let record = backup.savedSchedule().backupStatus
      if let last = record.lastSuccess { last.omittedVolumes?.warn(about: last.location) }
      if let failure = record.lastFailure, !backup.isRunning {
        printError("Warning: the last backup failed at \(failure.time.rfc3339): \(failure.message)")
      }
      let access = StoreClientFactory(plan: plan, directory: directory, loop: loop)
      let settings = try await StoredBackupSettings(from: access).settings
      if let path = settings.directory { try addLocalBackups(directory: path) }
      if let s3 = settings.s3 { try addS3Backups(s3.location, access: s3.connectionSettings) }
    }
    isComplete = true
  }

  mutating func addS3Backups(_ location: S3Location, access: S3ConnectionSettings) throws {
    for object in try S3Client(access).list(location.appending("")) {
      var found = location
      found.key = object.key
      if !found.isPrefix { entries.append(("\(found)", UInt64(object.sizeBytes), object.modified)) }
    }
    isComplete = true
  }

  func printTable() {
    guard !entries.isEmpty else { return isComplete ? printError("No backups found.") : () }
    let rows = entries.map {
      let created = WallTime.creationTime(backupName: $0.location, modified: $0.modified)
      return [created.rfc3339, formatMebibytes(min($0.sizeBytes, 1 << 56)), $0.location]
    }.sorted { ($0[0], $0[2]) < ($1[0], $1[2]) }
    printOutput(TextTable.kubectl.text([["CREATED", "SIZE", "LOCATION"]] + rows), terminator: "")
  }

  private mutating func addLocalBackups(directory: String) throws {
    guard Files.exists(directory) else { return }
    for name in try Files.list(directory) where !name.hasSuffix(bytes: BackupWriter.partialSuffix) {
      // Retention may delete the file at any time.
      guard let status = try? Files.status("\(directory)/\(name)"), status.kind == .file else {
        continue
      }
      let modified = WallTime(milliseconds: status.modifiedNanoseconds / 1_000_000)
      entries.append(("\(directory)/\(name)", status.size, modified))
    }
  }
}
